{{/* What the init container and the server's container have in common. */}}
{{- define "actor-etcd.container" -}}
{{- $name := include "actor-etcd.name" . -}}
{{- /* A pod that is copied to another namespace keeps its variables, and must not address the original. */ -}}
{{- $suffix := print ".$(POD_NAMESPACE).svc." .Values.clusterDomain -}}
{{- $domain := print $name "-peers" $suffix -}}
{{- $scheme := ternary "http" "https" (empty .Values.tls.serverSecret) -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- toYaml .Values.securityContext | nindent 2 }}
resources:
  {{- toYaml .Values.resources | nindent 2 }}
env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
  {{- /* .NET needs a home directory to verify certificates, and the user has no entry in /etc/passwd. */}}
  - {name: HOME, value: /tmp}
  {{- /* For files/etcdctl.sh. Helm 4 refuses two variables of one name. */}}
  {{- $hasPath := false }}
  {{- range .Values.extraEnv }}{{ $hasPath = or $hasPath (eq .name "PATH") }}{{ end }}
  {{- if not $hasPath }}
  - {name: PATH, value: "/etc/etcd/scripts:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
  {{- end }}
  - {name: STATEFULSET, value: {{ quote $name }}}
  - {name: PEER_DOMAIN, value: {{ quote $domain }}}
  - {name: PEER_SCHEME, value: {{ include "actor-etcd.peerScheme" . }}}
  - {name: CLIENT_SCHEME, value: {{ $scheme }}}
  - {name: SERVICE_URL, value: "{{ $scheme }}://{{ $name }}{{ $suffix }}:2379"}
  - {name: BOOTSTRAP, value: {{ quote .Values.bootstrap }}}
  - {name: STOP_TIMEOUT_SECONDS, value: {{ int .Values.stopTimeoutSeconds | quote }}}
  - {name: TOLERANT_REPLICAS, value: {{ ternary 3 2 (empty (include "actor-etcd.arbiter" .)) | quote }}}
  - {name: ETCDCTL_ENDPOINTS, value: "{{ $scheme }}://$(POD_NAME).{{ $domain }}:2379"}
  {{- if .Values.tls.serverSecret }}
  {{- $client := ternary "server" "client" (empty .Values.tls.clientSecret) }}
  - {name: ETCDCTL_CACERT, value: /etc/etcd/server/ca.crt}
  {{- if .Values.tls.requireClientCertificate }}
  - {name: ETCDCTL_CERT, value: /etc/etcd/{{ $client }}/tls.crt}
  - {name: ETCDCTL_KEY, value: /etc/etcd/{{ $client }}/tls.key}
  {{- end }}
  {{- end }}
  {{- with .Values.auth.rootPasswordSecret }}
  - {name: ETCDCTL_USER, value: root}
  - {name: ETCDCTL_PASSWORD, valueFrom: {secretKeyRef: {name: {{ quote . }}, key: password}}}
  - {name: ROOT_PASSWORD_FILE, value: /etc/etcd/auth/{{ . }}.password}
  {{- end }}
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with .Values.backup.credentialsSecret | default (.Values.arbiter).credentialsSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/etcd}
  - {name: tmp, mountPath: /tmp}
  - {name: scripts, mountPath: /etc/etcd/scripts, readOnly: true}
  {{- range $volume, $_ := include "actor-etcd.secrets" . | fromJson }}
  - {name: {{ $volume }}, mountPath: /etc/etcd/{{ $volume }}, readOnly: true}
  {{- end }}
  {{- if .Values.auth.rootPasswordSecret }}
  - {name: auth, mountPath: /etc/etcd/auth, readOnly: true}
  {{- end }}
  {{- if .Values.backup.existingClaim }}
  - {name: backup, mountPath: /backup}
  {{- end }}
  {{- with .Values.extraVolumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}

{{/* The Secrets to mount, as JSON: the volume's name, which is also its directory in /etc/etcd, and the Secret's. */}}
{{- define "actor-etcd.secrets" -}}
{{- $secrets := dict "peer" (include "actor-etcd.peerSecret" .) -}}
{{- $tls := .Values.tls -}}
{{- range $volume, $secret := dict "server" $tls.serverSecret "client" $tls.clientSecret "backup-key" .Values.backup.keySecret -}}
  {{- if $secret }}{{ $_ := set $secrets $volume $secret }}{{ end -}}
{{- end -}}
{{- range $other, $login := pick .Values "arbiter" "standby" -}}
  {{- range $kind := list "ca" "client" "password" -}}
    {{- with get ($login | default dict) (print $kind "Secret") -}}
      {{- $_ := set $secrets (print $other "-" $kind) . -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- toJson $secrets -}}
{{- end -}}

{{- define "actor-etcd.flags" -}}
{{- if .Values.tls.serverSecret }}
- --cert-file=/etc/etcd/server/tls.crt
- --key-file=/etc/etcd/server/tls.key
{{- if .Values.tls.requireClientCertificate }}
- --client-cert-auth
- --trusted-ca-file=/etc/etcd/server/ca.crt
{{- end }}
{{- end }}
{{- /* A member that listens without TLS needs these to call those that have moved. files/member.sh adds the rest. */}}
- --peer-cert-file=/etc/etcd/peer/tls.crt
- --peer-key-file=/etc/etcd/peer/tls.key
- --peer-trusted-ca-file=/etc/etcd/peer/ca.crt
{{- with .Values.backup }}
{{- if .url }}
- {{ include "actor-etcd.literal" (print "--backup-url=" .url) }}
{{- if toString (get . "retention") }}
- {{ include "actor-etcd.literal" (print "--backup-retention=" .retention) }}
{{- end }}
{{- if .keySecret }}
- --backup-key-file=/etc/etcd/backup-key/key
{{- end }}
{{- end }}
{{- end }}
{{- include "actor-etcd.featureFlags" . }}
{{- range .Values.extraArgs }}
- {{ include "actor-etcd.literal" . }}
{{- end }}
{{- end -}}

{{/* Flags that extraArgs may have instead, but not as well. */}}
{{- define "actor-etcd.featureFlags" -}}
{{- if .Values.auth.enabled }}
- --auth-file=/etc/etcd/auth/auth.json
{{- end }}
{{- $retention := (.Values.compaction).retention }}
{{- if or $retention (eq (toString $retention) "0") }}
- --auto-compaction-mode={{ .Values.compaction.mode | default "periodic" }}
- --auto-compaction-retention={{ ternary $retention (int64 $retention) (kindIs "string" $retention) }}
{{- end }}
{{- with int64 .Values.quotaBytes }}
- --quota-backend-bytes={{ . }}
{{- end }}
{{- with (.Values.arbiter).url }}
- {{ include "actor-etcd.literal" (print "--arbiter=" .) }}
{{- end }}
{{- with (.Values.standby).endpoints }}
- {{ include "actor-etcd.literal" (print "--standby-of=" (join "," .)) }}
{{- end }}
{{- range $other, $login := pick .Values "arbiter" "standby" }}
{{- if ($login).caSecret }}
- --{{ $other }}-cacert=/etc/etcd/{{ $other }}-ca/ca.crt
{{- end }}
{{- if ($login).clientSecret }}
- --{{ $other }}-cert=/etc/etcd/{{ $other }}-client/tls.crt
- --{{ $other }}-key=/etc/etcd/{{ $other }}-client/tls.key
{{- end }}
{{- with ($login).user }}
- {{ include "actor-etcd.literal" (printf "--%s-user=%s" $other .) }}
- --{{ $other }}-password-file=/etc/etcd/{{ $other }}-password/password
{{- end }}
{{- end }}
{{- end -}}
