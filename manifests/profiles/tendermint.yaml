# Per-node resources of Tendermint. O(n^2) gossip of votes per height.
schemaVersion: 1
kind: resource-profile
mechanism: tendermint
cpuCores: 2
memoryBytes: 536870912 # 512 MiB
diskBytes: 8589934592 # 8192 MiB
networkMbps: 50
latencyMs: 200 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 128
