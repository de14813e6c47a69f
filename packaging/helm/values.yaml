# docs/operate/kubernetes.md explains these values. Every object is named after the release.

# Required: an image with your program. Backups also need `daybook` in it, and `rclone` for object storage.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []
# Required: the program's name on the image's PATH, or its path.
program: ""
# Further settings of the program, without dashes, such as {log_level: debug}. Keep secrets in files or in `env`.
# The API needs tokens (oidc_issuer and oidc_audience), or behind_proxy with networkPolicy.clientsFrom.
settings: {}
env: []

# Creates the empty log or journal of a new service, instead of serving. Turn it off once the pod is ready.
init: false

# A Secret whose key `secret` lets pods and backups recognise each other. Empty: the chart generates
# RELEASE-peer-secret, and keeps it across upgrades. Releases that call each other need the same one. Name your own if
# you only render the chart, as Argo CD does, because each rendering would then generate another.
peerSecret: ""

# More than one needs cluster.journal or independentReplicas.
replicas: 1
# For query services and gateways, whose replicas share no journal.
independentReplicas: false

cluster:
  # The journal topic. Empty: the service is not clustered.
  journal: ""
  # A Secret with tls.crt, tls.key and ca.crt. The certificate is for *.RELEASE-pods.NAMESPACE.svc.DOMAIN, as a server
  # and as a client.
  tlsSecret: ""
  # The pod's field that holds its zone, for --cluster_zone. Kubernetes 1.35 and later set this label. Empty: no zones.
  zoneField: metadata.labels['topology.kubernetes.io/zone']

kafka:
  brokers: ""
  secret: ""
  # Maps NAME to the key of that Secret which --kafka_NAME_file reads, such as {ca: ca.crt, sasl_password: password}.
  files: {}

# TLS for REST and gRPC.
tls:
  # A Secret with tls.crt and tls.key.
  secret: ""
  # Callers need a certificate from the Secret's ca.crt.
  verifyClients: false
  # TLS for the admin port: a Secret with tls.crt, tls.key and ca.crt, for *.RELEASE-pods.NAMESPACE.svc.DOMAIN.
  adminSecret: ""

# Use "[::]" for IPv6.
bindHost: 0.0.0.0
clusterDomain: cluster.local
# Set http and grpc to 0 for a gateway, or a program that has no such settings.
ports:
  http: 8080
  grpc: 9090
  admin: 9091
  cluster: 9095

service:
  type: ClusterIP
  annotations: {}

# The admin and cluster ports admit only the release's own pods. The lists hold NetworkPolicy peers.
networkPolicy:
  enabled: true
  # Who may call REST and gRPC. Empty: everyone.
  clientsFrom: []
  # Who else may reach the admin port, such as Prometheus.
  adminFrom: []
  # Further ingress rules, such as one for --writes_address.
  extraRules: []

storage:
  size: 10Gi
  # Empty: the default class.
  className: ""

# How long a pod keeps serving after SIGTERM, while load balancers remove it. It then has 60 seconds to stop.
shutdownDelaySeconds: 10
# How long a pod must be ready before a rolling update continues.
minReadySeconds: 10

backup:
  # An existing PersistentVolumeClaim for scheduled backups. Without it and without a repository, no backups are made.
  claim: ""
  # How many backups the claim keeps.
  keep: 24

  # Object storage, as rclone:REMOTE:PATH. It gets the scheduled backups, or the continuous one.
  repository: ""
  # A Secret whose key `rclone.conf` defines that remote.
  rcloneSecret: ""
  # Further variables for `daybook` and rclone, such as RCLONE_CONFIG_PASS or https_proxy.
  env: []
  # How far back the repository can restore. Empty: nothing is removed.
  keepFor: 7d
  # Creates the repository. Turn it off after the first backup: a wrong encryption password looks like a new bucket.
  init: false
  # After a restore: the timeline that the refused backup names. Quote it.
  acceptTimeline: ""
  # After a move to another volume or namespace, or after a conflict: the name that the refused backup prints.
  supersede: ""
  # A sidecar uploads commits to the repository every few seconds. It needs a single instance, and Kubernetes 1.29.
  continuous: false

  schedule: "0 * * * *"
  # The number of the pod that is backed up.
  instance: 0
  timeoutSeconds: 3000
  # BackupOverdue fires after this long without a successful backup.
  overdueSeconds: 10800
  # Of the job, and of the sidecar.
  resources:
    requests: {cpu: 100m, memory: 256Mi}

# Stops the service and its backups. The pod then only waits, so that you can run `daybook restore` in it.
restoring: false

# These need the Prometheus Operator.
monitoring:
  podMonitor: false
  prometheusRule: false
  # The labels by which your Prometheus selects both objects.
  labels: {}

resources:
  requests: {cpu: 500m, memory: 1Gi}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  # Otherwise each start and each backup would change the mode of every file.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

serviceAccountName: ""
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
# If the pods cannot be spread evenly over zones: ScheduleAnyway or DoNotSchedule.
zoneSpread: ScheduleAnyway
extraContainers: []
extraVolumes: []
extraVolumeMounts: []
