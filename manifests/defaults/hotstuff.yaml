# Default configuration of HotStuff.
schemaVersion: 1
kind: mechanism-defaults
mechanism: hotstuff
config:
  chainLength: 2 # 2: Jolteon, decides a round earlier; 3: chained HotStuff
  baseTimeoutMs: 1000 # timeout of a round with pending work; doubles while nothing commits
  maxTimeoutMs: 60000
  heartbeatMs: 2000 # lets idle nodes detect that they are behind
  maxValueBytes: 1048576 # 1 MiB
  maxBlockBytes: 2097152 # 2 MiB; total payload that one block references
  maxPending: 4096
  ticketTimeoutMs: 30000 # request timeout; the outcome is unknown after it expires
