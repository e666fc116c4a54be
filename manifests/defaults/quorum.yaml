# Default configuration of Quorum-based: multi-writer ABD registers. Read and write quorums are majorities unless readPercent and writePercent are set.
schemaVersion: 1
kind: mechanism-defaults
mechanism: quorum
config:
  operationTimeoutMs: 10000
  retransmitMs: 100
  sealGraceMs: 2000
  maxPending: 4096
  repairIntervalMs: 1000 # interval for repairing members that missed a write
  maxHints: 4096
  maxKeys: 1048576
  maxBytes: 268435456 # 256 MiB
  faultyStores: 0 # number of Byzantine stores to tolerate; above 0, values are signed
