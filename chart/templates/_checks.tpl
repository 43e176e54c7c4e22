{{/*
Refuses values that would give objects that cannot work. Every template calls it first, since Helm promises no order. The schema
checks only types, and does not see a value that a blank line or null has removed.
*/}}
{{- define "openbao-operator.checkValues" -}}
{{- include "openbao-operator.checkSections" . -}}
{{- include "openbao-operator.checkImages" . -}}
{{- include "openbao-operator.checkNames" . -}}
{{- range $monitor := list "serviceMonitor" "podMonitor" -}}
{{- with get (default dict (get $.Values.metrics $monitor)) "interval" -}}
{{- include "openbao-operator.require" (list (printf "metrics.%s.interval" $monitor) . "0|([0-9]+(y|w|d|h|m|s|ms))+" "a duration of Prometheus: write it like 30s") -}}
{{- end -}}
{{- end -}}
{{- with .Values.metrics.prometheusRule.runbookUrl -}}
{{- include "openbao-operator.require" (list "metrics.prometheusRule.runbookUrl" . "[^\\s'\"]+" "a URL: leave out spaces and quotes") -}}
{{- end -}}
{{- end -}}

{{/* Takes (list FIELD VALUE PATTERN TEXT), where the text names what the value has to be, and the fix. */}}
{{- define "openbao-operator.require" -}}
{{- $text := include "openbao-operator.text" (index . 1) -}}
{{- if not (regexMatch (printf "^(%s)$" (index . 2)) $text) -}}
{{- fail (printf "%s: %q is not %s" (first .) $text (last .)) -}}
{{- end -}}
{{- end -}}

{{/* The values that cannot be left blank, each after the one that contains it. */}}
{{- define "openbao-operator.checkSections" -}}
{{- $needed := list "global" "image" "image.repository" "executor" "executor.image" "executor.image.repository"
  "openbao" "openbao.image" "openbao.image.repository" "metrics" "metrics.serviceMonitor" "metrics.prometheusRule"
  "tenancy" "controller" "provisioner" -}}
{{- if (default dict .Values.networkPolicy).enabled }}{{ $needed = append $needed "networkPolicy.egress" }}{{ end -}}
{{- if and (not .Values.watchNamespaces) (ne (toString .Values.tenancy) "SingleNamespace") }}{{ $needed = append $needed "rbac" }}{{ end -}}
{{- range $path := $needed -}}
{{- $value := $.Values -}}
{{- range splitList "." $path }}{{ $value = index $value . }}{{ end -}}
{{- if kindIs "invalid" $value -}}
{{- fail (printf "%s: is blank or null, which removes its default: delete that line, or give it a value" $path) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "openbao-operator.checkImages" -}}
{{- $host := "([A-Za-z0-9.-]+|\\[[0-9A-Fa-f:]+\\])(:[0-9]+)?" -}}
{{- $folder := "[a-z0-9]+([._-]+[a-z0-9]+)*" -}}
{{- $digest := "sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128}" -}}
{{- $asDigest := "a digest: write sha256: and 64 hex digits" -}}
{{- with .Values.global.imageRegistry -}}
{{- include "openbao-operator.require" (list "global.imageRegistry" . (printf "(https?://)?%s(/%s)*/*" $host $folder) "a registry: write it like registry.example.com") -}}
{{- end -}}
{{- range $field, $image := dict "image" .Values.image "executor.image" .Values.executor.image "openbao.image" .Values.openbao.image -}}
{{- $asRepository := "a repository: write it like registry.example.com/team/name, in lower case and without https://, tag or digest" -}}
{{- include "openbao-operator.require" (list (printf "%s.repository" $field) $image.repository (printf "(%s/)?%s(/%s)*" $host $folder $folder) $asRepository) -}}
{{- with $image.tag -}}
{{- $pinned := empty $image.digest | ternary (printf "(@(%s))?" $digest) "" -}}
{{- include "openbao-operator.require" (list (printf "%s.tag" $field) . (printf "\\w[\\w.-]{0,127}%s" $pinned) "a tag: write it like v1.2.3, and a digest only once") -}}
{{- end -}}
{{- with $image.digest }}{{ include "openbao-operator.require" (list (printf "%s.digest" $field) . $digest $asDigest) }}{{ end -}}
{{- range $version, $each := $image.digests -}}
{{- include "openbao-operator.require" (list (printf "%s.digests.%s" $field $version) $each $digest (printf "%s. With --set, escape the dots of the version" $asDigest)) -}}
{{- end -}}
{{- end -}}
{{- with .Values.image.pullPolicy -}}
{{- include "openbao-operator.require" (list "image.pullPolicy" . "Always|IfNotPresent|Never" "one of Always, IfNotPresent, Never") -}}
{{- end -}}
{{- end -}}

{{- define "openbao-operator.checkNames" -}}
{{- $label := "[a-z0-9]([a-z0-9-]*[a-z0-9])?" -}}
{{- $name := printf "%s(\\.%s)*" $label $label -}}
{{- $asName := "the name of an object: use lower-case letters, digits and hyphens" -}}
{{- include "openbao-operator.require" (list (empty .Values.fullnameOverride | ternary "nameOverride" "fullnameOverride") (include "openbao-operator.fullname" .) $name $asName) -}}
{{- range $index, $namespace := .Values.watchNamespaces -}}
{{- include "openbao-operator.require" (list (printf "watchNamespaces[%d]" $index) $namespace $label "the name of a namespace: give each one an entry of its own, or write [] for all") -}}
{{- end -}}
{{- range $index, $cluster := .Values.kubernetesAuth -}}
{{- include "openbao-operator.require" (list (printf "kubernetesAuth[%d]" $index) $cluster (printf "%s/%s" $label $label) "an OpenBaoCluster: write its namespace and name, like default/bao") -}}
{{- end -}}
{{- range $secret := include "openbao-operator.pullSecrets" . | fromYamlArray -}}
{{- include "openbao-operator.require" (list "global.imagePullSecrets" $secret.name $name "the name of a Secret: write an entry like {name: registry}, or [] for none") -}}
{{- end -}}
{{- $accounts := dict (include "openbao-operator.loginAccount" .) "the login to OpenBao" -}}
{{- range $component := eq (include "openbao-operator.tenancy" .) "SingleNamespace" | ternary (list "controller") (list "controller" "provisioner") -}}
{{- $field := printf "%s.serviceAccount.name" $component -}}
{{- $account := include "openbao-operator.account" (list $ $component) -}}
{{- include "openbao-operator.require" (list $field $account $name $asName) -}}
{{- if ne (toString (default dict (index $.Values $component).serviceAccount).create) "false" -}}
{{- with get $accounts $account }}{{ fail (printf "%s: the chart already creates %s for %s: choose another name" $field $account .) }}{{ end -}}
{{- $_ := set $accounts $account (printf "the %s" $component) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Labels or a node selector as YAML, with strings for values. Fails on one that Kubernetes refuses. */}}
{{- define "openbao-operator.checkedLabels" -}}
{{- $word := "[A-Za-z0-9]([\\w.-]{0,61}[A-Za-z0-9])?" -}}
{{- range $name, $value := . -}}
{{- include "openbao-operator.require" (list "labels" $name (printf "([a-z0-9][a-z0-9.-]*/)?%s" $word) "the name of a label: write it like example.com/team") -}}
{{- $asValue := "the value of a label: use up to 63 letters, digits, dots, hyphens and underscores. With --set, escape the dots in its name" -}}
{{- include "openbao-operator.require" (list (printf "the label %s" $name) $value (printf "(%s)?" $word) $asValue) -}}
{{- end -}}
{{- include "openbao-operator.texts" . -}}
{{- end -}}
