# Per-node resources of Paxos. As Raft; ballots are exchanged between all nodes.
schemaVersion: 1
kind: resource-profile
mechanism: paxos
cpuCores: 1
memoryBytes: 536870912 # 512 MiB
diskBytes: 2147483648 # 2048 MiB
networkMbps: 10
latencyMs: 100 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 25
