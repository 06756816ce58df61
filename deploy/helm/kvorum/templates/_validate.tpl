{{/* Rejects combinations of values, which a schema could not explain. */}}
{{- define "kvorum.validate" -}}
{{- $tls := .Values.tls -}}
{{- $backup := .Values.backup -}}
{{- $restore := .Values.restore -}}
{{- $hasIssuer := or $tls.certManager.issuerRef $tls.certManager.peerIssuerRef -}}
{{- $hasSecret := or $tls.secrets.server $tls.secrets.peer $tls.secrets.admin -}}
{{- $issues := or $tls.clients $tls.extraHosts $tls.extraIPs -}}

{{- if and (not $tls.enabled) .Values.initialAuth -}}
{{- fail "initialAuth needs client certificates: set initialAuth=false, or tls.enabled=true" -}}
{{- end -}}
{{- if and (not $tls.enabled) (or (ne $tls.source "helm") $issues) -}}
{{- fail "tls.enabled is false, but other tls values are set: remove them, or set tls.enabled=true" -}}
{{- end -}}
{{- if and $hasIssuer (ne $tls.source "cert-manager") -}}
{{- fail "tls.certManager has no effect: set tls.source=cert-manager" -}}
{{- end -}}
{{- if and $hasSecret (ne $tls.source "secrets") -}}
{{- fail "tls.secrets has no effect: set tls.source=secrets" -}}
{{- end -}}
{{- if eq $tls.source "secrets" -}}
{{- if not (and $tls.secrets.server $tls.secrets.peer $tls.secrets.admin) -}}
{{- fail "tls.source=secrets needs three Secrets: set tls.secrets.server, tls.secrets.peer and tls.secrets.admin" -}}
{{- end -}}
{{- if $issues -}}
{{- fail "with tls.source=secrets, the chart issues no certificates: remove tls.clients, tls.extraHosts and tls.extraIPs" -}}
{{- end -}}
{{- end -}}

{{- /* The schema's error would print a private key. */ -}}
{{- range $backup.recipients -}}
{{- if regexMatch "(?i)AGE-(SECRET-KEY|PLUGIN)-\\S*1\\w{6}|PRIVATE KEY-" . }}{{ fail "backup.recipients holds a private key: give the public key" }}{{ end -}}
{{- if not (regexMatch "(?m)^\\s*(age1[a-z0-9]+|ssh-(ed25519|rsa) AAAA)" .) }}{{ fail "an item of backup.recipients holds no key: give an age or SSH public key" }}{{ end -}}
{{- end -}}
{{- if not $backup.to -}}
{{- range $key := list "recipients" "retention" "snapshotInterval" "uploadInterval" -}}
{{- if get $backup $key }}{{ fail (printf "backup.%s is set, but nothing is backed up: set backup.to" $key) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- if and (or $restore.at $restore.timeline) (not $restore.from) -}}
{{- fail "restore.at or restore.timeline is set, but nothing is restored: set restore.from" -}}
{{- end -}}
{{- if and $restore.from (eq $restore.from $backup.to) $backup.recipients (not $restore.identitySecret) -}}
{{- fail "the archive is encrypted: set restore.identitySecret to a Secret with the age private key under \"identity\"" -}}
{{- end -}}
{{- range $key, $location := dict "backup.to" ($backup.to | default "") "restore.from" ($restore.from | default "") -}}
{{- if regexMatch "^s3://[^/?]*@" $location -}}
{{- fail (printf "%s contains credentials: put them in backup.credentialsSecret" $key) -}}
{{- end -}}
{{- $path := trimPrefix "file://" $location -}}
{{- $isMounted := not (hasPrefix "/" $path) -}}
{{- range $.Values.extraVolumeMounts -}}
{{- if hasPrefix (printf "%s/" (trimSuffix "/" .mountPath)) (printf "%s/" $path) }}{{ $isMounted = true }}{{ end -}}
{{- end -}}
{{- if not $isMounted -}}
{{- fail (printf "%s is on no volume: mount one that all members share with extraVolumes and extraVolumeMounts" $key) -}}
{{- end -}}
{{- end -}}

{{- if and .Values.prometheus.rule.enabled (not .Values.prometheus.serviceMonitor.enabled) -}}
{{- fail "the alerts need the job of the ServiceMonitor: set prometheus.serviceMonitor.enabled=true" -}}
{{- end -}}
{{- if and .Values.serviceAccount.annotations (not .Values.serviceAccount.create) -}}
{{- fail "serviceAccount.annotations has no effect: annotate your own ServiceAccount, or set serviceAccount.create=true" -}}
{{- end -}}
{{- include "kvorum.validateFlags" . -}}
{{- include "kvorum.validateRescue" . -}}
{{- include "kvorum.validateUpgrade" . -}}
{{- end }}

{{- define "kvorum.validateFlags" -}}
{{- $own := list "config-file" "join" "join-file" "read-replica" "force-new-cluster" "initial-advertise-peer-urls" "listen-peer-urls" -}}
{{- range include "kvorum.args" . | fromJsonArray -}}
{{- $own = append $own (splitList "=" . | first | trimPrefix "--") -}}
{{- end -}}
{{- range .Values.extraArgs -}}
{{- $flag := splitList "=" . | first -}}
{{- if has (trimPrefix "--" $flag) $own -}}
{{- fail (printf "%s conflicts with the flags that the chart sets: remove it from extraArgs" $flag) -}}
{{- end -}}
{{- end -}}
{{- range .Values.extraEnv -}}
{{- if and (hasPrefix "ETCD_" .name) (has (trimPrefix "ETCD_" .name | lower | replace "_" "-") $own) -}}
{{- fail (printf "%s conflicts with the flags that the chart sets: remove it from extraEnv" .name) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{/* Kubernetes would reject a changed volume template only after the hook has removed members. */}}
{{- define "kvorum.validateUpgrade" -}}
{{- $installed := include "kvorum.installedMembers" . -}}
{{- if and $installed (ne (contains "=https:" $installed) .Values.tls.enabled) -}}
{{- fail "tls.enabled cannot change, because the members' URLs would: install a new release, and restore a backup into it" -}}
{{- end -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "kvorum.name" .) -}}
{{- if ne (dig "metadata" "annotations" "kvorum/persistence" "" .) (include "kvorum.persistence" $) -}}
{{- fail (printf "persistence cannot change in a StatefulSet: keep the old values, or first run: kubectl delete statefulset -n %s -l app.kubernetes.io/name=kvorum,app.kubernetes.io/instance=%s --cascade=orphan" $.Release.Namespace $.Release.Name) -}}
{{- end -}}
{{- end -}}
{{- end }}

{{- define "kvorum.persistence" -}}
{{- with .Values.persistence }}{{ if .enabled }}{{ .size }}/{{ .storageClass }}{{ else }}none{{ end }}{{ end -}}
{{- end }}
