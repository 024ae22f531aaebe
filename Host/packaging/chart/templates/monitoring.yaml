{{- $labels := .Values.monitoring.labels -}}
{{- if .Values.monitoring.podMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
    {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    {{- include "actor-etcd.podSelector" . | nindent 4 }}
  podMetricsEndpoints:
    - port: metrics
{{- end }}
{{- if .Values.monitoring.alerts }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
    {{- with $labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- /* The operator names a PodMonitor's job NAMESPACE/NAME. Each release alerts on its own members only. */}}
  {{- $job := printf "job=\"%s/%s\"" .Release.Namespace (include "actor-etcd.name" .) }}
  {{- .Files.Get "files/alerts.yaml" | replace "job=~\".*etcd.*\"" $job | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "actor-etcd.metadata" (list . "-dashboard") | nindent 2 }}
    {{- merge (deepCopy $labels) (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
data:
  actor-etcd.json: |
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
