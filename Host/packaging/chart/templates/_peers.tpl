{{/* With --reuse-values, a release of an older chart lacks the value. */}}
{{- define "actor-etcd.peerScheme" -}}
{{- ternary "http" "https" (eq (toString .Values.tls.peerEnabled) "false") -}}
{{- end -}}

{{- define "actor-etcd.peerSecret" -}}
{{- .Values.tls.peerSecret | default (print (include "actor-etcd.name" .) "-peers") -}}
{{- end -}}

{{- define "actor-etcd.peerNames" -}}
*.{{ include "actor-etcd.name" . }}-peers.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* The data of the chart's own Secret, as JSON. One that was copied from another cluster must not admit this one there. */}}
{{- define "actor-etcd.keptPeerCertificate" -}}
{{- $secret := lookup "v1" "Secret" .Release.Namespace (include "actor-etcd.peerSecret" .) -}}
{{- $isOwn := eq (dig "metadata" "annotations" "actor-etcd/names" "" $secret) (include "actor-etcd.peerNames" .) -}}
{{- ternary $secret.data dict $isOwn | toJson -}}
{{- end -}}

{{/* A member without a certificate cannot ask those that have moved whether it may stop. */}}
{{- define "actor-etcd.validateMoveToTls" -}}
{{- $pods := 0 -}}
{{- $lacking := "" -}}
{{- range include "actor-etcd.podNames" . | fromYamlArray -}}
  {{- with lookup "v1" "Pod" $.Release.Namespace . -}}
    {{- $pods = add1 $pods -}}
    {{- $volumes := list -}}
    {{- range .spec.volumes }}{{ $volumes = append $volumes .name }}{{ end -}}
    {{- if not (has "peer" $volumes) }}{{ $lacking = .metadata.name }}{{ end -}}
  {{- end -}}
{{- end -}}
{{- if and $lacking (gt (max $pods .Values.replicas) 1) (eq (include "actor-etcd.peerScheme" .) "https") -}}
  {{- fail (printf "members now use TLS between them, and the pod %s has no certificate yet. Repeat this command with \"--set tls.peerEnabled=false --wait\", which gives every pod one, and then with \"--set tls.peerEnabled=true --wait\"" $lacking) -}}
{{- end -}}
{{- end -}}

{{/* The first pod with another CA could not rejoin the others, and the rollout would wait for it. */}}
{{- define "actor-etcd.validatePeerSecret" -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actor-etcd.name" .) -}}
{{- $next := include "actor-etcd.peerSecret" . -}}
{{- if gt (dig "status" "replicas" 0 $installed | int) 1 -}}
  {{- range $installed.spec.template.spec.volumes -}}
    {{- if and (eq .name "peer") (ne .secret.secretName $next) -}}
      {{- $previous := .secret.secretName -}}
      {{- $was := lookup "v1" "Secret" $.Release.Namespace $previous | dig "data" "ca.crt" "" -}}
      {{- if and $was (ne $was (lookup "v1" "Secret" $.Release.Namespace $next | dig "data" "ca.crt" "")) -}}
        {{- fail (printf "the Secrets %s and %s have different CAs, so restarted members could not rejoin: keep tls.peerSecret as it was, or first give both the same ca.crt with both CAs, or set replicas to 0 first" $previous $next) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
