{{- range $group := include "kvorum.groups" . | fromJsonArray }}
{{- $selector := set (include "kvorum.selector" $ | fromYaml) "app.kubernetes.io/component" .component }}
{{- $template := include "kvorum.memberPod" (list $ . $selector) }}
{{- if eq .component "voter" }}{{ include "kvorum.validateRollout" (list $ (sha256sum $template)) }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "kvorum.metadata" (list $ .suffix $selector) | nindent 2 }}
  annotations:
    kvorum/persistence: {{ include "kvorum.persistence" $ | quote }}
    kvorum/template: {{ sha256sum $template | quote }}
spec:
  serviceName: {{ include "kvorum.name" $ }}-members
  replicas: {{ .values.replicas }}
  # No member becomes ready without a quorum, so they must start together.
  podManagementPolicy: Parallel
  {{- if eq ($.Values.updateStrategy | default "") "OnDelete" }}
  updateStrategy: {type: OnDelete}
  {{- else }}
  # Helm removes only the fields that it has set, and OnDelete forbids this default.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- end }}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    {{- $template }}
  {{- if $.Values.persistence.enabled }}
  # Kubernetes retains these volumes when the cluster is scaled down or uninstalled.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.persistence.size }}
  {{- end }}
{{- end }}
