# docs/operating/helm.md explains installation, scaling and recovery.

image:
  # Required: the image that you built from Host/packaging/Dockerfile.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The number of members. Use an odd number, or 2 with an arbiter. 0 stops the cluster and keeps its members.
replicas: 3

# Whether the first pod may create an empty cluster, once. Set it to false to start from a snapshot or a backup.
bootstrap: true

# The name of the objects; the default is derived from the release. It and clusterDomain are part of the peer URLs, so neither can
# change after the installation.
fullnameOverride: ""
clusterDomain: cluster.local

# Kubernetes does not allow changes to these after the installation.
persistence:
  # Allow for the quota (2 GiB by default), history, the WAL, and a quarantined copy of the data.
  size: 10Gi
  # The default is the Kubernetes cluster's default class.
  storageClass: ""

# Each Secret has the keys tls.crt, tls.key and ca.crt. Renewed certificates are loaded without a restart.
tls:
  # Turns on TLS for clients. The certificate must name NAME.NAMESPACE.svc.cluster.local and *.NAME-peers.NAMESPACE.svc.cluster.local.
  serverSecret: ""
  # With serverSecret: whether clients need a certificate from its CA.
  requireClientCertificate: true
  # The client certificate for etcdctl in the pods. The default is the server's, which must then allow client authentication too.
  clientSecret: ""
  # Mutual TLS between members. Without it, a pod that reaches the peer port can read and write all data, even with auth.
  peerEnabled: true
  # The members' certificate. By default, the chart issues one. Yours must name *.NAME-peers.NAMESPACE.svc.cluster.local,
  # allow server and client authentication, and have a CA that signs nothing else.
  peerSecret: ""

auth:
  # Whether the members create root and the users and roles below, and enable auth, before they serve a client.
  # false does not disable auth again.
  enabled: false
  # Users, roles and grants that leave these values are removed from the cluster, unless you set this. Users and roles
  # that were only ever made by hand always stay.
  # prune: false
  # A Secret with the key "password". Pods log in with it to change the membership. If you enable auth yourself, they
  # need it too, unless their client certificate has the common name root.
  rootPasswordSecret: ""
  # For example, shop: {passwordSecret: db-shop, roles: [shop]}. The Secret has the key "password". A user without one
  # logs in with the common name of a client certificate.
  users: {}
  # For example, shop: [{access: readwrite, prefix: /shop/}, {access: read, key: /version}]
  roles: {}

compaction:
  # periodic or revision.
  mode: periodic
  # How much history to keep: a duration such as 1h, or a number of revisions. Empty keeps what fits in the quota,
  # and 0 keeps everything.
  retention: ""

# The size at which the store refuses writes. 0 is the server's default, 2 GiB.
quotaBytes: 0

# With two replicas, this lets either member continue without the other. It must not depend on their nodes.
arbiter:
  # https://HOST:PORT/PREFIX of another etcd, or s3://BUCKET/PREFIX.
  url: ""
  # For an etcd: a Secret with ca.crt, one with tls.crt and tls.key, and a user whose Secret has the key "password".
  caSecret: ""
  clientSecret: ""
  user: ""
  passwordSecret: ""
  # For a bucket: a Secret like backup.credentialsSecret. A pod has only one set of these variables.
  credentialsSecret: ""

# Makes a new installation a read-only copy of a running etcd, until you promote it.
standby:
  # The client URLs of the source's members.
  endpoints: []
  # As for the arbiter. The user needs the root role.
  caSecret: ""
  clientSecret: ""
  user: ""
  passwordSecret: ""

backup:
  # Turns on continuous backup: s3://BUCKET/PREFIX, or file:///backup together with existingClaim.
  url: ""
  # How far back you can restore, such as 72h or 30d. The default is the server's.
  retention: ""
  # A Secret with the key "key", which encrypts the backup. Keep a copy outside of Kubernetes.
  keySecret: ""
  # A Secret with environment variables, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
  credentialsSecret: ""
  # A ReadWriteMany claim, which every pod mounts at /backup.
  existingClaim: ""

# The first two need the Prometheus Operator.
monitoring:
  podMonitor: false
  alerts: false
  # A ConfigMap with the label grafana_dashboard, for Grafana's dashboard sidecar.
  dashboard: false
  # Labels for these three objects.
  labels: {}

# Allows only members to reach the peer port. It needs a network plug-in that enforces policies.
networkPolicy: true

# With networkPolicy: who else may reach the client port and the metrics port, as "from" entries of a NetworkPolicy. Empty allows all.
allowedFrom:
  clients: []
  metrics: []

# How long a stopping pod waits for the other members to be able to do without it, or for its removal when you scale down.
stopTimeoutSeconds: 120

# More server flags, each as --name=value.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# The server sizes its heap and its client budgets by the memory limit.
resources:
  requests:
    cpu: 250m
    memory: 1Gi
  limits:
    memory: 1Gi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# Whether members must run on different nodes. If false, they only prefer to. A podAntiAffinity in "affinity" replaces this rule.
requireSeparateNodes: true
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
serviceAccountAnnotations: {}
