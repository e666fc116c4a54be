# The image built from deployment/container with your vendor's installer. If your registry requires authentication,
# set pullSecret to the name of a kubernetes.io/dockerconfigjson Secret. A parent chart's global.imageRegistry and
# global.imagePullSecrets apply too.
image: { repository: hypersync, tag: "0.6.0", digest: "", pullPolicy: IfNotPresent, pullSecret: "" }

# The name of the StatefulSet, with which all other names start. The default is the release's name. The members are
# named after it, so it cannot change later.
fullnameOverride: ""

# The number of members. The rollout scales the cluster and the StatefulSet to it. CORE needs four for a total order,
# and three are enough for raft in the other tiers. Zero stops the cluster, and keeps its members and volumes.
replicas: 4

# The tier to install on each node. Another tier keeps the release, and a new revision number upgrades to the newest one.
tier: CORE
revision: 1

# release is the number or the quoted name of the release that every pod installs. Without it, each revision installs
# the release that the channel has at that time. An empty channel means stable. With both, the pods install the release,
# and their installations follow the channel instead of being pinned.
release: ""
channel: ""

# Set to true to allow a change that removes plugins, such as a smaller tier. The running mechanism is never removed.
allowLoss: false

# The license, as in --set-file license=license.jwt, or the name of a Secret with license.jwt. CORE needs neither.
# A new license restarts no pod, and the vendor's renewals arrive by themselves.
license: ""
licenseSecret: ""

# Where the pods get their packages, if not straight from the vendor.
install:
  # The URL of a mirror, and a Secret whose key token holds your account there.
  registry: ""
  tokenSecret: ""
  # If the proxy needs a password, set HTTPS_PROXY from a Secret in extraEnv instead.
  proxy: ""
  noProxy: ""
  # Further CA certificates as PEM, for the registry, the proxy and the bucket of the backups.
  ca: ""
  # The path of an offline bundle, in the image or in one of extraVolumeMounts.
  offline: ""

# The cluster's mechanism. The rollout migrates a cluster that runs another one. If this is empty, an existing cluster
# keeps its mechanism, and a new one gets the strongest guarantee that the tier offers for these replicas. A mechanism
# without linearizable reads, such as vector-clock, must be named here.
mechanism: ""
# If a migration would lose a guarantee or data, repeat the name of the new mechanism here to accept that.
allowWeaker: ""
# Further settings under consensus in node.yaml, such as { log_level: debug, state: { quota: 4GiB } }.
config: {}
# The access policy, as in --set-file policy=policy.yaml. It must have the key unlisted.
policy: ""
# Other files to put beside node.yaml, by name. They are stored in a ConfigMap, so mount secret ones in extraVolumes.
files: {}
# The etcd v3 API, on port 2379.
etcd: { enabled: false }

# Each client gets a certificate and a token in the Secret <name>-client-<client>. The roles are read, write and admin,
# and none revokes the client. In place of the role, { role, namespaces, labels, annotations } also copies the Secret to
# those namespaces, and adds that metadata.
clients: { admin: admin }
# The generated certificates. dnsNames are further DNS names or IP addresses of the nodes, such as a load balancer's.
certificates: { lifetime: 365d, dnsNames: [] }
# The default is cluster.local.
clusterDomain: ""

# A Secret with your own identities: api.tokens and each pod's files under the keys <pod>.<file>. It takes the place of
# config, clients and certificates. Under the default name it is optional, and under any other required.
identitiesSecret: hypersync-identities

# Set issuer.name to have cert-manager issue and renew each pod's certificate.
certManager:
  issuer: { name: "", kind: Issuer, group: cert-manager.io }
  # Adds the HyperSync URI to each certificate. Set to false if the issuer allows only DNS names.
  uri: true
  duration: 2160h
  clusterDomain: cluster.local

rollout:
  # If false, the chart runs no rollout pod and needs no Role. You then provide identitiesSecret and change the members
  # yourself, and only deploy.sh and rollback.sh replace pods. Nothing then records that the cluster was founded.
  job: true
  # If false, no ready pod is evicted while the quorum depends on every member, as with one or two. Nor is one
  # replaced in a cluster whose feature version the nodes must raise before they serve.
  allowDowntime: false
  # How long a replaced pod must be ready before the next one is replaced.
  minReadySeconds: 5
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { cpu: 500m, memory: 192Mi }

backups:
  # s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX or a folder in extraVolumeMounts. Without it, no backups are taken.
  # A new cluster starts from the newest backup there, and starts empty only if there is none.
  to: ""
  every: 1d
  # A time of day in UTC, such as "02:30", from which the intervals count.
  at: ""
  keep: 7
  # Personal data needs a backup of its data keys. These are paths in extraVolumeMounts: the file with its passphrase,
  # and a folder for it, which is needed only if `to` is a bucket.
  passphraseFile: ""
  keysTo: ""
  # A bucket needs an https:// endpoint. The Secret has AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or
  # AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_KEY. Without a Secret, the pods use the identity of their service account.
  endpoint: ""
  region: ""
  credentialsSecret: ""
  # A backup for a bucket is first written to the pod's ephemeral storage, and fails if it exceeds a limit that is set
  # here. To write it to another volume, give that the name backup-staging in extraVolumes.
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { cpu: "1", memory: 512Mi }

# The backup from which a new cluster starts. It is never restored into a cluster that exists.
restore:
  # The default is the newest backup. Give a name that hypersync backups list shows, or none to start empty.
  backup: ""
  # The default is backups.to. A bucket takes the endpoint, the region and the credentials from there.
  from: ""
  # Further arguments of hypersync backups restore.
  args: [--exact]

# The Service <name>-client, which leads to the ready pods.
service: { enabled: true, type: ClusterIP, annotations: {}, loadBalancerSourceRanges: [] }

# For the Prometheus Operator. With identitiesSecret, name a Secret that has ca.crt and a token with the read role.
podMonitor: { enabled: false, interval: 30s, labels: {}, credentialsSecret: "" }

# The alert rules, for the Prometheus Operator.
prometheusRule: { enabled: false, labels: {} }
# The dashboard, in a ConfigMap for Grafana's sidecar.
grafanaDashboard: { enabled: false, labels: {}, annotations: {} }

# Only members reach port 7000. clients and monitors are NetworkPolicy peers; monitors reach only the REST API.
networkPolicy:
  enabled: false
  clients: [{ podSelector: {} }]
  monitors: []

# Nodes discover each other through their pods' DNS names. If true, they also watch their Service's EndpointSlices.
endpointSlices: false

# The two volumes of each member. The rollout expands the volumes when their size is raised here.
storage:
  installation: 1Gi
  data: 8Gi
  # The StorageClass of both volumes, unless one has its own. If it is empty, the cluster's default applies.
  className: ""
  installationClassName: ""
  dataClassName: ""

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }

# These apply to every pod and container. On OpenShift, set runAsUser, runAsGroup and fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
nodeSelector: {}
tolerations: []
priorityClassName: ""

# These apply to the members. They prefer separate machines unless affinity has a podAntiAffinity, and a constraint
# without a labelSelector gets theirs.
affinity: {}
topologySpreadConstraints: []
podLabels: {}
podAnnotations: {}
# With a name, the members use that existing account.
serviceAccount: { name: "", annotations: {} }
# After kubectl scale lowers the number, a pod waits at most this long to be removed from the cluster.
terminationGracePeriodSeconds: 300

# These apply to every object of the chart.
commonLabels: {}
commonAnnotations: {}

# These apply to the containers install, node, backups and restore.
extraEnv: []
extraEnvFrom: []
extraVolumeMounts: []
extraVolumes: []
