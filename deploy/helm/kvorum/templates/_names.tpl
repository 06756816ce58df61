{{/*
The base of all names. A Service's name starts with a letter and has no dots. A StatefulSet's may have 52 characters,
which leaves 44 before "-replica"; a hash keeps longer names distinct.
*/}}
{{- define "kvorum.name" -}}
{{- $name := .Release.Name -}}
{{- if not (contains "kvorum" $name) }}{{ $name = printf "%s-kvorum" $name }}{{ end -}}
{{- if not (regexMatch "^[a-z]" $name) }}{{ $name = printf "kvorum-%s" .Release.Name }}{{ end -}}
{{- $name = .Values.fullnameOverride | default $name | replace "." "-" -}}
{{- if gt (len $name) 44 -}}
{{- $name = printf "%s-%s" (trunc 35 $name | trimSuffix "-") (sha256sum $name | trunc 8) -}}
{{- end -}}
{{- $name -}}
{{- end }}

{{- define "kvorum.selector" -}}
app.kubernetes.io/name: kvorum
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "kvorum.labels" -}}
{{ include "kvorum.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
{{- end }}

{{/* Takes the root context, a suffix for the name, and optionally more labels. */}}
{{- define "kvorum.metadata" -}}
{{- $ := first . -}}
name: {{ printf "%s%s" (include "kvorum.name" $) (index . 1) | quote }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- $extra := dict }}
  {{- if gt (len .) 2 }}{{ $extra = last . | default dict }}{{ end }}
  {{- merge (include "kvorum.labels" $ | fromYaml) $extra | toYaml | nindent 2 }}
{{- end }}

{{/* The domain of the pods. It leaves the cluster's domain to the search path, so that any domain works. */}}
{{- define "kvorum.domain" -}}
{{ include "kvorum.name" . }}-members.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "kvorum.scheme" -}}
{{ ternary "https" "http" .Values.tls.enabled }}
{{- end }}

{{/* The value of --initial-cluster. */}}
{{- define "kvorum.members" -}}
{{- $name := include "kvorum.name" . -}}
{{- $pods := list -}}
{{- range until (int .Values.replicas) }}{{ $pods = append $pods (printf "%s-%d" $name .) }}{{ end -}}
{{- range until (int .Values.readReplicas.replicas) }}{{ $pods = append $pods (printf "%s-replica-%d" $name .) }}{{ end -}}
{{- range $index, $pod := $pods -}}
{{ if $index }},{{ end }}{{ $pod }}={{ include "kvorum.scheme" $ }}://{{ $pod }}.{{ include "kvorum.domain" $ }}:2380
{{- end -}}
{{- end }}

{{/* The member list before this upgrade. It is empty if Helm has no access to the cluster. */}}
{{- define "kvorum.installedMembers" -}}
{{- lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" (include "kvorum.name" .)) | dig "data" "members" "" -}}
{{- end }}

{{/* Takes the root context, and server, peer or admin. */}}
{{- define "kvorum.secret" -}}
{{- $ := first . -}}
{{- get $.Values.tls.secrets (last .) | default (printf "%s-%s" (include "kvorum.name" $) (last .)) -}}
{{- end }}

{{- define "kvorum.serviceAccount" -}}
{{- .Values.serviceAccount.name | default (ternary (include "kvorum.name" .) "default" (eq .Values.serviceAccount.create true)) -}}
{{- end }}

{{/* The voters and the read replicas, as JSON. */}}
{{- define "kvorum.groups" -}}
{{- $groups := list (dict "component" "voter" "suffix" "" "values" .Values) -}}
{{- if .Values.readReplicas.replicas -}}
{{- $groups = append $groups (dict "component" "read-replica" "suffix" "-replica" "values" .Values.readReplicas) -}}
{{- end -}}
{{- toJson $groups -}}
{{- end }}

{{/* The Prometheus job. Alerts aggregate by job, so each release needs its own. */}}
{{- define "kvorum.job" -}}
{{ .Release.Namespace }}/{{ include "kvorum.name" . }}
{{- end }}
