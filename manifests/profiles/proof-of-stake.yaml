# Per-node resources of Proof of Stake. Slots are synchronous: a block must reach all within a third of a slot.
schemaVersion: 1
kind: resource-profile
mechanism: proof-of-stake
cpuCores: 1
memoryBytes: 536870912 # 512 MiB
diskBytes: 4294967296 # 4096 MiB
networkMbps: 10
latencyMs: 500 # highest peer round-trip time that the defaults support
minNodes: 4
maxNodes: 512
