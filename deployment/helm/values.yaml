# The image built from deployment/container with your vendor's installer. If your registry requires authentication,
# set pullSecret to the name of a kubernetes.io/dockerconfigjson Secret.
image: { repository: hypersync, tag: "0.2.0", pullPolicy: IfNotPresent, pullSecret: "" }

# Must equal the number of nodes in identitiesSecret at bootstrap. To add members later, use hypersync members add.
replicas: 3

# The tier to install on each node. A new revision number starts a rolling upgrade to the newest release.
tier: CORE
revision: 1

# Set to true to allow a change that removes plugins, such as a smaller tier or an older release.
allowLoss: false

# Name of the Secret that contains license.jwt. Not needed for CORE.
licenseSecret: ""

# Name of the Secret that contains api.tokens and the files from hypersync certs, each under the key <pod>.<file>.
identitiesSecret: hypersync-identities

# Nodes discover each other through their pods' DNS names. If true, they also watch their Service's EndpointSlices,
# and each pod gets a Kubernetes API token.
endpointSlices: false

# An empty className selects the default StorageClass.
storage: { className: "", installation: 1Gi, data: 8Gi }

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }
