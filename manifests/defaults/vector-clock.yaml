# Default configuration of Vector Clock: causal broadcast with repair.
schemaVersion: 1
kind: mechanism-defaults
mechanism: vector-clock
config:
  antiEntropyIntervalMs: 100 # interval between digests while any peer is behind
  idleIntervalMs: 2000 # the same interval while all peers are up to date
  repairDelayMs: 40 # time to wait for a reordered event before treating it as lost
  contextWaitMs: 2000 # time a put waits for its causal context to reach this node
  maxPendingEvents: 4096
  maxPendingBytes: 16777216 # 16 MiB; events buffered until their causal dependencies arrive
  maxUnstableEvents: 65536
  maxUnstableBytes: 33554432 # 32 MiB; this node's events that have not reached every member
  maxSiblings: 64 # concurrent values of one key
  maxBatchBytes: 262144 # 256 KiB
