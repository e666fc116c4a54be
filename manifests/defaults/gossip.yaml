# Default configuration of Gossip Protocol: a relay mesh, push-pull anti-entropy, and SWIM with Lifeguard.
schemaVersion: 1
kind: mechanism-defaults
mechanism: gossip
config:
  fanout: 6 # peers that receive membership updates in each round
  gossipIntervalMs: 100
  retransmitMultiplier: 4 # multiplied by the logarithm of the cluster size
  packetBytes: 1400 # fits an Ethernet datagram
  meshDegree: 6 # links along which rumours are pushed
  meshLow: 4
  meshHigh: 12
  lazyDegree: 6 # additional peers that receive a summary of known rumours on each heartbeat
  heartbeatMs: 1000
  pruneBackoffMs: 60000 # time before a pruned mesh link can be added again
  antiEntropyIntervalMs: 500 # push-pull interval while any peer may be missing a rumour
  idleIntervalMs: 10000 # the same interval while all peers are up to date
  repairDelayMs: 300
  probeIntervalMs: 1000
  probeTimeoutMs: 300
  indirectProbes: 3
  maxSelfDoubt: 8 # largest factor by which a member that misses replies slows its probes (Lifeguard)
  suspicionMultiplier: 4 # a suspect has this many times log(n) probe intervals to refute the suspicion
  suspicionStretch: 6 # factor that extends this time while no other member confirms the suspicion (Lifeguard)
  maxUnstableRumours: 16384
  maxUnstableBytes: 16777216 # 16 MiB; this node's rumours that have not reached every member
  history: 64 # rumours per origin kept for reading
  maxBatchBytes: 262144 # 256 KiB
