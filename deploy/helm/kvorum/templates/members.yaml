{{- include "kvorum.validate" . -}}
# Members read this list when they start, so a change restarts none of them.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "kvorum.metadata" (list . "-members") | nindent 2 }}
data:
  members: {{ include "kvorum.members" . | quote }}
---
# Gives each member a DNS name before it is ready, because members must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list . "-members" (dict "app.kubernetes.io/component" "members")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "kvorum.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380, appProtocol: tcp}
    - {name: metrics, port: 2381}
{{- if .Values.serviceAccount.create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "kvorum.serviceAccount" . | quote }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "kvorum.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
