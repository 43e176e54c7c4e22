{{/* What the controller may do in a namespace that it serves, and nowhere else. */}}
{{- define "openbao-operator.rights" -}}
- apiGroups: [openbao.org]
  # Its objects set blockOwnerDeletion, which needs this permission on some platforms.
  resources: [openbaoclusters/finalizers, openbaorestores/finalizers]
  verbs: [update]
# spec.initFrom restores through an OpenBaoRestore.
- apiGroups: [openbao.org]
  resources: [openbaorestores]
  verbs: [create, delete]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [batch]
  resources: [cronjobs, jobs]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: [rbac.authorization.k8s.io]
  resources: [roles, rolebindings]
  verbs: [get, list, watch, create, patch, update, delete]
- apiGroups: ['']
  resources: [services, serviceaccounts, configmaps]
  verbs: [get, list, watch, create, patch, update, delete]
# Members label their own pods, and the controller can only grant permissions that it has.
- apiGroups: ['']
  resources: [pods]
  verbs: [get, list, watch, patch, update, delete]
- apiGroups: ['']
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: ['']
  resources: [secrets]
  verbs: [get, create, patch, update, delete]
# To report members that share a zone.
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list]
# To report why Kubernetes creates no pod for a member.
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [list, create, patch]
{{- end -}}

{{/*
What it may do wherever there are OpenBaoClusters and OpenBaoRestores: read them, and write their status. It must also be able to remove
its finalizers in a namespace that it no longer manages, or that is being deleted. The spec of a restore cannot be changed, and
finalizers.yaml protects that of a cluster.
*/}}
{{- define "openbao-operator.sight" -}}
- apiGroups: [openbao.org]
  resources: [openbaoclusters, openbaorestores]
  verbs: [get, list, watch]
- apiGroups: [openbao.org]
  resources: [openbaoclusters/status, openbaorestores/status]
  verbs: [get, patch, update]
- apiGroups: [openbao.org]
  resources: [openbaoclusters, openbaorestores]
  verbs: [patch]
{{- end -}}

{{/*
Binds an account of the release to the Role or, where "namespace" is empty, the ClusterRole of the same name. Takes (dict "root" . "name"
NAME "namespace" NAMESPACE "account" NAME).
*/}}
{{- define "openbao-operator.binding" -}}
{{- $kind := ternary "ClusterRole" "Role" (empty .namespace) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata: {{- include "openbao-operator.metadata" . | nindent 2 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: {{ $kind }}, name: {{ .name | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ .account | quote }}, namespace: {{ .root.Release.Namespace | quote }} }
{{- end -}}

{{/* Where OpenBaoClusters are served. A list of namespaces has no provisioner either. */}}
{{- define "openbao-operator.tenancy" -}}
{{- $modes := list "Automatic" "Required" "SingleNamespace" -}}
{{- if not (has .Values.tenancy $modes) -}}
{{- fail (printf "tenancy: %s is none of %s" .Values.tenancy (join ", " $modes)) -}}
{{- end -}}
{{- if and .Values.watchNamespaces (eq .Values.tenancy "Required") -}}
{{- fail "watchNamespaces: cannot be combined with tenancy Required, where each OpenBaoTenant adds its namespace: remove one of them" -}}
{{- end -}}
{{- .Values.watchNamespaces | empty | ternary .Values.tenancy "SingleNamespace" -}}
{{- end -}}

{{/* The namespaces that are served without a provisioner. */}}
{{- define "openbao-operator.namespaces" -}}
{{- $namespaces := list -}}
{{- range .Values.watchNamespaces }}{{ $namespaces = append $namespaces (toString .) }}{{ end -}}
{{- default (list .Release.Namespace) $namespaces | uniq | toYaml -}}
{{- end -}}

{{/* The variable that limits a process to them, in a list; an empty one where there is a provisioner. */}}
{{- define "openbao-operator.watched" -}}
{{- if eq (include "openbao-operator.tenancy" .) "SingleNamespace" -}}
{{- $namespaces := include "openbao-operator.namespaces" . | fromYamlArray -}}
{{- list (dict "name" "WATCH_NAMESPACES" "value" (join "," $namespaces)) | toYaml -}}
{{- else }}[]{{ end -}}
{{- end -}}

{{/*
Name of the ClusterRole with the permissions in a managed namespace. Each tenancy has its own: its bindings go with it when another
one is chosen, and new bindings are created for the current scope.
*/}}
{{- define "openbao-operator.tenantRole" -}}
{{- include "openbao-operator.fullname" . }}-tenant{{ if eq (include "openbao-operator.tenancy" .) "Required" }}-required{{ end }}
{{- end -}}
