# Made from deployment/container, with your vendor's installer in it. pullSecret: of the type kubernetes.io/dockerconfigjson, where your
# registry asks who pulls.
image: { repository: hypersync, tag: "0.2.0", pullPolicy: IfNotPresent, pullSecret: "" }

# As many as the Secret has nodes. It counts when the cluster is founded; to grow later: hypersync members add.
replicas: 3

# What hyper-install puts onto each node. Another revision takes the newest release, node by node.
tier: CORE
revision: 1

# A smaller tier, or an older release, takes plugins away: only with true.
allowLoss: false

# Secret with license.jwt; CORE needs none.
licenseSecret: ""

# Secret with the files that hypersync certs made, as <pod>.<file>, and api.tokens.
identitiesSecret: hypersync-identities

# Nodes find each other by the names of the pods in DNS. With true they follow the EndpointSlices of their service, too: each
# pod then has a token for the API of Kubernetes.
endpointSlices: false

# className: "" takes the cluster's default.
storage: { className: "", installation: 1Gi, data: 8Gi }

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 1Gi }
