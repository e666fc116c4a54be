# The image built from deployment/container with your vendor's installer. If your registry requires authentication,
# set pullSecret to the name of a kubernetes.io/dockerconfigjson Secret.
image: { repository: hypersync, tag: "0.4.0", pullPolicy: IfNotPresent, pullSecret: "" }

# Must equal the number of nodes in identitiesSecret at bootstrap. To add members later, use hypersync members add.
replicas: 3

# The tier to install on each node. A new revision number starts a rolling upgrade to the newest release.
tier: CORE
revision: 1

# release is the number or the quoted name of the release that every pod installs. Without it, each revision installs
# the release that the channel has at that time. An empty channel means stable. With both, the pods install the release,
# and their installations follow the channel instead of being pinned.
release: ""
channel: ""

# Set to true to allow a change that removes plugins, such as a smaller tier or an older release.
allowLoss: false

# Name of the Secret that contains license.jwt. Not needed for CORE.
licenseSecret: ""

# Name of the Secret that contains api.tokens and the files from hypersync certs, each under the key <pod>.<file>.
identitiesSecret: hypersync-identities

# Set issuer.name to have cert-manager issue and renew each pod's certificate, in place of those in identitiesSecret.
certManager:
  issuer: { name: "", kind: Issuer, group: cert-manager.io }
  # Adds the HyperSync URI, which release 0.1.0 requires. Set to false if the issuer allows only DNS names.
  uri: true
  duration: 2160h
  clusterDomain: cluster.local

rollout:
  # After every change, a Job replaces the outdated pods one at a time. If false, only deploy.sh and rollback.sh do.
  job: true
  # A cluster of one or two members stops while a pod is replaced. If false, none of its ready pods is ever evicted.
  allowDowntime: false

# Nodes discover each other through their pods' DNS names. If true, they also watch their Service's EndpointSlices,
# and each pod gets a Kubernetes API token.
endpointSlices: false

# An empty className selects the default StorageClass.
storage: { className: "", installation: 1Gi, data: 8Gi }

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }
