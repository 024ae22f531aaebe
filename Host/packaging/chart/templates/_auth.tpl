{{/* The content of --auth-file. Each password file is named after its Secret. */}}
{{- define "actor-etcd.authFile" -}}
{{- $users := dict "root" (dict "passwordFile" (print .Values.auth.rootPasswordSecret ".password")) -}}
{{- range $name, $user := .Values.auth.users -}}
  {{- $entry := pick $user "roles" -}}
  {{- with $user.passwordSecret }}{{ $_ := set $entry "passwordFile" (print . ".password") }}{{ end -}}
  {{- $_ := set $users $name $entry -}}
{{- end -}}
{{- $file := dict "users" $users "roles" .Values.auth.roles -}}
{{- if kindIs "bool" .Values.auth.prune }}{{ $_ := set $file "prune" .Values.auth.prune }}{{ end -}}
{{- $json := toJson $file -}}
{{- range regexFindAll (include "actor-etcd.unprintable" .) $json -1 -}}
  {{- $json = replace . (printf "%+q" . | trimAll "\"" | replace "\\x" "\\u00") $json -}}
{{- end -}}
{{- $json -}}
{{- end -}}

{{/* The names of the Secrets with passwords, as a JSON array. */}}
{{- define "actor-etcd.passwordSecrets" -}}
{{- $secrets := list .Values.auth.rootPasswordSecret -}}
{{- range .Values.auth.users }}{{ $secrets = append $secrets .passwordSecret }}{{ end -}}
{{- compact $secrets | uniq | toJson -}}
{{- end -}}

{{/*
The file is in the pod's template, so a change restarts the members. A restart for a changed Secret lets Helm wait
for the new password. The Secrets' versions stand for the passwords, because a checksum would let everyone who can read
a pod test guesses.
*/}}
{{- define "actor-etcd.authAnnotations" -}}
{{- if .Values.auth.enabled -}}
{{- $versions := list -}}
{{- range include "actor-etcd.passwordSecrets" . | fromJsonArray -}}
  {{- $secret := lookup "v1" "Secret" $.Release.Namespace . -}}
  {{- $password := dig "data" "password" "" $secret | b64dec | trimPrefix "\ufeff" | trim -}}
  {{- if gt (len $password) 72 }}{{ fail (printf "the password in the Secret %s must have at most 72 bytes" .) }}{{ end -}}
  {{- $versions = append $versions (dig "metadata" "resourceVersion" "" $secret) -}}
{{- end -}}
actor-etcd/auth-file: {{ include "actor-etcd.authFile" . | toJson }}
actor-etcd/password-versions: {{ join "," $versions | quote }}
{{- end -}}
{{- end -}}

{{/*
The file comes from the pod itself. A ConfigMap would change in old pods, which lack the new users' Secrets. A kubelet
neither mounts nor updates a volume that lacks a required Secret, so only root's is required.
*/}}
{{- define "actor-etcd.authVolume" -}}
name: auth
projected:
  defaultMode: 288 # 0440
  sources:
    {{- if .Values.auth.enabled }}
    - downwardAPI:
        items: [{path: auth.json, fieldRef: {fieldPath: "metadata.annotations['actor-etcd/auth-file']"}}]
    {{- end }}
    {{- range include "actor-etcd.passwordSecrets" . | fromJsonArray }}
    - secret:
        name: {{ quote . }}
        items: [{key: password, path: {{ . }}.password}]
        optional: {{ ne . $.Values.auth.rootPasswordSecret }}
    {{- end }}
{{- end -}}

{{/* A new pod could not join before the old ones have its password, and the rollout would wait for that pod. */}}
{{- define "actor-etcd.validateRootSecret" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actor-etcd.name" .) -}}
{{- $replicas := dig "spec" "replicas" 0 $installed | int -}}
{{- if and .Values.auth.enabled $replicas (gt (int .Values.replicas) $replicas) -}}
  {{- range (first $installed.spec.template.spec.containers).env -}}
    {{- $previous := dig "valueFrom" "secretKeyRef" "name" "" . -}}
    {{- if and (eq .name "ETCDCTL_PASSWORD") $previous (ne $previous $.Values.auth.rootPasswordSecret) -}}
      {{- fail "new pods could not log in: change auth.rootPasswordSecret in one upgrade, and replicas in the next" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{- define "actor-etcd.validateAuth" -}}
{{- $auth := .Values.auth -}}
{{- include "actor-etcd.validateRootSecret" . -}}
{{- if and (not $auth.enabled) (or $auth.users $auth.roles $auth.prune) -}}
  {{- fail "auth.users, auth.roles and auth.prune have no effect without auth.enabled" -}}
{{- else if and $auth.enabled (not $auth.rootPasswordSecret) -}}
  {{- fail "auth.enabled needs auth.rootPasswordSecret" -}}
{{- else if and $auth.enabled (.Values.standby).endpoints -}}
  {{- fail "a standby has its source's users: set auth.enabled when you remove standby, after the promotion" -}}
{{- end -}}
{{- range $name, $permissions := $auth.roles -}}
  {{- $ranges := list -}}
  {{- range $permissions }}{{ $ranges = append $ranges (omit . "access") }}{{ end -}}
  {{- if ne (len $ranges) (len (uniq $ranges)) -}}
    {{- fail (printf "the role %s names a key or prefix twice: keep one, with readwrite for both" $name) -}}
  {{- end -}}
{{- end -}}
{{- $hasCertificates := and .Values.tls.serverSecret .Values.tls.requireClientCertificate -}}
{{- range $name, $user := $auth.users -}}
  {{- if not (or $user.passwordSecret $hasCertificates) -}}
    {{- fail (printf "the user %s could not log in: set its passwordSecret, or require client certificates" $name) -}}
  {{- end -}}
  {{- range without ($user.roles | default list) "root" -}}
    {{- if not (hasKey ($auth.roles | default dict) .) -}}
      {{- fail (printf "the user %s has the role %s: add that to auth.roles" $name .) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
