{{/* The certificates to issue, as JSON. `ca` names the issuing CA, and `id` is the suffix of the Secret's name. */}}
{{- define "kvorum.certificates" -}}
{{- $name := include "kvorum.name" . -}}
{{- $namespace := .Release.Namespace -}}
{{- $hosts := list "localhost" -}}
{{- range list $name (printf "%s-replica" $name) (printf "%s-members" $name) (printf "*.%s-members" $name) -}}
{{- $long := printf "%s.%s.svc" . $namespace -}}
{{- $hosts = concat $hosts (list . (printf "%s.%s" . $namespace) $long (printf "%s.%s" $long $.Values.clusterDomain)) -}}
{{- end -}}
{{- $certificates := list
  (dict "id" "server" "ca" "client-ca" "commonName" "kvorum server" "usages" (list "server auth")
    "hosts" (concat $hosts (.Values.tls.extraHosts | default list))
    "ips" (concat (list "127.0.0.1" "::1") (.Values.tls.extraIPs | default list)))
  (dict "id" "peer" "ca" "peer-ca" "commonName" "kvorum peer" "usages" (list "server auth" "client auth")
    "hosts" (list (printf "*.%s" (include "kvorum.domain" .))))
  (dict "id" "admin" "ca" "client-ca" "commonName" "root" "usages" (list "client auth")) -}}
{{- range .Values.tls.clients -}}
{{- $certificates = append $certificates (dict "id" (printf "user-%s" .) "ca" "client-ca" "commonName" . "usages" (list "client auth")) -}}
{{- end -}}
{{- toJson $certificates -}}
{{- end }}
