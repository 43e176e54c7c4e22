{{- include "openbao-operator.checkValues" . -}}
{{- /* Helm removes the operator and its permissions at once. Stop it first, so that no backup stays suspended and no finalizer remains. */}}
{{- $name := include "openbao-operator.fullname" . }}
{{- $hook := dict "helm.sh/hook" "pre-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $env := append (include "openbao-operator.watched" . | fromYamlArray) (dict "name" "OPERATOR_DEPLOYMENT" "value" $name) -}}
apiVersion: batch/v1
kind: Job
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" (printf "%s-stop" $name) "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 90
  template: {{- include "openbao-operator.hookPod" (dict "root" . "command" "stop" "env" $env) | nindent 4 }}
