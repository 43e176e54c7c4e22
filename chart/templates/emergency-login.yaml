{{- include "openbao-operator.checkValues" . -}}
{{- if ne (include "openbao-operator.tenancy" .) "SingleNamespace" }}
{{- $name := printf "%s-emergency-login" (include "openbao-operator.fullname" .) -}}
# The event of an emergency login names the user in its request, so that has to be the one who wrote it. A request in a new object needs
# no check: it has to contain the object's UID.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [openbao.org], apiVersions: ['*'], operations: [UPDATE], resources: [openbaoclusters] }
  variables:
    - { name: now, expression: "object.metadata.?annotations[?'openbao.org/emergency-login'].orValue('')" }
    - { name: before, expression: "oldObject.metadata.?annotations[?'openbao.org/emergency-login'].orValue('')" }
  validations:
    - expression: >-
        variables.now in ['', variables.before] ||
        variables.now.substring(variables.now.indexOf(' ') + 1) == request.userInfo.username
      message: 'the annotation openbao.org/emergency-login has to name the user who sets it: use kubectl openbao login --emergency'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
{{- end }}
