{{- if not .Values.tls.peerSecret }}
{{- $certificate := include "actor-etcd.keptPeerCertificate" . | fromJson }}
{{- $names := include "actor-etcd.peerNames" . }}
{{- if not $certificate }}
  {{- /* The CA's key is discarded, so it signs nothing else. Nobody would renew the certificate, so it lasts a century. */}}
  {{- $ca := genCA "actor-etcd peer CA" 36500 }}
  {{- $peer := genSignedCert "actor-etcd peer" nil (list $names) 36500 $ca }}
  {{- $certificate = dict "ca.crt" (b64enc $ca.Cert) "tls.crt" (b64enc $peer.Cert) "tls.key" (b64enc $peer.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "actor-etcd.metadata" (list . "-peers") | nindent 2 }}
  annotations:
    actor-etcd/names: {{ quote $names }}
    # Pods of an earlier revision need it until a rollout has replaced them.
    helm.sh/resource-policy: keep
type: kubernetes.io/tls
data: {{ toJson $certificate }}
{{- end }}
