# Default configuration of Paxos: Sequence Paxos with ballot leader election. Quorums are majorities unless readQuorum and writeQuorum are set.
schemaVersion: 1
kind: mechanism-defaults
mechanism: paxos
config:
  electionTimeoutMs: 500
  heartbeatIntervalMs: 100
  proposalTimeoutMs: 10000 # request timeout; the outcome is unknown after it expires
  maxAcceptBytes: 262144 # 256 KiB
  maxInflightBytes: 8388608 # 8 MiB; per follower
  maxUndecidedBytes: 33554432 # 32 MiB
  maxPending: 4096
  snapshotChunkBytes: 262144 # 256 KiB
  maxSnapshotBytes: 268435456 # 256 MiB
  retainedBytes: 4194304 # 4 MiB
