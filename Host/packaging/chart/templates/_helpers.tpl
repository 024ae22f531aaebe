{{/* At most 52 characters: Kubernetes appends a hash to a StatefulSet's name and stores the result in a label. */}}
{{- define "actor-etcd.name" -}}
{{- $derived := ternary .Release.Name (printf "%s-etcd" .Release.Name) (contains "etcd" .Release.Name) -}}
{{- .Values.fullnameOverride | default $derived | replace "." "-" | trunc 52 | trimSuffix "-" -}}
{{- end -}}

{{- define "actor-etcd.selector" -}}
app.kubernetes.io/name: actor-etcd
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* Not empty if the release may have other clusters, whose pods match actor-etcd.selector too. */}}
{{- define "actor-etcd.isSubchart" -}}
{{- if contains "/charts/" .Template.BasePath }}true{{ end -}}
{{- end -}}

{{- define "actor-etcd.podNames" -}}
{{- range until 9 }}
- {{ include "actor-etcd.name" $ }}-{{ . }}
{{- end }}
{{- end -}}

{{/* Selects this cluster's pods. */}}
{{- define "actor-etcd.podSelector" -}}
matchLabels:
  {{- include "actor-etcd.selector" . | nindent 2 }}
{{- if include "actor-etcd.isSubchart" . }}
matchExpressions:
  - key: statefulset.kubernetes.io/pod-name
    operator: In
    values: {{ include "actor-etcd.podNames" . | fromYamlArray | toJson }}
{{- end }}
{{- end -}}

{{/* A Service cannot select by expression, so a label tells the clusters of one release apart. */}}
{{- define "actor-etcd.serviceSelector" -}}
{{ include "actor-etcd.selector" . }}
{{- if include "actor-etcd.isSubchart" . }}
actor-etcd/cluster: {{ include "actor-etcd.name" . | quote }}
{{- end }}
{{- end -}}

{{- define "actor-etcd.labels" -}}
{{ include "actor-etcd.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
{{- end -}}

{{/* The metadata of an object. Takes a list of the root context and the suffix of its name. */}}
{{- define "actor-etcd.metadata" -}}
{{- $root := first . -}}
name: {{ print (include "actor-etcd.name" $root) (last .) | quote }}
namespace: {{ $root.Release.Namespace | quote }}
labels:
  {{- include "actor-etcd.labels" $root | nindent 2 }}
{{- end -}}

{{- define "actor-etcd.serviceUrl" -}}
{{ if .Values.tls.serverSecret }}https{{ else }}http{{ end }}://{{ include "actor-etcd.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:2379
{{- end -}}

{{/* A value in a container's arguments or variables, where Kubernetes would expand $(NAME). */}}
{{- define "actor-etcd.literal" -}}
{{ . | toString | replace "$" "$$" | toJson }}
{{- end -}}

{{/*
Matches the characters that toJson leaves alone, and that YAML refuses or takes for a line break. toYaml and fromYaml do
not fail on them, but drop their whole input.
*/}}
{{- define "actor-etcd.unprintable" -}}
[\x{7f}-\x{9f}\x{feff}\x{fffe}\x{ffff}]
{{- end -}}

{{/* Anywhere else, a backup would be unwritable, or vanish with its pod or with the data. */}}
{{- define "actor-etcd.validateBackupDirectory" -}}
{{- $mounts := ternary (list "/backup") list (not (empty .Values.backup.existingClaim)) -}}
{{- range $mount := .Values.extraVolumeMounts -}}
  {{- range $.Values.extraVolumes -}}
    {{- $shared := pick . "persistentVolumeClaim" "nfs" "csi" "azureFile" | values | first -}}
    {{- if and (eq .name $mount.name) $shared (not $shared.readOnly) (not $mount.readOnly) -}}
      {{- $mounts = append $mounts $mount.mountPath -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- $directory := print (trimPrefix "file://" .Values.backup.url | clean) "/" -}}
{{- $isMounted := false -}}
{{- range $mounts -}}
  {{- $isMounted = or $isMounted (hasPrefix (print (clean .) "/") $directory) -}}
{{- end -}}
{{- if not $isMounted -}}
  {{- fail "a file: URL in backup.url must be on a writable volume that all pods share: set backup.existingClaim and use file:///backup" -}}
{{- end -}}
{{- end -}}

{{/* The arbiter of a container, if any. It need not come from arbiter.url, which older charts did not have. */}}
{{- define "actor-etcd.arbiterOf" -}}
{{- range .args }}{{ if hasPrefix "--arbiter=" . }}{{ trimPrefix "--arbiter=" . }}{{ end }}{{ end -}}
{{- range .env }}{{ if eq .name "ETCD_ARBITER" }}{{ or .value .valueFrom "" }}{{ end }}{{ end -}}
{{- end -}}

{{- define "actor-etcd.arbiter" -}}
{{- $flags := include "actor-etcd.flags" . | fromYamlArray -}}
{{- include "actor-etcd.arbiterOf" (dict "args" $flags "env" .Values.extraEnv) -}}
{{- end -}}

{{- define "actor-etcd.validateOtherStores" -}}
{{- range $other, $place := dict "arbiter" "url" "standby" "endpoints" -}}
  {{- $login := get $.Values $other | default dict -}}
  {{- if and (not (get $login $place)) (values $login | compact) -}}
    {{- fail (printf "the values of %s have no effect without %s.%s" $other $other $place) -}}
  {{- else if ne (empty $login.user) (empty $login.passwordSecret) -}}
    {{- fail (printf "set both %s.user and %s.passwordSecret, or neither" $other $other) -}}
  {{- end -}}
{{- end -}}
{{- $arbiter := .Values.arbiter | default dict -}}
{{- if and $arbiter.url (.Values.standby).endpoints -}}
  {{- fail "a standby cannot have an arbiter: set arbiter when you remove standby, after the promotion" -}}
{{- else if list $arbiter.credentialsSecret .Values.backup.credentialsSecret | compact | uniq | rest -}}
  {{- fail "arbiter.credentialsSecret and backup.credentialsSecret set the same variables: use one Secret" -}}
{{- end -}}
{{- /* During a rollout, each member could claim a record at its own arbiter, and both would accept writes. */ -}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actor-etcd.name" .) -}}
{{- $container := dig "spec" "template" "spec" "containers" (list dict) $installed | first -}}
{{- $previous := include "actor-etcd.arbiterOf" $container -}}
{{- $hasPods := dig "status" "replicas" 0 $installed | int -}}
{{- $hasThreeVoters := ge (min (dig "status" "readyReplicas" 0 $installed) .Values.replicas) 3 -}}
{{- if and $previous (ne $previous (include "actor-etcd.arbiter" .)) $hasPods (not $hasThreeVoters) -}}
  {{- fail "a running pair cannot change arbiter.url: set replicas to 0 first, and wait until the pods are gone" -}}
{{- end -}}
{{- end -}}

{{/* Rules that the values schema cannot explain. */}}
{{- define "actor-etcd.validate" -}}
{{- $owned := "name|data-dir|wal-dir|config-file|force-new-cluster|proxy|strict-reconfig-check|auto-promote-learners|advertise-client-urls|initial-advertise-peer-urls|initial-cluster.*|listen-.*|discovery.*|backup-url|backup-retention" -}}
{{- range include "actor-etcd.featureFlags" . | fromYamlArray -}}
  {{- $owned = print $owned "|" (splitList "=" . | first | trimPrefix "--") -}}
{{- end -}}
{{- range $key, $value := omit .Values "auth" "global" -}}
  {{- with regexFind (include "actor-etcd.unprintable" $) (toJson $value) -}}
    {{- fail (printf "%s has the control character %+q: remove it" $key .) -}}
  {{- end -}}
{{- end -}}
{{- include "actor-etcd.validateAuth" . -}}
{{- include "actor-etcd.validatePeerSecret" . -}}
{{- include "actor-etcd.validateMoveToTls" . -}}
{{- include "actor-etcd.validateOtherStores" . -}}
{{- $flags := list -}}
{{- range .Values.extraArgs -}}
  {{- $flags = append $flags (splitList "=" . | first | trimPrefix "--") -}}
{{- end -}}
{{- range .Values.extraEnv -}}
  {{- if hasPrefix "ETCD_" .name -}}
    {{- $flags = append $flags (trimPrefix "ETCD_" .name | lower | replace "_" "-") -}}
  {{- end -}}
{{- end -}}
{{- range $flags -}}
  {{- if regexMatch (printf "^(%s)$" $owned) . -}}
    {{- fail (printf "the chart controls --%s: remove it from extraArgs and extraEnv" .) -}}
  {{- end -}}
{{- end -}}
{{- range .Values.extraVolumeMounts -}}
  {{- if hasPrefix "/var/lib/etcd/" (print (clean .mountPath) "/") -}}
    {{- fail (printf "%s is on the data volume, and a mount would hide or displace the data: choose another mountPath" .mountPath) -}}
  {{- end -}}
{{- end -}}
{{- if not .Values.image.repository -}}
  {{- fail "set image.repository to the image that you built from Host/packaging/Dockerfile" -}}
{{- else if contains ":" (base .Values.image.repository) -}}
  {{- fail "image.repository must not include a tag: put it in image.tag" -}}
{{- end -}}
{{- $name := include "actor-etcd.name" . -}}
{{- if not (regexMatch "^[a-z]" $name) -}}
  {{- fail "the name of a Service must begin with a letter: choose another release name, or set fullnameOverride" -}}
{{- end -}}
{{- if and .Release.IsUpgrade (not (lookup "apps/v1" "StatefulSet" .Release.Namespace $name)) -}}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items -}}
    {{- $labels := .metadata.labels | default dict -}}
    {{- $isOfRelease := and (eq (get $labels "app.kubernetes.io/name") "actor-etcd") (eq (get $labels "app.kubernetes.io/instance") $.Release.Name) -}}
    {{- $isOfThisChart := eq (dig "metadata" "annotations" "actor-etcd/chart" $.Template.BasePath .) $.Template.BasePath -}}
    {{- if and $isOfRelease $isOfThisChart -}}
      {{- fail (printf "renaming %s to %s would replace the cluster with an empty one: undo the change of fullnameOverride" .metadata.name $name) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- if hasPrefix "file:" (.Values.backup.url | default "") -}}
  {{- include "actor-etcd.validateBackupDirectory" . -}}
{{- else if and (not .Values.backup.url) (or .Values.backup.retention .Values.backup.keySecret .Values.backup.credentialsSecret .Values.backup.existingClaim) -}}
  {{- fail "the backup is off without backup.url: set it, or remove the other backup values" -}}
{{- end -}}
{{- if and .Values.tls.clientSecret (not .Values.tls.serverSecret) -}}
  {{- fail "tls.clientSecret needs tls.serverSecret" -}}
{{- end -}}
{{- if and (not .Values.networkPolicy) (.Values.allowedFrom | default dict | values | compact) -}}
  {{- fail "allowedFrom has no effect without networkPolicy" -}}
{{- end -}}
{{- if and .Values.monitoring.alerts (not .Values.monitoring.podMonitor) -}}
  {{- fail "monitoring.alerts needs monitoring.podMonitor, because the rules select its job" -}}
{{- end -}}
{{- end -}}
