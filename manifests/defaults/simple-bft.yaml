# Default configuration of Simple BFT: Simplex.
schemaVersion: 1
kind: mechanism-defaults
mechanism: simple-bft
config:
  deltaMs: 250 # upper bound on message delay; a slot is skipped after three times this delay
  heartbeatMs: 2000 # lets idle nodes detect that they are behind
  maxValueBytes: 1048576 # 1 MiB
  maxBlockBytes: 2097152 # 2 MiB
  maxPending: 4096
  ticketTimeoutMs: 30000 # request timeout; the outcome is unknown after it expires
