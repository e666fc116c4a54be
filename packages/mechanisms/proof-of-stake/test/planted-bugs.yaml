# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
- id: surround-vote-allowed
  file: src/slashing/slash-protection.ts
  anchor: "return target.epoch > this.record.target && source.epoch >= this.record.source;"
  replacement: "return target.epoch > this.record.target;"
  story: >-
    The second slashing condition is not enforced. After switching to a branch with an older justified checkpoint, an
    honest validator signs a surround vote and is slashed.
  run: { nodes: 4, faults: { loss: 0.3 } }
- id: double-vote-after-restart
  file: src/slashing/slash-protection.ts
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
    # The leak makes slots follow the clock, so that a validator signs again even if no peer has heard it.
    config: { slotMs: 400, slotsPerEpoch: 2, leakAfterEpochs: 1000 }
    faults: { crash: 30, loss: 0.2 }
- id: two-proposals-for-a-slot
  file: src/slashing/slash-protection.ts
  anchor: "return slot > this.record.proposedSlot;"
  replacement: "return slot >= this.record.proposedSlot;"
  story: "A proposer that restarts in its slot makes a second block for it, and is slashed."
  run:
    duration: 1600000
    config: { slotMs: 400, slotsPerEpoch: 2 }
    faults: { crash: 30, loss: 0.2 }
- id: same-source-treated-as-surround
  file: src/slashing/offences.ts
  anchor: "return outer.source.epoch < inner.source.epoch && inner.target.epoch < outer.target.epoch;"
  replacement: "return outer.source.epoch <= inner.source.epoch && inner.target.epoch < outer.target.epoch;"
  story: >-
    Two links from one source are treated as a surround vote. Honest validators sign such links whenever an epoch is not
    justified.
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
    The fork choice starts at the finalized block and ignores viability. Validators vote on branches that lack the
    justified checkpoint, so their votes do not count and finality stops.
- id: weights-from-the-unfinalized-state
  file: src/chain/transition.ts
  anchor: "const basis = { slashed: state.slashed, registry, finalized, epoch };"
  replacement: "const basis = { slashed: state.slashed, registry, finalized: { ...finalized, participation }, epoch };"
  story: >-
    Weights come from an unfinalized branch, so two branches disagree about the weights of one epoch.
  run: { nodes: 7 }
- id: slashes-on-unfinalized-evidence
  file: src/chain/transition.ts
  anchor: "const isConvicted = (id: NodeId): boolean => (slashed.get(id)?.slot ?? Infinity) <= finalized.slot;"
  replacement: "const isConvicted = (id: NodeId): boolean => slashed.has(id);"
  story: "A vote is lost by evidence that is not final: one branch counts it and the other does not, and both may finalize."
  run: { nodes: 4, attackers: [double-voting], duration: 800000, faults: { partition-symmetric: 4, loss: 0.05 } }
- id: slashing-removes-no-stake
  file: src/chain/transition.ts
  anchor: "[id, isConvicted(id) ? 0 : (capped?.get(id) ?? weight)]"
  replacement: "[id, capped?.get(id) ?? weight]"
  story: >-
    Slashing is recorded but removes no stake.
- id: delivered-again-after-restart
  file: ../../sdk/consensus-kit/src/replica/replica-state.ts
  anchor: "if (result !== 'delivered' || index <= this.floor) continue;"
  replacement: "if (result !== 'delivered') continue;"
  story: >-
    A restarted node redelivers decisions that the application has already applied.
- id: votes-lost-with-a-snapshot
  file: src/chain/chain-state.ts
  anchor: "const [currentVotes, previousVotes] = [votes(), votes()];"
  replacement: "const [currentVotes, previousVotes] = [votes(), votes() && new Set<NodeId>()];"
  story: >-
    A snapshot omits part of the chain state, so a node that installs it diverges and rejects its peers' blocks.
- id: state-cache-ignores-epoch
  file: src/chain/transition.ts
  anchor: "if (known?.epoch === target) return known;"
  replacement: "if (known !== undefined) return known;"
  story: >-
    The cache of advanced states ignores the epoch, so it returns a later epoch's state for an earlier one.
- id: clone-shares-attestations
  file: src/state.ts
  anchor: "fingerprint(): Uint8Array {"
  replacement: "clone() { return Object.assign(super.clone(), { waitingVotes: this.waitingVotes }); } fingerprint(): Uint8Array {"
  story: >-
    A clone shares its pending attestations with the original.
  run: { check: clone }
- id: accuser-convicted-for-the-accused
  file: src/finality.ts
  anchor: "convict(s, evidence.culprit, verdictOn("
  replacement: "convict(s, block.proposer, verdictOn("
  story: >-
    The proposer that included the evidence is convicted instead of the offender.
  run: { nodes: 4, attackers: [double-voting], seal: true, faults: none, duration: 500000 }
- id: known-bundle-signature-not-checked
  file: ../../sdk/consensus-kit/src/operations/signed-batch-pool.ts
  anchor: "return known !== undefined && sameBytes(known.signature, signature);"
  replacement: "return known !== undefined;"
  story: >-
    The signatures of known bundles are not checked, and the block root does not cover them. A proposer corrupts one,
    the block is finalized, and nodes that sync later reject the chain.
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
    Our block enters our tree, and can be fetched, before its slashing protection record is durable. After a power loss,
    we propose again for that slot and are slashed.
  run: { nodes: 4, duration: 1600000, config: { slotMs: 400, slotsPerEpoch: 2, heartbeatMs: 10 }, faults: { crash: 30 }, diskLatency: [20000, 100000] }
- id: follows-any-member-into-its-epoch
  file: src/pace/pacemaker.ts
  anchor: "if (3 * stake > thirds * total) return epoch;"
  replacement: "if (thirds === 1 || 3 * stake > thirds * total) return epoch;"
  story: >-
    A validator follows one peer's word into a later epoch. A faulty member can then end every epoch before it is
    justified, or make honest validators attest so far ahead that they can never vote again.
  run: { test: { file: test/pace.test.ts, name: follow more than a third of the stake } }
- id: times-out-alone
  file: src/pace/by-messages.ts
  anchor: "pacemaker.slotBegan ??= pacemaker.commonEpoch(votingSets(present)) >= present.epoch ? s.now : null;"
  replacement: "pacemaker.slotBegan ??= s.now;"
  story: >-
    Slots time out without a supermajority in the epoch. A member that is cut off attests far ahead of the others, and
    its vote is missing for as long as it was away.
  run: { test: { file: test/pace.test.ts, name: do not let a member that is cut off run ahead } }
- id: early-block-is-the-head
  file: src/fork-choice.ts
  anchor: "if (child.slot > currentSlot || !viable.has(key)) continue;"
  replacement: "if (!viable.has(key)) continue;"
  story: "A block counts before its slot, so a faulty proposer keeps those of the earlier slots from proposing."
  run: { test: { file: test/pace.test.ts, name: count only from their slot on } }
- id: testimony-has-only-the-newest-votes
  file: src/slashing/accountability.ts
  anchor: "conflictSlot === null ? [] : loggedVotes(s, conflictSlot, TESTIMONY_VOTES / 2);"
  replacement: "[];"
  story: "A busy side of a fork has forgotten the votes that contradict the other side's, so nobody is proven guilty."
  run: { test: { file: test/pace.test.ts, name: expose double voters although } }
- id: dynasty-ends-without-finality
  file: src/chain/transition.ts
  anchor: "if (basis.finalized.epoch < dynasty.epoch) return dynasty;"
  replacement: ""
  story: >-
    An exit takes effect once its epochs have elapsed, also on a branch that finalizes nothing. The members that stay
    become a quorum on one side of a partition, while those that leave are still a quorum on the other.
- id: rear-set-not-counted
  file: src/chain/chain-state.ts
  anchor: "return dynasty === null ? [stakes] : [stakes, stakesOf(dynasty.rear, leaked)];"
  replacement: "return [stakes];"
  story: >-
    A link needs only the forward set. A branch that has seen an exit take effect and one that has not then finalize
    with different validators.
  run: { test: { file: test/branches.test.ts, name: while validators exit } }
- id: reputation-changes-both-sets-at-once
  file: src/chain/transition.ts
  anchor: "rear: dynasty.forward };"
  replacement: "rear: new Map([...dynasty.forward, ...weightsFrom(basis, rules)]) };"
  story: >-
    The rear set keeps its members but takes the new weights. After a long time without finality, the weights of one
    branch jump so far that its quorums hardly overlap those of another.
  run: { test: { file: test/branches.test.ts, name: while reputations change } }
- id: leaving-member-stops-voting-early
  file: src/chain/registry.ts
  anchor: "dynasty.forward.has(id) || dynasty.rear.has(id)"
  replacement: "dynasty.forward.has(id)"
  story: "A validator stops voting when it leaves the forward set, so the rear set lacks a quorum and the dynasty never ends."
- id: exit-without-dynasties
  file: src/state.ts
  anchor: "if (sequence === null || !this.rules.hasDynasties) return null;"
  replacement: "if (sequence === null) return null;"
  story: "A member requests its exit at feature version 5, whose rules let the exit fork the chain."
  run: { test: { file: test/pace.test.ts, name: refuses to exit at feature version 5 } }
- id: proof-accepts-a-longer-link
  file: src/finality-proof.ts
  anchor: "target?.epoch !== checkpoint.epoch + 1"
  replacement: "target === undefined || target.epoch > checkpoint.epoch + 2"
  story: "A link over two epochs counts as proof of finality, although the chain may have abandoned its source."
  run: { test: { file: test/decision.test.ts, name: proves nothing if its link skips a staking epoch } }
