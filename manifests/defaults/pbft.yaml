# Default configuration of PBFT.
schemaVersion: 1
kind: mechanism-defaults
mechanism: pbft
config:
  viewChangeTimeoutMs: 2000 # a request pending this long triggers a view change; doubles while views fail
  retransmitMs: 250 # interval at which a waiting replica reports its missing messages
  heartbeatMs: 2000 # the same interval while the replica is idle
  checkpointInterval: 128 # K in the PBFT paper
  watermarkWindow: 256 # L in the PBFT paper
  checkpointRetention: 1 # checkpoint intervals of log kept behind a snapshot for lagging replicas
  maxBatch: 256 # signed requests per batch; each can hold several operations
  maxBatchBytes: 2097152 # 2 MiB
  batchDelayMs: 2 # time a batch waits for more requests while other batches are in flight
  maxPipeline: 32 # batches in flight
  targetLatencyMs: 25 # latency target of flow control
  maxValueBytes: 1048576 # 1 MiB
  maxPending: 8192
  ticketTimeoutMs: 30000 # request timeout; the outcome is unknown after it expires
  slowPrimaryFactor: 8 # replace a primary that is this many times slower than its predecessors; 0 disables
  authentication: signatures # or channel: the transport's session MACs authenticate normal-case messages
