# Per-node resources of Byzantine Fault Tolerance (PBFT). O(n^2) in the normal case, O(n^3) bytes in a view change.
schemaVersion: 1
kind: resource-profile
mechanism: pbft
cpuCores: 2
memoryBytes: 536870912 # 512 MiB
diskBytes: 4294967296 # 4096 MiB
networkMbps: 50
latencyMs: 100 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 64
