# Per-node resources of CRDT. Converges over any latency; disk holds the state and its deltas.
schemaVersion: 1
kind: resource-profile
mechanism: crdt
cpuCores: 0.25
memoryBytes: 268435456 # 256 MiB
diskBytes: 268435456 # 256 MiB
networkMbps: 1
latencyMs: 1000 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 0 # unlimited
