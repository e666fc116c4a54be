# Per-node resources of Raft. The leader sends to everyone; latency must stay well below the election timeout.
schemaVersion: 1
kind: resource-profile
mechanism: raft
cpuCores: 1
memoryBytes: 536870912 # 512 MiB
diskBytes: 2147483648 # 2048 MiB
networkMbps: 10
latencyMs: 100 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 25
