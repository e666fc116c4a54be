# Default configuration of CRDT: delta-state replication.
schemaVersion: 1
kind: mechanism-defaults
mechanism: crdt
config:
  antiEntropyIntervalMs: 100 # interval between digests while any peer is behind
  idleIntervalMs: 2000 # the same interval while all peers are up to date
  repairDelayMs: 40
  maxEarlyDeltas: 256 # deltas buffered until their predecessors arrive
  maxLogDots: 65536
  maxPartBytes: 262144 # 256 KiB
  maxTransferBytes: 134217728 # 128 MiB; limit on one chunked transfer of the entire state
  maxStateBytes: 67108864 # 64 MiB
