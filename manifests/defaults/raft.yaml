# Default configuration of Raft.
schemaVersion: 1
kind: mechanism-defaults
mechanism: raft
config:
  electionTimeoutMs: 1000 # the actual timeout is random in [T, 2T)
  heartbeatIntervalMs: 100
  proposalTimeoutMs: 10000 # request timeout; the outcome is unknown after it expires
  leaseMs: 0 # 0 disables lease reads, which need a known clock error and a value below the election timeout
  maxAppendBytes: 262144 # 256 KiB
  maxInflightAppends: 64
  maxInflightBytes: 8388608 # 8 MiB; per follower
  maxUncommittedBytes: 33554432 # 32 MiB
  maxPending: 4096
  snapshotChunkBytes: 262144 # 256 KiB
  maxSnapshotBytes: 268435456 # 256 MiB
  retainedBytes: 2097152 # 2 MiB; log kept behind a snapshot for slightly lagging followers
