# Per-node resources of Geometric Consensus. The safe area is combinatorial in n; beyond 13 nodes it takes too long to compute.
schemaVersion: 1
kind: resource-profile
mechanism: geometric-consensus
cpuCores: 4
memoryBytes: 2147483648 # 2048 MiB
diskBytes: 4294967296 # 4096 MiB
networkMbps: 100
latencyMs: 100 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 13
