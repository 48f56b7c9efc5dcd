image:
  repository: cloudlicenses
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Tenants are served at <tenant>.<domain>. Required.
domain: ""

# Where the data is stored, such as us-east. Customers see this name, so set it when you install. To change it
# later, run `cloudlicenses cluster rename-region` first. Empty: config.region, or else eu-central.
region: ""

# Before you lower it, take the last nodes out with `cloudlicenses cluster remove`.
replicas: 3

# The Secret that make-keys.sh prints. Empty: <release>-keys.
keysSecret: ""

# An issuer of cert-manager for the nodes' certificates, such as {name: licenses, kind: ClusterIssuer}.
# Empty: the certificates in keysSecret.
nodeIssuer: {}

# A Secret of type kubernetes.io/tls for the public API, such as one of cert-manager for *.<domain>.
# Empty: the nodes' own certificates, which clients verify with ca.crt.
tlsSecret: ""

# More settings, under the keys of `cloudlicenses server --help` with underscores: smtp_addr,
# trusted_proxies, outbound_proxy, acme_accept_terms and so on. A change restarts the nodes, one after the other.
config:
  # Pods are throttled and share their machines.
  election_timeout: 500ms

# Secrets for settings that name files. Each is mounted at /etc/cloudlicenses/secrets/<name>.
extraSecrets: []

# With the type LoadBalancer, the Service keeps clients' addresses (externalTrafficPolicy: Local), and with NodePort it
# doesn't. List a balancer or ingress that opens its own connections in config.proxy_protocol_from if it passes TLS through,
# or in config.trusted_proxies if it ends TLS. Tenants' URLs have this port, unless you set config.public_url.
service:
  type: ClusterIP
  port: 443
  annotations: {}

ports:
  http: 8443
  admin: 8081
  raft: 7000
  gossip: 7001

# The DNS domain of the Kubernetes cluster.
clusterDomain: cluster.local

storage:
  size: 10Gi
  # Empty: the default class. Every checkout waits for a write to this disk.
  className: ""

# Set claim or s3 to get the CronJobs <release>-backup and <release>-verify.
backup:
  # A PersistentVolumeClaim of yours.
  claim: ""
  # s3://BUCKET/PREFIX
  s3: ""
  # A Secret with variables for S3: AWS_REGION, AWS_ACCESS_KEY_ID and so on.
  envSecret: ""
  # A service account of yours, if its role gives access to the bucket.
  serviceAccountName: ""
  # A Secret whose key `token` has a token of the scope backup. Empty: <release>-backup.
  tokenSecret: ""
  # In UTC.
  schedule: "0 2 * * *"
  verifySchedule: "0 14 * * 0"
  # A job of either kind fails after this long, including its retries: 6 hours.
  activeDeadlineSeconds: 21600
  # How many backups to keep; 0: all.
  keep: 30

# Give these with --set, and keep them out of your values file: every mode stops all nodes.
maintenance:
  # stop, restore or recover. The last two run a Job.
  mode: ""
  # For restore: the backup's name. Empty: the latest.
  backup: ""
  # For recover: the number of the pod whose volume is left, and the cluster's ID. Without the ID, nothing changes.
  node: 0
  confirm: ""
  # More flags for the Job, such as --as-of=TIME or --across-regions.
  args: []

# For the Prometheus Operator.
podMonitor:
  enabled: false
  # What your Prometheus selects PodMonitors by.
  labels: {}

# No two nodes run on one machine, whose loss would stop the cluster. Turn it off only for a trial.
oneNodePerMachine: true

# Of each node and each job.
resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
