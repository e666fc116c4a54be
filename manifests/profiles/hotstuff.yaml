# Per-node resources of HotStuff. O(n) per round; the leader verifies every vote.
schemaVersion: 1
kind: resource-profile
mechanism: hotstuff
cpuCores: 2
memoryBytes: 536870912 # 512 MiB
diskBytes: 8589934592 # 8192 MiB
networkMbps: 50
latencyMs: 200 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 256
