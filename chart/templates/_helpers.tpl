{{- define "openbao-operator.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 50 | trimSuffix "-" -}}
{{- end -}}

{{- define "openbao-operator.fullname" -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" -}}
{{- else -}}
{{- /* The alias of a dependency becomes the chart's name, and may be written like openbaoOperator. */ -}}
{{- $name := include "openbao-operator.name" . | lower | replace "_" "-" -}}
{{- if contains $name .Release.Name -}}{{- .Release.Name | trunc 50 | trimSuffix "-" -}}
{{- else -}}{{- printf "%s-%s" .Release.Name $name | trunc 50 | trimSuffix "-" -}}{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Labels of the chart's objects. On a conflict the chart's own label wins: other tools reject YAML with duplicate keys.
*/}}
{{- define "openbao-operator.labels" -}}
{{- $chart := printf "%s-%s" .Chart.Name .Chart.Version | include "openbao-operator.labelValue" -}}
{{- merge (dict "helm.sh/chart" $chart) (include "openbao-operator.podLabels" . | fromYaml) | toYaml -}}
{{- end -}}

{{/* The same for pods. The version of the chart is left out: Flux adds a digest to it, and each new one would restart the operator. */}}
{{- define "openbao-operator.podLabels" -}}
{{- $labels := dict
  "app.kubernetes.io/version" (include "openbao-operator.labelValue" .Chart.AppVersion)
  "app.kubernetes.io/managed-by" .Release.Service -}}
{{- merge $labels (include "openbao-operator.selector" . | fromYaml) (include "openbao-operator.checkedLabels" .Values.commonLabels | fromYaml) | toYaml -}}
{{- end -}}

{{- define "openbao-operator.selector" -}}
app.kubernetes.io/name: {{ include "openbao-operator.name" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* A version as a label value, which must not contain +. */}}
{{- define "openbao-operator.labelValue" -}}
{{- regexReplaceAll "[^0-9A-Za-z]+$" (regexReplaceAll "[^0-9A-Za-z_.-]" . "_" | trunc 63) "" -}}
{{- end -}}

{{/* A value as a string: `--set` turns some values into booleans or numbers, which Kubernetes rejects in labels and annotations. */}}
{{- define "openbao-operator.text" -}}
{{- if kindIs "string" . }}{{ . }}{{ else if not (kindIs "invalid" .) }}{{ toJson . }}{{ end -}}
{{- end -}}

{{/* Labels, annotations and the like. */}}
{{- define "openbao-operator.texts" -}}
{{- $texts := dict -}}
{{- range $name, $value := . }}{{ $_ := set $texts $name (include "openbao-operator.text" $value) }}{{ end -}}
{{- toYaml $texts -}}
{{- end -}}

{{/*
Environment variables. Of duplicates only the last one is kept, as in a container: server-side apply, which Helm 4 and Flux use,
rejects duplicates.
*/}}
{{- define "openbao-operator.env" -}}
{{- $variables := list -}}
{{- $seen := dict -}}
{{- range reverse . }}
{{- if not (hasKey $seen .name) }}
{{- $_ := set $seen .name true }}
{{- $text := hasKey . "value" | ternary (dict "value" (include "openbao-operator.text" .value)) dict }}
{{- $variables = prepend $variables (merge $text .) }}
{{- end }}
{{- end -}}
{{- toYaml $variables -}}
{{- end -}}

{{/* The Secrets to pull all images with. Some charts list them by name alone, or have a blank entry as a placeholder. */}}
{{- define "openbao-operator.pullSecrets" -}}
{{- $secrets := list -}}
{{- range .Values.global.imagePullSecrets -}}
{{- $name := . -}}
{{- if kindIs "map" . }}{{ $name = .name }}{{ end -}}
{{- with include "openbao-operator.text" $name }}{{ $secrets = append $secrets (dict "name" .) }}{{ end -}}
{{- end -}}
{{- uniq $secrets | toYaml -}}
{{- end -}}

{{/*
Metadata of an object. Takes (dict "root" . "name" NAME), and further "labels" and "annotations". "namespace" is that of the release
unless given, and empty for what has none.
*/}}
{{- define "openbao-operator.metadata" -}}
{{- $labels := merge (include "openbao-operator.labels" .root | fromYaml) (include "openbao-operator.checkedLabels" .labels | fromYaml) -}}
{{- $metadata := dict "name" .name "labels" $labels -}}
{{- with hasKey . "namespace" | ternary .namespace .root.Release.Namespace }}{{ $_ := set $metadata "namespace" . }}{{ end -}}
{{- with .annotations }}{{ $_ := set $metadata "annotations" (include "openbao-operator.texts" . | fromYaml) }}{{ end -}}
{{- toYaml $metadata -}}
{{- end -}}

{{/*
A repository with the registry of all images before it, unless it begins with a host. Takes (list root repository). Names of images have
no https://.
*/}}
{{- define "openbao-operator.repository" -}}
{{- if not (regexMatch "^(localhost|[^/]*[.:A-Z][^/]*)/" (index . 1)) -}}
{{- with (index . 0).Values.global.imageRegistry }}{{ regexReplaceAll "^https?://|/+$" . "" }}/{{ end -}}
{{- end }}{{ index . 1 }}
{{- end -}}

{{/* One of our images. Takes (list root image); a digest takes precedence over the tag. */}}
{{- define "openbao-operator.image" -}}
{{- $root := index . 0 -}}
{{- $image := index . 1 -}}
{{- include "openbao-operator.repository" (list $root $image.repository) -}}
:{{ default (printf "v%s" $root.Chart.AppVersion) $image.tag }}{{ with $image.digest }}@{{ . }}{{ end }}
{{- end -}}

{{/* The version of OpenBao that a new cluster gets when it names none. */}}
{{- define "openbao-operator.defaultVersion" -}}
{{- $version := toString .Values.openbao.defaultVersion -}}
{{- if not (regexMatch "^[0-9]+\\.[0-9]+\\.[0-9]+(-[0-9A-Za-z.-]+)?$" $version) -}}
{{- fail (printf "openbao.defaultVersion: %q is not a version: write it like 1.2.3" $version) -}}
{{- end -}}
{{- $version -}}
{{- end -}}

{{/* The operator's login in every OpenBao is bound to this name, so it does not depend on the release name. */}}
{{- define "openbao-operator.loginAccount" -}}
openbao-operator-login
{{- end -}}

{{/*
The ServiceAccount of a process. Takes (list root COMPONENT). One that was not created here has to be named: nothing is bound to
"default", which other pods use.
*/}}
{{- define "openbao-operator.account" -}}
{{- $root := index . 0 -}}
{{- $component := index . 1 -}}
{{- $account := default dict (index $root.Values $component).serviceAccount -}}
{{- if and (eq (toString $account.create) "false") (not $account.name) -}}
{{- fail (printf "%s.serviceAccount.name: is empty, and create is false: name the ServiceAccount to use" $component) -}}
{{- end -}}
{{- default (include "openbao-operator.processName" .) $account.name -}}
{{- end -}}

{{/* Name of the Deployment of a process, and of what belongs to it. Takes (list root COMPONENT). */}}
{{- define "openbao-operator.processName" -}}
{{- include "openbao-operator.fullname" (index . 0) }}{{ if eq (index . 1) "provisioner" }}-provisioner{{ end }}
{{- end -}}

{{/* A switch below `crds`, as "true" or nothing. Only `false` turns it off: a blank value must not delete clusters. Takes (list . NAME). */}}
{{- define "openbao-operator.crds" -}}
{{- if ne (toString (get (default dict (first .).Values.crds) (last .))) "false" }}true{{ end -}}
{{- end -}}

{{/*
Whether to render a kind of the Prometheus operator, as "true" or nothing. Takes (list root KIND ENABLED). A cluster that lacks the kind
would refuse the whole release. Without a cluster, which shows in that Helm knows no kinds at all, the values decide.
*/}}
{{- define "openbao-operator.monitors" -}}
{{- $apis := (first .).Capabilities.APIVersions -}}
{{- $isAsked := or (eq (toString (last .)) "true") ($apis.Has "monitoring.coreos.com/v1") -}}
{{- $isKnown := $apis.Has (printf "monitoring.coreos.com/v1/%s" (index . 1)) -}}
{{- if and (last .) (or $isKnown (and $isAsked (not ($apis.Has "apps/v1/Deployment")))) }}true{{ end -}}
{{- end -}}

{{/* A sentence for each such kind that is not switched off, and yet is left out. */}}
{{- define "openbao-operator.monitorsLeftOut" -}}
{{- $lines := list -}}
{{- range $kind := list "ServiceMonitor" "PodMonitor" "PrometheusRule" -}}
{{- $enabled := (default dict (get $.Values.metrics (untitle $kind))).enabled -}}
{{- if and $enabled (not (include "openbao-operator.monitors" (list $ $kind $enabled))) -}}
{{- $fix := $.Capabilities.APIVersions.Has "apps/v1/Deployment" | ternary
  "the cluster lacks that kind. Install the Prometheus operator, and run helm upgrade again"
  (printf "there is no cluster to ask for that kind. To get it, set metrics.%s.enabled=true" (untitle $kind)) -}}
{{- $lines = append $lines (printf "The %s was left out: %s." $kind $fix) -}}
{{- end -}}
{{- end -}}
{{- toYaml $lines -}}
{{- end -}}

{{/* What stops Helm, Argo CD and Flux from deleting a CRD. Each obeys only its own annotation. */}}
{{- define "openbao-operator.keep" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
kustomize.toolkit.fluxcd.io/prune: disabled
{{- end -}}
