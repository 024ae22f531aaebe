apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "actor-etcd.metadata" (list . "-scripts") | nindent 2 }}
data:
  member.sh: |
    {{- .Files.Get "files/member.sh" | nindent 4 }}
  etcdctl: |
    {{- .Files.Get "files/etcdctl.sh" | nindent 4 }}
