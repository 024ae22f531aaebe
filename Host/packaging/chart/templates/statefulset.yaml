{{- include "actor-etcd.validate" . -}}
{{- $name := include "actor-etcd.name" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
  annotations:
    # Tells a renamed cluster from another subchart's.
    actor-etcd/chart: {{ quote .Template.BasePath }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-peers
  # No member is ready without a quorum, so pods must not wait for each other to start.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "actor-etcd.selector" . | nindent 6 }}
  template:
    # Nothing here depends on the number of replicas, so scaling restarts no pod.
    metadata:
      labels:
        {{- merge (include "actor-etcd.selector" . | fromYaml) (dict "actor-etcd/cluster" $name) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        {{- $own := include "actor-etcd.authAnnotations" . | fromYaml }}
        {{- merge $own (dict "checksum/scripts" (.Files.Get "files/member.sh" | sha256sum)) .Values.podAnnotations | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ quote $name }}
      # A Service named etcd would add variables that look like flags, such as ETCD_PORT.
      enableServiceLinks: false
      # The hook's last attempt may overrun its timeout, and the server needs time to stop.
      terminationGracePeriodSeconds: {{ add .Values.stopTimeoutSeconds 45 }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (include "actor-etcd.podSelector" . | fromYaml) }}
      {{- $required := dict "requiredDuringSchedulingIgnoredDuringExecution" (list $term) }}
      {{- $preferred := dict "preferredDuringSchedulingIgnoredDuringExecution" (list (dict "weight" 100 "podAffinityTerm" $term)) }}
      {{- $affinity := .Values.affinity | default dict }}
      {{- $apart := $affinity.podAntiAffinity | default (ternary $required $preferred .Values.requireSeparateNodes) }}
      affinity:
        {{- set (deepCopy $affinity) "podAntiAffinity" $apart | toYaml | nindent 8 }}
      {{- range $key, $value := pick .Values "nodeSelector" "tolerations" "topologySpreadConstraints" "priorityClassName" }}
      {{- if $value }}
      {{- dict $key $value | toYaml | nindent 6 }}
      {{- end }}
      {{- end }}
      initContainers:
        - name: init
          command: [/etc/etcd/scripts/member.sh, init]
          {{- include "actor-etcd.container" . | nindent 10 }}
      containers:
        - name: etcd
          command: [/etc/etcd/scripts/member.sh, start]
          args:
            {{- include "actor-etcd.flags" . | trim | nindent 12 }}
          {{- include "actor-etcd.container" . | nindent 10 }}
          # The server sizes its heap and its budgets when it starts, and would exceed a lower limit.
          resizePolicy:
            - {resourceName: memory, restartPolicy: RestartContainer}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          lifecycle:
            preStop:
              exec:
                command: [/etc/etcd/scripts/member.sh, stop]
          # A member may wait for its peers, or download their data, for any length of time. A restart would not help it.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 1000000
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 15
            failureThreshold: 8
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 3
      volumes:
        - name: tmp
          emptyDir: {}
        - name: scripts
          configMap: {name: {{ $name }}-scripts, defaultMode: 365} # 0555
        {{- range $volume, $secret := include "actor-etcd.secrets" . | fromJson }}
        - name: {{ $volume }}
          secret: {secretName: {{ quote $secret }}, defaultMode: 288} # 0440
        {{- end }}
        {{- if .Values.auth.rootPasswordSecret }}
        - {{ include "actor-etcd.authVolume" . | indent 10 | trim }}
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backup
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ quote .Values.persistence.size }}
