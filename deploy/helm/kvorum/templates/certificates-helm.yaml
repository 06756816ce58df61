{{- if and .Values.tls.enabled (eq .Values.tls.source "helm") }}
{{- $name := include "kvorum.name" . }}
{{- $cas := dict }}
{{- range list "client-ca" "peer-ca" }}
{{- $ca := dict }}
{{- with (lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $name .)).data }}
{{- $ca = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
{{- $ca = genCA (printf "%s %s" $name .) 7300 }}
{{- end }}
{{- $_ := set $cas . $ca }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%s" .)) | nindent 2 }}
  annotations:
    # Kept like the volumes, so that clients' certificates are still valid after a reinstallation.
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}
{{- end }}

{{- $days := int .Values.tls.validityDays }}
{{- range include "kvorum.certificates" . | fromJsonArray }}
{{- $ca := get $cas .ca }}
{{- /* Templates cannot parse a certificate, so annotations record how and when it was issued. */}}
{{- $request := list . $days $ca.Cert | toJson | sha256sum }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $name .id) }}
{{- $renewAfter := dig "metadata" "annotations" "kvorum/renew-after" "" $old }}
{{- $data := $old.data }}
{{- $format := "2006-01-02T15:04:05Z" }}
{{- if or (ne $request (dig "metadata" "annotations" "kvorum/request" "" $old)) (lt $renewAfter (dateInZone $format now "UTC")) }}
{{- $new := genSignedCert .commonName (.ips | default list) (.hosts | default list) $days $ca }}
{{- $data = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) "ca.crt" (b64enc $ca.Cert) }}
{{- $renewAfter = dateInZone $format (dateModify (printf "%dh" (mul $days 12)) now) "UTC" }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%s" .id)) | nindent 2 }}
  annotations:
    kvorum/request: {{ quote $request }}
    kvorum/renew-after: {{ quote $renewAfter }}
type: kubernetes.io/tls
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
