# Consistency rules across the files in this directory, and between the keys of one configuration.
# packages/delivery/manifest/src/catalog/rules.ts implements each kind of check.
schemaVersion: 1
kind: validation-rules
catalog:
  - { check: tier-has, tier: core, mechanisms: 5, maxNodes: 8 }
  - { check: tier-has, tier: basic, mechanisms: 7, maxNodes: 12 }
  - { check: tier-has, tier: pro, mechanisms: 9, maxNodes: 24 }
  - { check: tier-has, tier: advanced, mechanisms: 12, maxNodes: 0 }
  - { check: tier-has, tier: qm-venture, mechanisms: 14, maxNodes: 0 }
  - { check: tier-has, tier: qm-campaign, mechanisms: 14, maxNodes: 0 }
  - { check: tier-has, tier: qm-imperium, mechanisms: 14, maxNodes: 0 }
  - { check: tiers-grow, field: maxNodes, why: "a higher tier must not allow fewer nodes" }
  - { check: tiers-grow, field: evidence, why: "a higher tier must not require less evidence" }
  - { check: profile-order, field: cpuCores, why: "a heavier mechanism must not require fewer resources" }
  - { check: profile-order, field: memoryBytes, why: "a heavier mechanism must not require fewer resources" }
  - { check: profile-range, why: "minNodes must not exceed maxNodes or the node limit of the lowest tier that includes the mechanism" }
  - { check: byzantine-nodes, minNodes: 4, why: "n >= 3f + 1 with f = 1" }
configuration:
  - { mechanism: gossip, key: probeIntervalMs, atLeast: 2, times: probeTimeoutMs, why: "indirect probes need the second half of the interval to complete" }
  - { mechanism: crdt, key: maxTransferBytes, atLeast: 2, times: maxStateBytes, why: "the entire encoded state must fit into one transfer" }
  - { mechanism: merkle-tree, key: maxTransferBytes, atLeast: 2, times: maxStateBytes, why: "the entire encoded state must fit into one transfer" }
  - { mechanism: simple-bft, key: maxBlockBytes, atLeast: 1.01, times: maxValueBytes, why: "the largest value and its signatures must fit into a block" }
  - { mechanism: raft, key: electionTimeoutMs, atLeast: 5, times: heartbeatIntervalMs, why: "a few lost heartbeats must not start an election" }
  - { mechanism: paxos, key: electionTimeoutMs, atLeast: 3, times: heartbeatIntervalMs, why: "a few lost heartbeats must not start an election" }
  - { mechanism: proof-of-stake, key: maxBlockBytes, atLeast: 1.01, times: maxValueBytes, why: "the largest value and its signatures must fit into a block" }
  - { mechanism: pbft, key: watermarkWindow, atLeast: 2, times: checkpointInterval, why: "ordering must continue while a checkpoint becomes stable" }
  - { mechanism: tendermint, key: maxBlockBytes, atLeast: 1.01, times: maxValueBytes, why: "the largest value and its signatures must fit into a block" }
  - { mechanism: tendermint, key: timeoutMaxMs, atLeast: 1, times: timeoutProposeMs, why: "the maximum timeout must not be below the initial timeout" }
  - { mechanism: hotstuff, key: maxTimeoutMs, atLeast: 1, times: baseTimeoutMs, why: "the maximum timeout must not be below the initial timeout" }
# The settings that must grow with the round-trip time beyond a profile's latencyMs, and up to which time that is tested.
timeouts:
  - { mechanism: vector-clock, upToMs: 1000, keys: [repairDelayMs, contextWaitMs] }
  - { mechanism: simple-bft, upToMs: 1000, keys: [deltaMs] }
  - { mechanism: quorum, upToMs: 1000, keys: [retransmitMs, sealGraceMs] }
  - { mechanism: raft, upToMs: 1000, keys: [electionTimeoutMs, heartbeatIntervalMs] }
  - { mechanism: paxos, upToMs: 1000, keys: [electionTimeoutMs, heartbeatIntervalMs] }
  - { mechanism: pbft, upToMs: 1000, keys: [viewChangeTimeoutMs, retransmitMs] }
  - { mechanism: tendermint, upToMs: 1000, keys: [timeoutProposeMs, timeoutVoteMs] }
  - { mechanism: hotstuff, upToMs: 1000, keys: [baseTimeoutMs] }
