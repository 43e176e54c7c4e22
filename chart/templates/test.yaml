{{- include "openbao-operator.checkValues" . -}}
{{- /* Run by `helm test`: fails if a cluster is sealed or not ready, and names it. */}}
{{- $name := printf "%s-test" (include "openbao-operator.fullname" .) }}
{{- /* The pod is kept for its log. */}}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" -}}
apiVersion: v1
kind: Pod
{{ include "openbao-operator.hookPod" (dict "root" . "command" "check" "name" $name "annotations" $hook "env" (include "openbao-operator.watched" . | fromYamlArray)) }}
