{{/* The pod template of a StatefulSet, indented for its place there. Takes the root context, the group and its selector. */}}
{{- define "kvorum.memberPod" -}}
{{- $group := index . 1 }}
{{- $selector := last . }}
{{- $ := first . }}
{{- $isRescuing := ($.Values.rescue | default dict).pod }}
{{- $secrets := dict }}
{{- if $.Values.tls.enabled }}
{{- range list "server" "peer" "admin" }}{{ $_ := set $secrets . (include "kvorum.secret" (list $ .)) }}{{ end }}
{{- end }}
{{- if and (or $.Values.restore.from $isRescuing) $.Values.restore.identitySecret }}
{{- $_ := set $secrets "restore" $.Values.restore.identitySecret }}
{{- end }}
{{- with $group }}
    metadata:
      labels: {{ merge (dict) $selector ($.Values.podLabels | default dict) | toJson }}
      {{- with $.Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      serviceAccountName: {{ include "kvorum.serviceAccount" $ | quote }}
      {{- include "kvorum.podDefaults" $ | nindent 6 }}
      {{- if eq .component "voter" }}
      terminationGracePeriodSeconds: {{ $.Values.terminationGracePeriodSeconds | default 900 | int64 }}
      {{- end }}
      {{- range $key := list "nodeSelector" "tolerations" "affinity" }}
      {{- with get $group.values $key | default (get $.Values $key) }}
      {{ $key }}: {{ toJson . }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range .values.topologySpreadConstraints | default $.Values.topologySpreadConstraints }}
        - {{ if .labelSelector }}{{ toJson . }}{{ else }}{{ merge (dict "labelSelector" (dict "matchLabels" $selector)) . | toJson }}{{ end }}
        {{- else }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{ toJson $selector }}
        {{- end }}
      {{- if not (or .values.affinity $.Values.affinity) }}
      # A second spread constraint would not do: the scheduler ignores them all for nodes without a zone.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{ toJson $selector }}
      {{- end }}
      containers:
        - name: kvorum
          {{- include "kvorum.containerDefaults" $ | nindent 10 }}
          {{- if $isRescuing }}
          command: {{ list "sh" "-c" (include "kvorum.rescueScript" $) "rescue" | toJson }}
          {{- else }}
          command: [kvorum]
          {{- end }}
          args:
            {{- include "kvorum.args" $ | fromJsonArray | toYaml | nindent 12 }}
            {{- if eq .component "read-replica" }}
            - --read-replica
            {{- end }}
            {{- range $.Values.extraArgs }}
            - {{ toJson . }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: MEMBERS
              valueFrom:
                configMapKeyRef: {name: {{ include "kvorum.name" $ }}-members, key: members}
            # For `kubectl exec POD -- kvorumctl`.
            {{- include "kvorum.ctlEnv" (list $ (list (printf "$(POD_NAME).%s" (include "kvorum.domain" $)))) | nindent 12 }}
            {{- range $.Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with $.Values.backup.credentialsSecret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          {{- if eq .component "voter" }}
          # A rollout deletes a pod even if another is down, so the member keeps running until the quorum can spare it.
          # Each attempt resolves the names again, so the wait also ends once the Service has been deleted.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - until kvorumctl member ok-to-stop "$POD_NAME" --quorum-only --wait --timeout=30; do [ $? = 7 ] || exit 1; done
          {{- end }}
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 30
          # Liveness does not depend on a quorum, so a member that waits for others is not restarted.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
            terminationGracePeriodSeconds: 30
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 3
          resources: {{ .values.resources | default $.Values.resources | toJson }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kvorum}
            - {name: tmp, mountPath: /tmp}
            {{- range $name, $_ := $secrets }}
            - {name: {{ $name }}, mountPath: /etc/kvorum/{{ $name }}, readOnly: true}
            {{- end }}
            {{- range $.Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if not $.Values.persistence.enabled }}
        - {name: data, emptyDir: {}}
        {{- end }}
        {{- range $name, $secret := $secrets }}
        - name: {{ $name }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
        {{- end }}
        {{- range $.Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}
