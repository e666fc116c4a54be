# The capabilities of each mechanism, for choosing one without loading it. The plugin's signed descriptor is
# authoritative; a test checks that the two agree.
#
# faults: the fault model, crash or byzantine.
# tolerates: the largest share of faulty voting weight at which it stays safe and live.
# finality: when a decision becomes final.
# linearizable: whether it offers linearizable reads.
schemaVersion: 1
kind: capability-matrix
mechanisms:
  gossip:                { faults: crash, tolerates: any, timing: asynchronous, finality: none, leader: false, linearizable: false, weights: false }
  vector-clock:          { faults: crash, tolerates: any, timing: asynchronous, finality: stable-cut, leader: false, linearizable: false, weights: false }
  crdt:                  { faults: crash, tolerates: any, timing: asynchronous, finality: none, leader: false, linearizable: false, weights: false }
  merkle-tree:           { faults: crash, tolerates: any, timing: asynchronous, finality: none, leader: false, linearizable: false, weights: false }
  simple-bft:            { faults: byzantine, tolerates: under-third, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: true }
  quorum:                { faults: crash, tolerates: under-half, timing: asynchronous, finality: immediate, leader: false, linearizable: true, weights: true }
  raft:                  { faults: crash, tolerates: under-half, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: false }
  paxos:                 { faults: crash, tolerates: under-half, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: false }
  proof-of-stake:        { faults: byzantine, tolerates: under-third, timing: synchronous-slots, finality: economic, leader: true, linearizable: true, weights: true }
  pbft:                  { faults: byzantine, tolerates: under-third, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: true }
  tendermint:            { faults: byzantine, tolerates: under-third, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: true }
  hotstuff:              { faults: byzantine, tolerates: under-third, timing: partially-synchronous, finality: immediate, leader: true, linearizable: true, weights: true }
  riemannian-barycenter: { faults: byzantine, tolerates: under-third, timing: partially-synchronous, finality: epsilon, leader: false, linearizable: false, weights: false }
  geometric-consensus:   { faults: byzantine, tolerates: under-third, timing: asynchronous, finality: epsilon, leader: false, linearizable: false, weights: false }
