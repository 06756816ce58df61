{{- $job := include "kvorum.job" . }}
{{- with .Values.prometheus.serviceMonitor }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "kvorum.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "kvorum.selector" $ | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    - port: metrics
      {{- with .interval }}
      interval: {{ . }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
        # A pod keeps its name when its address changes.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
{{- with .Values.prometheus.rule }}
{{- if .enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "kvorum.metadata" (list $ "" .labels) | nindent 2 }}
spec:
  {{- $file := $.Files.Get "files/prometheus-rules.yml" | replace "job=\"kvorum\"" (printf "job=%q" $job) | fromYaml }}
  {{- /* The members know nothing of a pod that has never started, but the chart knows how many there must be. */}}
  {{- $size := add $.Values.replicas $.Values.readReplicas.replicas }}
  {{- $group := first $file.groups }}
  {{- $_ := set $group "rules" (append $group.rules (dict
    "alert" "KvorumPodNotJoined"
    "expr" (printf "max by (job) (count by (job, instance) (etcd_network_known_peers{job=%q})) < %d" $job $size)
    "for" "15m"
    "labels" (dict "severity" "warning")
    "annotations" (dict
      "summary" (printf "Only {{ $value }} of %d pods are members" $size)
      "description" "A new pod is Pending or cannot join. Check its events and its log."))) }}
  {{- toYaml $file | nindent 2 }}
{{- end }}
{{- end }}
