apiVersion: v1
kind: Service
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
spec:
  selector:
    {{- include "actor-etcd.serviceSelector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "actor-etcd.metadata" (list . "-peers") | nindent 2 }}
spec:
  clusterIP: None
  # Members must find each other before they can become ready.
  publishNotReadyAddresses: true
  # Only pods with this subdomain get a name here, so members never resolve those of another subchart.
  selector:
    {{- include "actor-etcd.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
{{- if .Values.networkPolicy }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    {{- include "actor-etcd.podSelector" . | nindent 4 }}
  policyTypes: [Ingress]
  ingress:
    {{- range $kind, $port := dict "clients" 2379 "metrics" 2381 }}
    - ports: [{port: {{ $port }}}]
      {{- with get ($.Values.allowedFrom | default dict) $kind }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    - ports: [{port: 2379}, {port: 2380}, {port: 2381}]
      from:
        - podSelector:
            {{- include "actor-etcd.podSelector" . | nindent 12 }}
{{- end }}
