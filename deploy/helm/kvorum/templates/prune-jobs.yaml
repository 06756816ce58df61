{{- /*
Members must leave the cluster before their pods go, or they would still count toward its quorum.

The first Job compares the new list with the live ConfigMap when it runs, because a rollback and Argo CD do not render
the chart against the cluster. Unless the list shrinks, kvorumctl does not contact the members, so an upgrade that
repairs a cluster is not blocked. The second Job removes a member whose pod restarted and rejoined in between.
*/}}
{{- $name := include "kvorum.name" . }}
{{- $members := include "kvorum.members" . }}
{{- $live := dict "name" (printf "%s-members" $name) "key" "members" "optional" true }}
{{- $jobs := list (dict "suffix" "-prune" "hook" "pre-upgrade,pre-rollback" "from" (dict "valueFrom" (dict "configMapKeyRef" $live))) }}
{{- $installed := include "kvorum.installedMembers" . }}
{{- $isShrinking := false }}
{{- range splitList "," $installed | compact }}
{{- if not (has . (splitList "," $members)) }}{{ $isShrinking = true }}{{ end }}
{{- end }}
{{- if $isShrinking }}
{{- $jobs = append $jobs (dict "suffix" "-prune-again" "hook" "post-upgrade" "from" (dict "value" $installed)) }}
{{- end }}
{{- $hosts := list }}
{{- range until (int .Values.replicas) }}
{{- $hosts = append $hosts (printf "%s-%d.%s" $name . (include "kvorum.domain" $)) }}
{{- end }}
{{- range $jobs }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "kvorum.metadata" (list $ .suffix) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ .hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A pod that starts after Helm has given up must not remove members much later.
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{ include "kvorum.hookLabels" $ }}
      {{- with $.Values.hooks.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- /* Kubernetes would not expand a variable whose ConfigMap is missing, but the shell does. */}}
      {{- $command := list "sh" "-c" "exec kvorumctl member prune --from \"$FROM\" --to \"$TO\"" }}
      {{- $env := list (set .from "name" "FROM") (dict "name" "TO" "value" $members) }}
      {{- include "kvorum.hookSpec" (dict "root" $ "command" $command "hosts" $hosts "env" $env) | nindent 6 }}
{{- end }}
