# The tree, as s3://bucket/prefix or azure://container/prefix. Required.
tree: ""
# The Secret whose keys are the environment variables with the store's endpoint, read-only keys and proxy. Required.
storeSecret: ""
# An existing ServiceAccount whose role or identity takes the place of the keys.
serviceAccountName: ""
# Further labels of the pods, such as azure.workload.identity/use: "true".
podLabels: {}
# The public URL to use in packuments. The default is the one in the tree.
origin: ""

replicas: 2
image:
  # The image that you built from deployment/registry/Containerfile. Required.
  repository: ""
  # The default is the chart's appVersion.
  tag: ""
  # sha256:... pins the image, and takes the place of the tag.
  digest: ""
  pullSecret: ""

# Values of --rate-limit, such as ["20", "Globex=200"]. Each server counts for itself.
rateLimits: []
# Further arguments of hyper-registry serve.
extraArgs: []

# The servers speak plain HTTP, and licenses are bearer tokens, so an Ingress needs a certificate.
ingress:
  host: ""
  className: ""
  tlsSecret: ""

resources:
  requests: { cpu: 250m, memory: 256Mi }
  limits: { memory: 512Mi }
