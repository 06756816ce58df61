# `helm test`: connects through the client Service with the admin's certificate, and checks every member.
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "kvorum.name" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels: {{ include "kvorum.hookLabels" . }}
  annotations:
    {{- merge (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation") (.Values.hooks.podAnnotations | default dict) | toYaml | nindent 4 }}
spec:
  {{- $hosts := list (printf "%s.%s.svc" (include "kvorum.name" .) .Release.Namespace) }}
  {{- $command := list "kvorumctl" "endpoint" "health" "--cluster" }}
  {{- include "kvorum.hookSpec" (dict "root" . "command" $command "hosts" $hosts) | nindent 2 }}
