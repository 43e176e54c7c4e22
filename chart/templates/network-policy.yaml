{{- include "openbao-operator.checkValues" . -}}
{{- with .Values.networkPolicy }}
{{- if .enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" (include "openbao-operator.fullname" $)) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "openbao-operator.selector" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress: {{- toYaml .ingress | nindent 4 }}
  egress: {{- toYaml .egress | nindent 4 }}
{{- end }}
{{- end }}
