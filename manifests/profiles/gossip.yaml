# Per-node resources of Gossip Protocol. Load per node does not grow with the cluster (SWIM).
schemaVersion: 1
kind: resource-profile
mechanism: gossip
cpuCores: 0.25
memoryBytes: 268435456 # 256 MiB
diskBytes: 67108864 # 64 MiB
networkMbps: 1
latencyMs: 500 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 0 # unlimited
