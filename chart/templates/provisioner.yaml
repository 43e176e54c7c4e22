{{- include "openbao-operator.checkValues" . -}}
{{- $tenancy := include "openbao-operator.tenancy" . -}}
{{- if ne $tenancy "SingleNamespace" }}
{{- $name := include "openbao-operator.processName" (list . "provisioner") -}}
{{- $role := include "openbao-operator.tenantRole" . -}}
{{- $env := list
  (dict "name" "OPERATOR_ACCOUNT" "value" (include "openbao-operator.account" (list . "controller")))
  (dict "name" "OPERATOR_TENANT_ROLE" "value" $role)
  (dict "name" "OPERATOR_TENANTS" "value" $tenancy) -}}
{{ include "openbao-operator.process" (dict "root" . "component" "provisioner" "env" $env) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $name "namespace" "") | nindent 2 }}
rules:
  - apiGroups: [openbao.org]
    resources: [openbaotenants]
    verbs: [get, list, watch]
  - apiGroups: [openbao.org]
    resources: [openbaotenants/status]
    verbs: [patch]
  {{- if eq $tenancy "Automatic" }}
  - apiGroups: [openbao.org]
    resources: [openbaoclusters]
    verbs: [get, list, watch]
  {{- end }}
  # It may bind this ClusterRole to any subject, but no other role.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [{{ $role }}]
    verbs: [get, bind]
  - apiGroups: ['']
    resources: [resourcequotas]
    verbs: [get, list, watch, create, patch, delete]
---
{{ include "openbao-operator.binding" (dict "root" . "name" $name "namespace" "" "account" (include "openbao-operator.account" (list . "provisioner"))) }}
{{- end }}
