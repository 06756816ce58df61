{{/*
Rejects a rollout whose first step would end the quorum. The controller starts with the last pod, whatever the state of
the others. The preStop hook guards every step, but an error is clearer than a pod
that stays Terminating. Takes the root context and the hash of the voters' new pod template.
*/}}
{{- define "kvorum.validateRollout" -}}
{{- $ := first . -}}
{{- $name := include "kvorum.name" $ -}}
{{- $set := lookup "apps/v1" "StatefulSet" $.Release.Namespace $name -}}
{{- $isRolling := ne ($.Values.updateStrategy | default "") "OnDelete" -}}
{{- $isChanged := ne (dig "metadata" "annotations" "kvorum/template" "" $set) (last .) -}}
{{- $wasPaused := eq (dig "spec" "updateStrategy" "type" "" $set) "OnDelete" -}}
{{- if and $set $isRolling (or $isChanged $wasPaused) -}}
{{- /* The hook has removed the surplus members before the rollout starts. */ -}}
{{- $count := int (min $set.spec.replicas $.Values.replicas) -}}
{{- $down := list -}}
{{- range until $count -}}
{{- $podName := printf "%s-%d" $name . -}}
{{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName -}}
{{- $isReady := false -}}
{{- range dig "status" "conditions" list $pod -}}
{{- if and (eq .type "Ready") (eq .status "True") }}{{ $isReady = not $pod.metadata.deletionTimestamp }}{{ end -}}
{{- end -}}
{{- if not $isReady }}{{ $down = append $down $podName }}{{ end -}}
{{- end -}}
{{- $first := printf "%s-%d" $name (sub $count 1) -}}
{{- if and $down (not (has $first $down)) (eq (sub $count (len $down)) (add1 (div $count 2))) -}}
{{- fail (printf "restarting %s would end the quorum while %s is not ready: wait for it or, if this upgrade repairs it, add updateStrategy=OnDelete and then delete that pod" $first (join " or " $down)) -}}
{{- end -}}
{{- end -}}
{{- end }}
