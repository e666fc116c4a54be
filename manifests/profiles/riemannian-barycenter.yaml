# Per-node resources of Riemannian Barycenter. Matrix exponentials and logarithms per input and round.
schemaVersion: 1
kind: resource-profile
mechanism: riemannian-barycenter
cpuCores: 4
memoryBytes: 2147483648 # 2048 MiB
diskBytes: 4294967296 # 4096 MiB
networkMbps: 100
latencyMs: 100 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 64
