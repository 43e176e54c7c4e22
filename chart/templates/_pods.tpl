{{/* What all pods of the operator have in common. Takes (dict "root" . "component" NAME), the key in the values. */}}
{{- define "openbao-operator.pod" -}}
{{- $root := .root -}}
{{- $values := index $root.Values .component -}}
serviceAccountName: {{ include "openbao-operator.account" (list $root .component) | quote }}
# A Service called telemetry would set TELEMETRY_PORT.
enableServiceLinks: false
{{- with include "openbao-operator.pullSecrets" $root | fromYamlArray }}
imagePullSecrets: {{- toYaml . | nindent 2 }}
{{- end }}
securityContext: {{- toYaml $root.Values.podSecurityContext | nindent 2 }}
nodeSelector: {{- merge (include "openbao-operator.checkedLabels" $values.nodeSelector | fromYaml) (dict "kubernetes.io/os" "linux") | toYaml | nindent 2 }}
tolerations: {{ include "openbao-operator.tolerations" $values }}
{{- range $field := list "priorityClassName" "dnsPolicy" "dnsConfig" "hostAliases" }}
{{- with index $values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The tolerations of a component's values, and those with which its pods leave a dead node after 30 seconds instead of five minutes. */}}
{{- define "openbao-operator.tolerations" -}}
{{- $all := default list .tolerations -}}
{{- $keys := list -}}
{{- range $all }}{{ $keys = append $keys (default "" .key) }}{{ end -}}
{{- range $key := list "node.kubernetes.io/unreachable" "node.kubernetes.io/not-ready" -}}
{{- if not (or (has $key $keys) (has "" $keys)) -}}
{{- $all = append $all (dict "key" $key "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 30) -}}
{{- end -}}
{{- end -}}
{{- toJson $all -}}
{{- end -}}

{{/* The value of a quantity, such as 250m, 0.5 or 2Gi. */}}
{{- define "openbao-operator.quantity" -}}
{{- $units := dict "n" 1e-9 "u" 1e-6 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $unit := regexFind "[a-zA-Z]+$" (toString .) -}}
{{- mulf (trimSuffix $unit (toString .) | float64) (get $units $unit | default 1) -}}
{{- end -}}

{{/*
The resources of a component. Takes (list ROOT COMPONENT). Helm merges a user's amounts with those of values.yaml, and Kubernetes refuses a
request above its limit, so the default yields. A template cannot read values.yaml: the defaults stand here again, and a test compares them.
*/}}
{{- define "openbao-operator.resources" -}}
{{- $component := index . 1 -}}
{{- $defaults := get (dict
  "controller" (dict "requests" (dict "cpu" "200m" "memory" "128Mi") "limits" (dict "memory" "256Mi"))
  "provisioner" (dict "requests" (dict "cpu" "20m" "memory" "96Mi") "limits" (dict "memory" "192Mi"))) $component -}}
{{- $resources := deepCopy (default dict (index (first .).Values $component).resources) -}}
{{- $requests := default dict $resources.requests -}}
{{- $limits := default dict $resources.limits -}}
{{- range $name := keys $requests -}}
{{- $request := get $requests $name -}}
{{- $limit := get $limits $name -}}
{{- if and $limit (gt (include "openbao-operator.quantity" $request | float64) (include "openbao-operator.quantity" $limit | float64)) -}}
{{- if eq (toString $request) (get $defaults.requests $name) -}}
{{- $_ := set $requests $name $limit -}}
{{- else if eq (toString $limit) (get $defaults.limits $name) -}}
{{- $_ := set $limits $name $request -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end -}}

{{/* The container of such a pod, without the parts of a long-running process. Takes (dict "root" . "name" NAME "env" LIST "sized" COMPONENT). */}}
{{- define "openbao-operator.container" -}}
{{- $fields := list
  (dict "name" "POD_NAME" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name")))
  (dict "name" "POD_NAMESPACE" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.namespace"))) -}}
name: {{ .name }}
image: {{ include "openbao-operator.image" (list .root .root.Values.image) }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
args: [{{ .name }}]
env: {{- include "openbao-operator.env" (concat $fields (default list .env)) | nindent 2 }}
resources: {{- include "openbao-operator.resources" (list .root .sized) | nindent 2 }}
securityContext: {{- toYaml .root.Values.securityContext | nindent 2 }}
{{- end -}}

{{/*
The pod of a hook of Helm, which ends by itself. Takes (dict "root" . "command" NAME "env" LIST), and "name" and "annotations" where it is
an object of its own. With the sidecar of a service mesh it would not end, and Helm would wait for it.
*/}}
{{- define "openbao-operator.hookPod" -}}
{{- $values := .root.Values.controller -}}
{{- $labels := merge (dict "sidecar.istio.io/inject" "false") (include "openbao-operator.podLabels" .root | fromYaml) (default dict $values.podLabels) -}}
{{- $annotations := merge (dict "linkerd.io/inject" "disabled") (default dict .annotations) (default dict $values.podAnnotations) -}}
metadata:
  {{- with .name }}
  name: {{ . }}
  namespace: {{ $.root.Release.Namespace | quote }}
  {{- end }}
  labels: {{- include "openbao-operator.texts" $labels | nindent 4 }}
  annotations: {{- include "openbao-operator.texts" $annotations | nindent 4 }}
spec:
  restartPolicy: Never
  {{- include "openbao-operator.pod" (dict "root" .root "component" "controller") | nindent 2 }}
  containers:
    - {{- include "openbao-operator.container" (dict "root" .root "name" .command "env" .env "sized" "provisioner") | nindent 6 }}
{{- end -}}

{{/*
One process of the operator: its Deployment, ServiceAccount and PodDisruptionBudget. Takes (dict "root" . "component" NAME "env" LIST):
the component is its sub-command and its key in the values.
*/}}
{{- define "openbao-operator.process" -}}
{{- $root := .root -}}
{{- $values := index $root.Values .component -}}
{{- $name := include "openbao-operator.processName" (list $root .component) -}}
{{- $part := dict "app.kubernetes.io/component" .component -}}
{{- $selector := merge (include "openbao-operator.selector" $root | fromYaml) $part -}}
{{- $account := default dict $values.serviceAccount -}}
{{- if ne (toString $account.create) "false" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "openbao-operator.metadata" (dict "root" $root "name" (include "openbao-operator.account" (list $root .component)) "labels" $account.labels "annotations" $account.annotations) | nindent 2 }}
---
{{ end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- $labels := merge (deepCopy $part) (default dict $values.deploymentLabels) }}
  {{- include "openbao-operator.metadata" (dict "root" $root "name" $name "labels" $labels "annotations" $values.deploymentAnnotations) | nindent 2 }}
spec:
  replicas: {{ $values.replicas }}
  {{- with $values.strategy }}
  strategy: {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      {{- $podLabels := merge (deepCopy $part) (include "openbao-operator.podLabels" $root | fromYaml) (include "openbao-operator.checkedLabels" $values.podLabels | fromYaml) }}
      labels: {{- toYaml $podLabels | nindent 8 }}
      {{- with $values.podAnnotations }}
      annotations: {{- include "openbao-operator.texts" . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "openbao-operator.pod" . | nindent 6 }}
      {{- with $values.affinity }}
      affinity: {{ toJson . }}
      {{- end }}
      {{- /* Otherwise Kubernetes may put two pods on one node. */}}
      {{- $spread := dict "maxSkew" 1 "topologyKey" "kubernetes.io/hostname" "whenUnsatisfiable" "ScheduleAnyway" "labelSelector" (dict "matchLabels" $selector) }}
      topologySpreadConstraints: {{ default (list $spread) $values.topologySpreadConstraints | toJson }}
      containers:
        - {{- include "openbao-operator.container" (dict "root" $root "name" .component "env" (concat .env (default list $values.extraEnv)) "sized" .component) | nindent 10 }}
          ports:
            - { name: telemetry, containerPort: 8080 }
          # Startup can be slow after a node restart, when all its pods start at once.
          startupProbe:
            httpGet: { path: /healthz, port: telemetry }
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: { path: /healthz, port: telemetry }
            timeoutSeconds: 10
            # Five minutes: on a busy node, a new process would only need more CPU time than this one.
            failureThreshold: 30
          readinessProbe:
            httpGet: { path: /readyz, port: telemetry }
            timeoutSeconds: 5
          {{- with $values.extraVolumeMounts }}
          volumeMounts: {{- toYaml . | nindent 12 }}
          {{- end }}
      {{- with $values.extraVolumes }}
      volumes: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if gt (int $values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "openbao-operator.metadata" (dict "root" $root "name" $name "labels" $part) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- toYaml $selector | nindent 6 }}
  {{- default (dict "maxUnavailable" 1) $values.podDisruptionBudget | toYaml | nindent 2 }}
{{- end }}
{{- end -}}
