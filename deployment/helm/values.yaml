image:
  # The image that you built from `deployment/container` with your vendor's installer. If it names no host, a parent
  # chart's `global.imageRegistry` applies.
  repository: hypersync
  # The image's tag, or `TAG@sha256:...` to pin it.
  tag: "0.6.0"
  # `sha256:...` pins the image of every container, and takes the place of the tag.
  digest: ""
  # `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
  # A Secret of the type `kubernetes.io/dockerconfigjson`. A parent chart's `global.imagePullSecrets` apply too.
  pullSecret: ""

# The name of the StatefulSet, with which all other names start. The default is the release's name. The members are
# named after it, so it cannot change later.
fullnameOverride: ""

# The number of members. CORE needs four for a total order, and three are enough for raft in the other tiers. Zero stops
# the cluster, and keeps its members and volumes.
replicas: 4

# The tier to install on each node. A change keeps the release.
tier: CORE
# A new number upgrades the pods to the newest release.
revision: 1
# The number or the quoted name of the release that every pod installs. Without it, each revision installs the release
# that the channel has at that time.
release: ""
# The channel that the installations follow. The default is `stable`, unless `release` pins them.
channel: ""
# Allows a change that removes plugins, such as a smaller tier. The running mechanism is never removed.
allowLoss: false

# The license, as in `--set-file license=license.jwt`. Every tier but CORE needs one. A new license restarts no pod, and
# the vendor's renewals arrive by themselves.
license: ""
# In place of `license`, a Secret with the key `license.jwt`.
licenseSecret: ""

install:
  # The URL of a mirror from which the pods install. The default is the vendor's registry.
  registry: ""
  # A Secret whose key `token` holds your account at the mirror.
  tokenSecret: ""
  # The URL of a proxy. If it needs a password, set `HTTPS_PROXY` from a Secret in `extraEnv` instead.
  proxy: ""
  # The hosts to reach without the proxy, separated by commas.
  noProxy: ""
  # Further CA certificates as PEM, for the registry, the proxy and the bucket of the backups.
  ca: ""
  # The path of an offline bundle, in the image or in one of `extraVolumeMounts`.
  offline: ""

# The cluster's mechanism. The rollout migrates a cluster that runs another one. If this is empty, an existing cluster
# keeps its mechanism, and a new one gets the strongest guarantee that the tier offers for these replicas. A mechanism
# without linearizable reads, such as vector-clock, must be named here.
mechanism: ""
# If a migration would lose a guarantee or data, repeat the name of the new mechanism here to accept that.
allowWeaker: ""
# Further settings under `consensus` in `node.yaml`, such as `{ log_level: debug, state: { quota: 4GiB } }`. The rollout
# applies changes of `protocol.config` and `state` to the running cluster.
config: {}
# The access policy, as in `--set-file policy=policy.yaml`. It must have the key `unlisted`.
policy: ""
# Other files to put beside `node.yaml`, by name. They are stored in a ConfigMap, so mount secret ones in `extraVolumes`.
files: {}
etcd:
  # Serves the etcd v3 API on port 2379.
  enabled: false

# The role of each client: `read`, `write` or `admin`, or `none` to revoke it. A client gets a certificate and a token in
# the Secret `<name>-client-<client>`. In place of the role, `{ role, namespaces, labels, annotations }` also copies the
# Secret to those namespaces, as `<name>-client-<client>.<namespace of the release>`, and adds that metadata.
clients: { admin: admin }
certificates:
  # How long the generated certificates are valid. The rollout renews them after a third of that time.
  lifetime: 365d
  # Further DNS names or IP addresses of the nodes, such as a load balancer's.
  dnsNames: []
# The DNS domain of the Kubernetes cluster. The default is `certManager.clusterDomain`.
clusterDomain: ""

# A Secret with your own identities: `api.tokens`, and each pod's files under the keys `<pod>.<file>`. It takes the place
# of `config`, `clients` and `certificates`. Under the default name it is optional, and under any other required.
identitiesSecret: hypersync-identities

certManager:
  issuer:
    # The issuer with which cert-manager issues and renews each pod's certificate. Without it, cert-manager is not used.
    name: ""
    # The issuer's kind, such as `ClusterIssuer`.
    kind: Issuer
    # The issuer's API group.
    group: cert-manager.io
  # Adds the HyperSync URI to each certificate. Set to false if the issuer allows only DNS names.
  uri: true
  # How long these certificates are valid, in hours.
  duration: 2160h
  # Applies if `clusterDomain` is empty, also without cert-manager.
  clusterDomain: cluster.local

rollout:
  # If false, the chart runs no rollout pod and needs no Role. You then provide `identitiesSecret` and change the members
  # yourself, and only `deploy.sh` and `rollback.sh` replace pods. Nothing then records that the cluster was founded.
  job: true
  # If false, no ready pod is evicted while the quorum depends on every member, as with one or two. Nor is one
  # replaced in a cluster whose feature version the nodes must raise before they serve.
  allowDowntime: false
  # How long a replaced pod must be ready before the next one is replaced.
  minReadySeconds: 5
  # The resources of the rollout's pod, of its Job and of `helm test`.
  resources:
    requests: { cpu: 10m, memory: 96Mi }
    limits: { cpu: 500m, memory: 192Mi }

backups:
  # `s3://BUCKET/PREFIX`, `azure://CONTAINER/PREFIX` or a folder in `extraVolumeMounts`. Without it, no backups are taken.
  # A new cluster starts from the newest backup there, and starts empty only if there is none.
  to: ""
  # The time between two backups, such as `30m`, `6h` or `1d`, or `off`.
  every: 1d
  # A time of day in UTC, such as `"02:30"`, from which the intervals count. `every` must then divide a day, or be days.
  at: ""
  # The number of backups to keep.
  keep: 7
  # Personal data needs a backup of its data keys. This is the file with its passphrase, in `extraVolumeMounts`.
  passphraseFile: ""
  # A folder in `extraVolumeMounts` for the backup of the data keys. It is needed only if `to` is a bucket.
  keysTo: ""
  # The bucket's endpoint, as an `https://` URL.
  endpoint: ""
  # The bucket's region.
  region: ""
  # A Secret with `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or `AZURE_STORAGE_ACCOUNT` and `AZURE_STORAGE_KEY`.
  # Without it, the pods use the identity of their service account.
  credentialsSecret: ""
  # The resources of the containers that take and restore backups. A backup for a bucket is first written to the pod's
  # ephemeral storage, and fails if it exceeds a limit that is set here. To write it to another volume, give that the
  # name `backup-staging` in `extraVolumes`.
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { cpu: "1", memory: 512Mi }

restore:
  # The backup from which a new cluster starts. The default is the newest. Give a name that `hypersync backups list`
  # shows, or `none` to start empty. A backup is never restored into a cluster that exists.
  backup: ""
  # A place to search besides `backups.to`. A bucket takes its endpoint, region and credentials from `backups`.
  from: ""
  # Further arguments of `hypersync backups restore`.
  args: [--exact]

service:
  # Creates the Service `<name>-client`, which leads to the ready pods.
  enabled: true
  # `ClusterIP`, `NodePort` or `LoadBalancer`.
  type: ClusterIP
  # The Service's annotations.
  annotations: {}
  # The address ranges that may use a `LoadBalancer`.
  loadBalancerSourceRanges: []

podMonitor:
  # Creates a PodMonitor, with which the Prometheus Operator scrapes the members, and the client `metrics` for it.
  enabled: false
  # The time between two scrapes.
  interval: 30s
  # The labels by which your Prometheus selects PodMonitors.
  labels: {}
  # A Secret with `ca.crt` and a `token` that has the read role. It is needed with your own `identitiesSecret`.
  credentialsSecret: ""
prometheusRule:
  # Creates a PrometheusRule with the alerts for this cluster. They need `podMonitor`, or a scrape job of your own with
  # the labels `job="hypersync"` and `cluster="<namespace>/<name>"`.
  enabled: false
  # The labels by which your Prometheus selects PrometheusRules.
  labels: {}
grafanaDashboard:
  # Creates a ConfigMap with the dashboard of this cluster, for Grafana's sidecar.
  enabled: false
  # The ConfigMap's labels. It has `grafana_dashboard: "1"` unless you give that label another value.
  labels: {}
  # The ConfigMap's annotations, such as the one that names a folder in Grafana.
  annotations: {}

networkPolicy:
  # Restricts the members' ingress. Only members then reach port 7000.
  enabled: false
  # The NetworkPolicy peers that reach the clients' ports. The default admits this namespace and those in `clients`.
  clients: [{ podSelector: {} }]
  # The NetworkPolicy peers that reach only the REST API, such as Prometheus.
  monitors: []

# Nodes discover each other through their pods' DNS names. If true, they also watch their Service's EndpointSlices.
endpointSlices: false

storage:
  # The size of each member's volume for the installation. The rollout expands the volumes when it is raised.
  installation: 1Gi
  # The size of each member's volume for the data. The rollout expands the volumes when it is raised.
  data: 8Gi
  # The StorageClass of both volumes, unless one has its own. If it is empty, the cluster's default applies.
  className: ""
  # The StorageClass of the installation's volume.
  installationClassName: ""
  # The StorageClass of the data's volume.
  dataClassName: ""

# The resources of each node, and of the container that installs it.
resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }

# The security context of every pod. On OpenShift, set `runAsUser`, `runAsGroup` and `fsGroup` to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
# The security context of every container.
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: { drop: [ALL] }
# The node selector of every pod.
nodeSelector: {}
# The tolerations of every pod.
tolerations: []
# The PriorityClass of every pod.
priorityClassName: ""

# The members' affinity. They prefer separate machines unless it has a `podAntiAffinity`. Its `nodeAffinity` applies to
# every pod.
affinity: {}
# The members' spread. A constraint without a `labelSelector` gets theirs.
topologySpreadConstraints: []
# Further labels of the members' pods.
podLabels: {}
# Further annotations of the members' pods.
podAnnotations: {}
serviceAccount:
  # An existing account for the members. Without it, the chart creates one.
  name: ""
  # The annotations of the account that the chart creates, such as a cloud role for the backups.
  annotations: {}
# After `kubectl scale` lowers the number, a pod waits at most this long to be removed from the cluster.
terminationGracePeriodSeconds: 300

# Labels for every object of the chart. An object keeps its own `app.kubernetes.io/name` and `app.kubernetes.io/instance`.
commonLabels: {}
# Annotations for every object of the chart.
commonAnnotations: {}

# Variables for the containers that run the installer or the runtime. An entry replaces the chart's of the same name.
extraEnv: []
# Sources of further variables for those containers.
extraEnvFrom: []
# Further mounts of those containers.
extraVolumeMounts: []
# Further volumes of the members' pods.
extraVolumes: []
