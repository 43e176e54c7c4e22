{{- include "openbao-operator.checkValues" . -}}
{{- if and (include "openbao-operator.crds" (list . "install")) (include "openbao-operator.crds" (list . "keep")) }}
{{- $name := printf "%s-keep-crds" (include "openbao-operator.fullname" .) -}}
# kubectl delete of the rendered chart knows no annotation, and would delete every cluster with the CRDs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [customresourcedefinitions]
  matchConditions:
    - { name: ours, expression: "oldObject.metadata.name.matches('^openbao(cluster|restore|tenant)s[.]openbao[.]org$')" }
  validations:
    - expression: "oldObject.metadata.?annotations[?'helm.sh/resource-policy'].orValue('') != 'keep'"
      messageExpression: >-
        'this would delete every resource of that kind, so the CRD is kept. Do not repeat a kubectl delete of the whole chart, which also removes this
        guard. If you mean it, first run: kubectl annotate crd ' + oldObject.metadata.name + ' helm.sh/resource-policy-'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
{{- end }}
