{{- include "openbao-operator.checkValues" . -}}
{{- if ne (include "openbao-operator.tenancy" .) "SingleNamespace" }}
{{- $name := printf "%s-finalizers" (include "openbao-operator.fullname" .) -}}
{{- $user := printf "system:serviceaccount:%s:%s" .Release.Namespace (include "openbao-operator.account" (list . "controller")) -}}
# The controller may patch clusters in every namespace, and RBAC cannot limit that to finalizers.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [openbao.org], apiVersions: ['*'], operations: [UPDATE], resources: [openbaoclusters] }
  matchConditions:
    - { name: controller, expression: {{ printf "request.userInfo.username == %q" $user | quote }} }
  validations:
    - expression: >-
        object.?spec == oldObject.?spec &&
        object.metadata.?labels == oldObject.metadata.?labels &&
        object.metadata.?annotations == oldObject.metadata.?annotations &&
        object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences
      message: the controller may change only the finalizers of an OpenBaoCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
{{- end }}
