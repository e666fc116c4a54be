# Default configuration of Merkle Tree: anti-entropy over a Merkle search tree.
schemaVersion: 1
kind: mechanism-defaults
mechanism: merkle-tree
config:
  antiEntropyIntervalMs: 100
  idleIntervalMs: 2000
  repairDelayMs: 40
  collectIntervalMs: 5000 # interval for collecting tombstones that every member has seen
  maxEarlyRows: 1024
  maxPartBytes: 262144 # 256 KiB
  maxTransferBytes: 134217728 # 128 MiB
  maxStateBytes: 67108864 # 64 MiB
