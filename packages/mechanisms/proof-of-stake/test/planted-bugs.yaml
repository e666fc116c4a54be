# Deliberate bugs for test/planted-bugs: each from a real one or from a paper's warning. See that folder's README.
- id: surround-vote-allowed
  file: src/slash-protection.ts
  anchor: "return target.epoch > this.record.target && source.epoch >= this.record.source;"
  replacement: "return target.epoch > this.record.target;"
  story: >-
    The second commandment of Casper FFG is not kept: after its view has gone to a branch with an older justified checkpoint,
    an honest node signs a link that surrounds an earlier one of its own, and is slashed for it.
  run: { nodes: 4, faults: { loss: 0.3 } }
- id: double-vote-after-restart
  file: src/slash-protection.ts
  anchor: "return target.epoch > this.record.target && source.epoch >= this.record.source;"
  replacement: "return target.epoch >= this.record.target && source.epoch >= this.record.source;"
  story: "The target may be equal to the last one: a node that restarts in its slot attests again, for another head."
  run:
    duration: 1600000
    config: { slotMs: 400, slotsPerEpoch: 2 }
    faults: { crash: 30, loss: 0.2 }
- id: slash-protection-not-synced
  file: src/duties.ts
  anchor: |2-
      if (block !== null) {
        const bytes = encodeMessage({ t: 'block', signed: { block, signature } }, shape);
        s.fx.send('all', bytes, { lane: 'bulk', after: token });
      } else {
        const attestations = [{ data, validator: self, signature }];
        s.fx.send('all', encodeMessage({ t: 'attestations', attestations }, shape), { after: token });
      }
  replacement: |2-
      if (block !== null) {
        const bytes = encodeMessage({ t: 'block', signed: { block, signature } }, shape);
        s.fx.send('all', bytes, { lane: 'bulk' });
      } else {
        const attestations = [{ data, validator: self, signature }];
        s.fx.send('all', encodeMessage({ t: 'attestations', attestations }, shape));
      }
  story: >-
    A signature leaves before the record of it is on disk (every loss of a slashing-protection database on the Ethereum main
    net was one of these): after a crash the node signs something else for the same epoch.
  run: { faults: { crash: 30 }, diskLatency: [1000, 20000] }
- id: slash-protection-not-read
  file: src/restoring.ts
  anchor: "if (stored.protection !== null) s.protection.record = stored.protection;"
  replacement: ""
  story: "The record is written and never read: a restarted validator knows nothing of what it has signed."
  run:
    duration: 1600000
    config: { slotMs: 400, slotsPerEpoch: 2 }
    faults: { crash: 30, loss: 0.2 }
- id: two-proposals-for-a-slot
  file: src/slash-protection.ts
  anchor: "return slot > this.record.proposedSlot;"
  replacement: "return slot >= this.record.proposedSlot;"
  story: "A proposer that restarts in its slot makes a second block for it, and is slashed."
  run:
    duration: 1600000
    config: { slotMs: 400, slotsPerEpoch: 2 }
    faults: { crash: 30, loss: 0.2 }
- id: the-innocent-surround
  file: src/offences.ts
  anchor: "return outer.source.epoch < inner.source.epoch && inner.target.epoch < outer.target.epoch;"
  replacement: "return outer.source.epoch <= inner.source.epoch && inner.target.epoch < outer.target.epoch;"
  story: >-
    Two links from one source are taken for a surround vote. Honest nodes make them whenever an epoch is not justified, and
    lose their stake for it.
- id: boost-outlives-its-slot
  file: src/duties.ts
  anchor: "  s.fork.boosted = null;\n"
  replacement: ""
  story: >-
    The proposer boost is not removed in the next slot: a block keeps weight that nobody has given it, and the boost of one
    proposer takes that of all later ones.
- id: head-not-from-the-justified-checkpoint
  file: src/fork-choice.ts
  anchor: |-
    const start = tree.get(this.justified.key) ?? tree.root;
        const weights = this.#weights(tree);
        const viable = this.#viable(tree, start, epoch);
  replacement: |-
    const start = tree.root;
        const weights = this.#weights(tree);
        const viable = new Set(tree.nodes.map(({ key }) => key));
  story: >-
    The head is looked for from the finalized block, and on every branch: nodes vote for a branch whose states do not know
    what is justified, such votes count nowhere, and finality stops.
- id: weights-from-the-unfinalized-state
  file: src/transition.ts
  anchor: "stakes: stakesInForce({ slashed: state.slashed, leaked, registry, finalized, epoch }, rules),"
  replacement: "stakes: stakesInForce({ slashed: state.slashed, leaked, registry, finalized: { ...finalized, standing }, epoch }, rules),"
  story: "Weights are taken from a branch that may still lose: two branches then disagree about who weighs how much in one epoch."
  run: { nodes: 7 }
- id: convicted-by-what-is-not-final
  file: src/transition.ts
  anchor: "const isConvicted = (id: NodeId): boolean => (slashed.get(id)?.slot ?? Infinity) <= finalized.slot;"
  replacement: "const isConvicted = (id: NodeId): boolean => slashed.has(id);"
  story: "A vote is lost by evidence that is not final: one branch counts it and the other does not, and both may finalize."
  run: { nodes: 4, attackers: [double-voting], duration: 800000, faults: { partition-symmetric: 4, loss: 0.05 } }
- id: the-convicted-go-on-voting
  file: src/transition.ts
  anchor: "const whole = isConvicted(id) ? 0 : (capped?.get(id) ?? weight);"
  replacement: "const whole = capped?.get(id) ?? weight;"
  story: "Slashing is written down and takes nothing away."
- id: delivered-again-after-restart
  file: src/finality.ts
  anchor: "if (result !== 'delivered' || index <= s.floor) continue;"
  replacement: "if (result !== 'delivered') continue;"
  story: "What the application has already is delivered to it once more after a restart."
- id: votes-lost-with-a-snapshot
  file: src/chain-state.ts
  anchor: "const [currentVotes, previousVotes] = [votes(), votes()];"
  replacement: "const [currentVotes, previousVotes] = [votes(), votes() && new Set<NodeId>()];"
  story: >-
    A part of the chain's state is lost when it travels in a snapshot: whoever installed it comes to other states than the
    rest, and refuses their blocks.
- id: one-answer-for-all-epochs
  file: src/transition.ts
  anchor: "if (known?.epoch === target) return known;"
  replacement: "if (known !== undefined) return known;"
  story: "A remembered answer is given to another question: the state of a later epoch, for an earlier one."
- id: votes-shared-with-the-copy
  file: src/state.ts
  anchor: "copy.waitingVotes = [...this.waitingVotes];"
  replacement: "copy.waitingVotes = this.waitingVotes;"
  story: "A copy of the state is not independent: what one is told, the other knows."
  run: { check: clone }
- id: accuser-convicted-for-the-accused
  file: src/finality.ts
  anchor: "convict(s, culprit, { offence, slot: block.slot }, encodeEvidence(evidence));"
  replacement: "convict(s, block.proposer, { offence, slot: block.slot }, encodeEvidence(evidence));"
  story: >-
    Who brings the proof on chain is taken for the one whom it is about: in the next epoch of the host the liar votes, and an honest
    member does not.
  run: { nodes: 4, attackers: [double-voting], seal: true }
- id: known-bundles-under-any-signature
  file: ../../consensus-kit/src/operations/bundle-pool.ts
  anchor: "return known !== undefined && sameBytes(known.signature, signature);"
  replacement: "return known !== undefined;"
  story: >-
    Found here by an audit. A block's root does not cover the signatures of its bundles, and those of known bundles are not looked at: one
    proposer spoils one, the block becomes final, and whoever comes later refuses the chain from all honest peers.
  run:
    nodes: 4
    config: { leakAfterEpochs: 0 }
    attackers: [own]
    faults: { loss: 0.1, crash: 3 }
    duration: 1000000
    recoverWithin: 10000000
- id: own-block-passed-on-before-the-disk
  file: src/duties.ts
  anchor: 'if (signature === null || token > s.fx.durable) continue;'
  replacement: 'if (signature === null) continue;'
  story: >-
    What we propose waits for the disk, but is in our tree at once, and whoever asks gets it from there. After a power cut we propose again for
    the slot, and are slashed.
  run: { nodes: 4, duration: 1600000, config: { slotMs: 400, slotsPerEpoch: 2, heartbeatMs: 10 }, faults: { crash: 30 }, diskLatency: [20000, 100000] }
