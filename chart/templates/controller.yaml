{{- include "openbao-operator.checkValues" . -}}
{{- $pullSecrets := list }}
{{- range include "openbao-operator.pullSecrets" . | fromYamlArray }}{{ $pullSecrets = append $pullSecrets .name }}{{ end }}
{{- $digests := list }}
{{- range $version, $digest := .Values.openbao.image.digests }}{{ $digests = append $digests (printf "%s@%s" $version $digest) }}{{ end }}
{{- $platform := default "auto" .Values.platform }}
{{- if not (has $platform (list "auto" "kubernetes" "openshift")) }}
{{- fail (printf "platform: %v is none of auto, kubernetes, openshift" $platform) }}
{{- end }}
{{- $env := list
  (dict "name" "OPERATOR_LOGIN_ACCOUNT" "value" (include "openbao-operator.loginAccount" .))
  (dict "name" "OPERATOR_EXECUTOR_IMAGE" "value" (include "openbao-operator.image" (list . .Values.executor.image)))
  (dict "name" "OPERATOR_OPENBAO_IMAGE" "value" (include "openbao-operator.repository" (list . .Values.openbao.image.repository)))
  (dict "name" "OPERATOR_VAULT_IMAGE" "value" (include "openbao-operator.repository" (list . "hashicorp/vault")))
  (dict "name" "OPERATOR_OPENBAO_VERSION" "value" (include "openbao-operator.defaultVersion" .))
  (dict "name" "OPERATOR_OPENBAO_DIGESTS" "value" (join "," $digests))
  (dict "name" "OPERATOR_IMAGE_PULL_SECRETS" "value" (join "," $pullSecrets)) }}
{{- if or (eq $platform "openshift") (and (eq $platform "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- $env = append $env (dict "name" "OPERATOR_PLATFORM" "value" "openshift") }}
{{- end }}
{{- if ne (include "openbao-operator.tenancy" .) "SingleNamespace" }}
{{- $env = append $env (dict "name" "OPERATOR_VERIFIES_USERS" "value" "true") }}
{{- end }}
{{- $env = concat $env (include "openbao-operator.watched" . | fromYamlArray) -}}
{{ include "openbao-operator.process" (dict "root" . "component" "controller" "env" $env) }}
