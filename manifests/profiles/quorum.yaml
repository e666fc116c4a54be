# Per-node resources of Quorum-based. 4n messages per operation.
schemaVersion: 1
kind: resource-profile
mechanism: quorum
cpuCores: 0.5
memoryBytes: 268435456 # 256 MiB
diskBytes: 536870912 # 512 MiB
networkMbps: 5
latencyMs: 200 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 64
