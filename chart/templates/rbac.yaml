{{- include "openbao-operator.checkValues" . -}}
{{- $name := include "openbao-operator.fullname" . -}}
{{- $account := include "openbao-operator.account" (list . "controller") -}}
{{- $login := include "openbao-operator.loginAccount" . -}}
{{- $tenancy := include "openbao-operator.tenancy" . -}}
{{- /* For objects outside the release namespace: another namespace may have a release of the same name. */}}
{{- $outside := printf "%s-%s" $name .Release.Namespace -}}
# Its token logs the operator in to OpenBao, which uses the same token for the TokenReview. It may do nothing else.
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $login) | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{- $review := dict "root" . "name" (printf "%s-token-review" $outside) "namespace" "" "account" $login }}
metadata: {{- include "openbao-operator.metadata" $review | nindent 2 }}
rules:
  # Not system:auth-delegator, which also allows SubjectAccessReviews: every OpenBao sees this account's token.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
{{ include "openbao-operator.binding" $review }}
{{- with .Values.kubernetesAuth }}
---
# A value of the chart, and no field of the cluster: an editor of a namespace must not be able to grant rights outside of it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" (printf "%s-kubernetes-auth" $outside) "namespace" "") | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $review.name | quote }} }
subjects:
  {{- range . }}
  - { kind: ServiceAccount, name: {{ base . | quote }}, namespace: {{ dir . | quote }} }
  {{- end }}
{{- end }}
---
# The addresses of the Kubernetes API, for the network policies of profile Hardened. A Role in the namespace `default`, where that
# EndpointSlice is, would make installation require write access there.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{- $kubernetes := dict "root" . "name" (printf "%s-kubernetes" $outside) "namespace" "" "account" $account }}
metadata: {{- include "openbao-operator.metadata" $kubernetes | nindent 2 }}
rules:
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    resourceNames: [kubernetes]
    verbs: [get]
---
{{ include "openbao-operator.binding" $kubernetes }}
{{- if eq $tenancy "SingleNamespace" }}
{{- range $namespace := include "openbao-operator.namespaces" . | fromYamlArray }}
{{- $clusters := dict "root" $ "name" (printf "%s-clusters" (eq $namespace $.Release.Namespace | ternary $name $outside)) "namespace" $namespace "account" $account }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "openbao-operator.metadata" $clusters | nindent 2 }}
rules:
  {{- include "openbao-operator.sight" $ | nindent 2 }}
  {{- include "openbao-operator.rights" $ | nindent 2 }}
---
{{ include "openbao-operator.binding" $clusters }}
{{- end }}
{{- else }}
{{- $sight := dict "root" . "name" $name "namespace" "" "account" $account }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- include "openbao-operator.metadata" $sight | nindent 2 }}
rules:
  {{- include "openbao-operator.sight" . | nindent 2 }}
---
{{ include "openbao-operator.binding" $sight }}
---
# Bound in each namespace that is served, by the provisioner.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" (include "openbao-operator.tenantRole" .) "namespace" "") | nindent 2 }}
rules:
  {{- include "openbao-operator.rights" . | nindent 2 }}
{{- if .Values.rbac.aggregate }}
---
# Kubernetes adds it to its role `edit`, and so to `admin`. Not to `view`: spec.selfInit may have passwords in it. Tenants are made
# by the operator's administrators.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
{{- $aggregate := dict "rbac.authorization.k8s.io/aggregate-to-edit" "true" }}
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" (printf "%s-edit" $name) "namespace" "" "labels" $aggregate) | nindent 2 }}
rules:
  - apiGroups: [openbao.org]
    resources: [openbaoclusters, openbaoclusters/scale, openbaorestores]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
  - apiGroups: [openbao.org]
    resources: [openbaotenants]
    verbs: [get, list, watch]
{{- end }}
{{- end }}
---
{{- $home := dict "root" . "name" $name "namespace" .Release.Namespace "account" $account }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "openbao-operator.metadata" $home | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, patch, update]
  - apiGroups: ['']
    resources: [serviceaccounts/token]
    resourceNames: [{{ $login }}]
    verbs: [create]
  # To stop the operator before it is uninstalled.
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [{{ $name | quote }}]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments/scale]
    resourceNames: [{{ $name | quote }}]
    verbs: [patch]
---
{{ include "openbao-operator.binding" $home }}
