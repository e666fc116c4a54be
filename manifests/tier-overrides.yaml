# Overrides of the default configuration, by tier and mechanism. Tiers do not inherit each other's overrides.
schemaVersion: 1
kind: tier-overrides
tiers:
  # Home labs and robots: small machines that must detect a failed leader quickly.
  core:
    crdt: { maxStateBytes: 16777216, maxTransferBytes: 33554432 }
    merkle-tree: { maxStateBytes: 16777216, maxTransferBytes: 33554432 }
    simple-bft: { deltaMs: 100 }
  basic: {}
  pro: {}
  # Unlimited clusters on large machines: allow more pending requests before applying backpressure.
  advanced:
    raft: { maxPending: 16384, maxUncommittedBytes: 134217728 }
    paxos: { maxPending: 16384, maxUndecidedBytes: 134217728 }
  qm-venture:
    raft: { maxPending: 16384, maxUncommittedBytes: 134217728 }
    paxos: { maxPending: 16384, maxUndecidedBytes: 134217728 }
  qm-campaign:
    raft: { maxPending: 16384, maxUncommittedBytes: 134217728 }
    paxos: { maxPending: 16384, maxUndecidedBytes: 134217728 }
  qm-imperium:
    raft: { maxPending: 16384, maxUncommittedBytes: 134217728 }
    paxos: { maxPending: 16384, maxUndecidedBytes: 134217728 }
