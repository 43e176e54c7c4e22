{{- include "openbao-operator.checkValues" . -}}
{{- if ne (include "openbao-operator.tenancy" .) "SingleNamespace" }}
{{- $name := printf "%s-profile" (include "openbao-operator.fullname" .) -}}
# A CRD schema cannot check the labels of the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - { apiGroups: [openbao.org], apiVersions: ['*'], operations: [CREATE, UPDATE], resources: [openbaoclusters] }
  validations:
    # The profile applies to servers, so external clusters are exempt.
    - expression: "has(object.metadata.deletionTimestamp) || has(object.spec.external) || object.spec.profile == 'Hardened'"
      messageExpression: >-
        'the namespace ' + object.metadata.namespace + ' is labelled openbao.org/profile=Hardened:
        set spec.profile to Hardened, or use another namespace'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
spec:
  policyName: {{ $name | quote }}
  validationActions: [Deny]
  matchResources:
    namespaceSelector: { matchLabels: { openbao.org/profile: Hardened } }
{{- end }}
