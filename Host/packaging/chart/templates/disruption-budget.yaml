apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "actor-etcd.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    {{- include "actor-etcd.podSelector" . | nindent 4 }}
