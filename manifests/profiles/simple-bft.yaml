# Per-node resources of Simple BFT. O(n^2) votes per slot; below four nodes there is no fault to tolerate.
schemaVersion: 1
kind: resource-profile
mechanism: simple-bft
cpuCores: 0.5
memoryBytes: 268435456 # 256 MiB
diskBytes: 536870912 # 512 MiB
networkMbps: 5
latencyMs: 200 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 32
