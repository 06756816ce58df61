{{- if eq .Values.tls.source "cert-manager" }}
{{- $name := include "kvorum.name" . }}
{{- $own := .Values.tls.certManager }}
{{- $issuers := dict "client-ca" $own.issuerRef "peer-ca" ($own.peerIssuerRef | default $own.issuerRef) }}
{{- if not $own.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "kvorum.metadata" (list . "-self-signed") | nindent 2 }}
spec:
  selfSigned: {}
{{- end }}
{{- range $id := list "client-ca" "peer-ca" }}
{{- if not (get $issuers $id) }}
{{- $_ := set $issuers $id (dict "name" (printf "%s-%s" $name $id)) }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%s" $id)) | nindent 2 }}
spec:
  isCA: true
  commonName: {{ $name }} {{ $id }}
  secretName: {{ $name }}-{{ $id }}
  duration: 175200h
  # cert-manager does not reissue certificates when their CA's key changes.
  privateKey: {rotationPolicy: Never}
  issuerRef: {name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%s" $id)) | nindent 2 }}
spec:
  ca: {secretName: {{ $name }}-{{ $id }}}
{{- end }}
{{- end }}
{{- range include "kvorum.certificates" . | fromJsonArray }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  {{- include "kvorum.metadata" (list $ (printf "-%s" .id)) | nindent 2 }}
spec:
  commonName: {{ quote .commonName }}
  secretName: {{ $name }}-{{ .id }}
  duration: {{ mul $.Values.tls.validityDays 24 }}h
  usages: {{ concat (list "digital signature" "key encipherment") .usages | toJson }}
  {{- with .hosts }}
  dnsNames: {{ toJson . }}
  {{- end }}
  {{- with .ips }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  privateKey: {rotationPolicy: Always}
  issuerRef: {{ get $issuers .ca | toJson }}
{{- end }}
{{- end }}
