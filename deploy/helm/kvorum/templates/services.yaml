{{- range include "kvorum.groups" . | fromJsonArray }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "kvorum.metadata" (list $ .suffix (dict "app.kubernetes.io/component" .component)) | nindent 2 }}
  {{- with .values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .values.service.type }}
  selector:
    {{- include "kvorum.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ .component }}
  ports:
    - {name: client, port: 2379}
{{- end }}
