{{- include "openbao-operator.checkValues" . -}}
{{- $name := include "openbao-operator.fullname" . -}}
{{- $component := dict "app.kubernetes.io/component" "metrics" -}}
{{- /* Unlike other names, that of a Service has no dots, and begins with a letter. */ -}}
{{- $service := regexReplaceAll "^[0-9]" (printf "%s-metrics" $name | replace "." "-") "bao-${0}" -}}
{{- range include "openbao-operator.monitorsLeftOut" . | fromYamlArray -}}
# {{ . }}
{{ end -}}
apiVersion: v1
kind: Service
metadata: {{- include "openbao-operator.metadata" (dict "root" . "name" $service "labels" $component) | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "openbao-operator.selector" . | nindent 4 }}
  ports:
    - { name: metrics, port: 8080, targetPort: telemetry }
{{- with .Values.metrics.serviceMonitor }}
{{- if include "openbao-operator.monitors" (list $ "ServiceMonitor" .enabled) }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" $name "labels" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "openbao-operator.selector" $ | nindent 6 }}
      app.kubernetes.io/component: metrics
  endpoints:
    # The namespace in a metric is that of the OpenBao cluster.
    - { port: metrics, interval: {{ .interval | quote }}, honorLabels: true }
{{- end }}
{{- end }}
{{- with .Values.metrics.podMonitor }}
{{- if include "openbao-operator.monitors" (list $ "PodMonitor" .enabled) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" (printf "%s-members" $name) "labels" .labels) | nindent 2 }}
spec:
  namespaceSelector:
    {{- if eq (include "openbao-operator.tenancy" $) "SingleNamespace" }}
    matchNames: {{- include "openbao-operator.namespaces" $ | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  selector:
    matchLabels: { app.kubernetes.io/name: openbao, app.kubernetes.io/component: server }
  podMetricsEndpoints:
    - port: api
      scheme: https
      path: /v1/sys/metrics
      params: { format: [prometheus] }
      interval: {{ .interval | quote }}
      # Each cluster has a CA of its own, and nothing secret is sent.
      tlsConfig: { insecureSkipVerify: true }
      relabelings:
        - { sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance], targetLabel: cluster }
{{- end }}
{{- end }}
{{- with .Values.metrics.prometheusRule }}
{{- if include "openbao-operator.monitors" (list $ "PrometheusRule" .enabled) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" $name "labels" .labels) | nindent 2 }}
spec:
  {{- $runbooks := printf "%s/" (default "docs/runbooks" .runbookUrl | trimSuffix "/") }}
  {{- /* Another release may have a leader of its own. */}}
  {{- $leader := printf "openbao_operator_leader{namespace=%q}" $.Release.Namespace }}
  {{- $.Files.Get "files/alerts.yaml" | replace "docs/runbooks/" $runbooks | replace "openbao_operator_leader" $leader | nindent 2 }}
{{- end }}
{{- end }}
{{- with .Values.metrics.dashboard }}
{{- if .enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "openbao-operator.metadata" (dict "root" $ "name" (printf "%s-dashboard" $name) "labels" .labels "annotations" .annotations) | nindent 2 }}
data:
  openbao.json: |- {{ $.Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
{{- end }}
