# Per-node resources of Vector Clock. Metadata grows with n: 64 authors keep a message header near 1 KiB.
schemaVersion: 1
kind: resource-profile
mechanism: vector-clock
cpuCores: 0.25
memoryBytes: 268435456 # 256 MiB
diskBytes: 134217728 # 128 MiB
networkMbps: 1
latencyMs: 500 # highest peer round-trip time that the defaults support
minNodes: 1
maxNodes: 64
