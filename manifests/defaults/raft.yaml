# Default configuration of Raft.
schemaVersion: 1
kind: mechanism-defaults
mechanism: raft
config:
  electionTimeoutMs: 1000 # drawn from [T, 2T)
  heartbeatIntervalMs: 100
  proposalTimeoutMs: 10000 # then the outcome of a proposal is unknown
  leaseMs: 0 # no leases; where reads must not wait for a round, and the hosts know their clock error: below the election timeout
  maxAppendBytes: 262144 # 256 KiB
  maxInflightAppends: 64
  maxInflightBytes: 8388608 # 8 MiB; per follower
  maxUncommittedBytes: 33554432 # 32 MiB
  maxPending: 4096
  snapshotChunkBytes: 262144 # 256 KiB
  maxSnapshotBytes: 268435456 # 256 MiB
  retainedBytes: 2097152 # 2 MiB; log kept behind a snapshot for followers that lag a little
