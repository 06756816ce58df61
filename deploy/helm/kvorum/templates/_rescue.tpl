{{/*
The shell script that starts a member while rescue.pod is set. It deletes nothing. A marker on each volume limits a
rescue to one run, because a restart or a rollback would otherwise repeat it and lose the writes that the survivor lacks.
*/}}
{{- define "kvorum.rescueScript" -}}
{{- $rescue := .Values.rescue -}}
{{- $id := include "kvorum.scalar" $rescue.id -}}
set -eu
trap 'exit 143' TERM
data=/var/lib/kvorum/data
marker=/var/lib/kvorum/rescue-{{ $rescue.pod }}-{{ $id }}
is_serving() {
  ETCDCTL_ENDPOINTS={{ include "kvorum.scheme" . }}://{{ include "kvorum.name" . }}.{{ .Release.Namespace }}.svc:2379 kvorumctl get rescue >/dev/null 2>&1
}
if [ "$POD_NAME" = {{ $rescue.pod }} ]; then
  [ -e $marker ] || is_serving || kvorumctl cluster rescue $data --yes
    {{- if .Values.restore.identitySecret | and (not $rescue.skipArchive) }} --identity=/etc/kvorum/restore/identity{{ end }}
    {{- if $rescue.skipArchive }} --skip-archive{{ end }}
else
  # The rescue refuses to run while another member with data responds. Such a member then learns of it, and is fenced.
  if [ ! -e $marker -a -e $data/member/wal -o -e $data/member/LEFT-BEHIND ]; then
    until is_serving; do echo "waiting for {{ $rescue.pod }} to be rescued"; sleep 2; done
  fi
  if [ -e $data/member/LEFT-BEHIND ]; then
    kept=`mktemp -d $data/kept-XXXXXX`
    mv $data/member "$kept"
    echo "the rescue has excluded this member, whose data is now in $kept"
  fi
fi
touch $marker
sync $marker /var/lib/kvorum
exec kvorum "$@"
{{- end }}

{{- define "kvorum.validateRescue" -}}
{{- $rescue := .Values.rescue | default dict -}}
{{- if $rescue.pod -}}
{{- $voters := list -}}
{{- range until (int .Values.replicas) }}{{ $voters = append $voters (printf "%s-%d" (include "kvorum.name" $) .) }}{{ end -}}
{{- if not (has $rescue.pod $voters) -}}
{{- fail (printf "rescue.pod is not a voter of this release: set it to one of %s" (join ", " $voters)) -}}
{{- end -}}
{{- if not $rescue.id -}}
{{- fail "rescue.pod needs rescue.id: set it to a word or number that no earlier rescue has used" -}}
{{- end -}}
{{- if not .Values.persistence.enabled -}}
{{- fail "without persistence, a rescue would delete the survivor's data with its pod: remove rescue.pod, and restore a backup" -}}
{{- end -}}
{{- end -}}
{{- end }}
