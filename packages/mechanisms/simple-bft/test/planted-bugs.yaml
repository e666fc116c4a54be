# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
- id: vote-leaves-before-its-ballot
  file: src/voting.ts
  anchor: "s.fx.send('all', bytes, { after: pending.token });"
  replacement: "s.fx.send('all', bytes);"
  story: >-
    A vote is sent before its ballot is durable, so the node can forget it in a crash and equivocate.
  run: { faults: { crash: 40 }, diskLatency: [1000, 20000] }
- id: vote-counts-before-its-ballot
  file: src/voting.ts
  anchor: "if (signature === null || token > s.fx.durable || vote === null || vote.proposal) continue;"
  replacement: "if (signature === null || vote === null || vote.proposal) continue;"
  story: >-
    A node counts its own vote before it is durable, so a crash can undo a decision that it acknowledged.
  run: { faults: { crash: 40 }, diskLatency: [1000, 20000] }
- id: ballots-not-restored
  file: src/restoring.ts
  anchor: "if (height > s.chain.tip.height) s.ballots.restore(height, ballot);"
  replacement: ""
  story: >-
    Ballots are written but never read, so a restarted node votes for another block or finalizes a height it voted to
    skip.
  run: { faults: { crash: 40 } }
- id: finalize-after-skip
  file: src/ballots.ts
  anchor: "return finalized === '' && !dummy;"
  replacement: "return vote.kind === 'finalize' ? finalized === '' : !dummy;"
  story: >-
    A node that voted for the dummy block also votes to finalize, so a block that the next leader skips becomes final.
- id: second-notarize-vote
  file: src/ballots.ts
  anchor: "if (vote.kind === 'notarize') return notarized === '';"
  replacement: "if (vote.kind === 'notarize') return notarized !== hashKey(vote.hash);"
  story: "A node that restarts, or sees a second proposal, votes for it too."
  run: { attackers: [equivocating], faults: { crash: 20 } }
- id: majority-for-two-thirds
  file: ../../sdk/consensus-kit/src/weights.ts
  anchor: "return 3 * weight > 2 * this.total;"
  replacement: "return 2 * weight > this.total;"
  story: >-
    Quorums are majorities. Two quorums of five members may share only the Byzantine one, so both sides of a partition
    finalize.
  run: { nodes: 5, attackers: [equivocating], faults: { partition-symmetric: 12 }, duration: 1000000 }
- id: finalization-of-a-notarization
  file: src/voting.ts
  anchor: "  if (certificate.kind === 'notarize') onNotarized(s, certificate);\n"
  replacement: "  if (certificate.kind === 'notarize') {\n    onNotarized(s, certificate);\n    s.chain.finalization = certificate;\n  }\n"
  story: >-
    A notarized block is treated as final, although other nodes may skip its height.
- id: leader-proposes-again-after-restart
  file: src/restoring.ts
  anchor: "signStatement(s, proposalStatement(height, block.hash), ALREADY_DURABLE);"
  replacement: "s.ballots.restore(height, { ...ballot, proposed: '' });"
  story: "A leader that restarts in its iteration makes a new proposal instead of repeating its own: it is found to equivocate."
  run: { faults: { crash: 40 } }
- id: votes-not-retransmitted
  file: src/timers.ts
  anchor: "  resendVotes(s);\n"
  replacement: ""
  story: >-
    Votes are never retransmitted, so message loss halts the cluster.
- id: delivered-again-after-restart
  file: ../../sdk/consensus-kit/src/replica/replica-state.ts
  anchor: "if (result !== 'delivered' || index <= this.floor) continue;"
  replacement: "if (result !== 'delivered') continue;"
  story: >-
    A restarted node redelivers decisions that the application has already applied.
- id: tip-of-a-block-not-stored
  file: src/restoring.ts
  anchor: "s.iteration = Math.max(s.chain.notarizedHeight + 1, ...s.ballots.heights);"
  replacement: "s.iteration = s.chain.tip.height + 1;"
  story: >-
    A restarted node returns to the height above its finalized tip and waits for leaders that have moved on.
- id: clone-shares-proposals
  file: src/state.ts
  anchor: "fingerprint(): Uint8Array {"
  replacement: "clone() { return Object.assign(super.clone(), { proposals: this.proposals }); } fingerprint(): Uint8Array {"
  story: >-
    A clone shares its proposals with the original.
  run: { check: clone }
- id: dummy-without-timeout-proof
  file: src/chain.ts
  anchor: |-
    for (let h = height - 1; h > this.tip.height; h--) {
          const entry = this.#certificates.get(h);
          if (entry?.block) return { height: h, hash: entry.block.hash, key: entry.block.key };
          if (!entry?.dummy) return null;
        }
        return this.tip;
      }

      /** Checks that a block extends a notarized chain. Returns `unknown` if a notarization is missing. */
      checkParent(block: Block): 'valid' | 'invalid' | 'unknown' {
        if (block.parentHeight < this.tip.height) return 'invalid';
        for (let h = block.height - 1; h > block.parentHeight; h--) if (!this.dummy(h)) return 'unknown';
  replacement: |-
    return height > this.tip.height ? this.tip : null;
      }

      /** Checks that a block extends a notarized chain. Returns `unknown` if a notarization is missing. */
      checkParent(block: Block): 'valid' | 'invalid' | 'unknown' {
        if (block.parentHeight < this.tip.height) return 'invalid';
  story: >-
    A block may skip heights without notarized dummy blocks, so leaders bypass notarized blocks that later become final.
- id: certificate-counts-duplicates
  file: src/vote-set.ts
  anchor: "return this.#table.hasByzantineQuorum(signatures.keys()) ? makeCertificate(vote, signatures) : null;"
  replacement: >-
    return this.#table.isByzantineQuorum(this.#table.tally(signatures.keys()) + 1) ? makeCertificate(vote, signatures) : null;
  story: "One vote is counted twice, when it was cast and again when it came back: half of the members make a certificate."
  run: { nodes: 4, attackers: [equivocating], faults: { partition-symmetric: 12 }, duration: 1000000 }
- id: certificate-mixes-blocks
  file: src/vote-set.ts
  anchor: "if (cast?.key === key) signatures.set(voter, cast.signature);"
  replacement: "if (cast !== undefined) signatures.set(voter, cast.signature);"
  story: "Votes for the one block help to certify the other: who equivocates gets both of its blocks certified."
  run: { attackers: [equivocating] }
- id: ballots-of-open-heights-forgotten
  file: src/finalizing.ts
  anchor: "s.ballots.forgetUpTo(s.chain.tip.height);"
  replacement: "s.ballots.forgetUpTo(s.iteration);"
  story: "Ballots of heights that are still open are forgotten with those below the tip: the node votes there once more."
- id: spare-vote-never-verified
  file: src/receiving.ts
  anchor: "if (message.t === 'vote') reviewSpareVotes(s, message.vote.height);"
  replacement: "if (message.t === 'vote') return;"
  story: >-
    A vote that was set aside does not replace an invalid one, so a bad signature that arrives first delays every quorum.
  run: { test: { file: test/economy.test.ts, name: takes the place of one with a bad signature } }
- id: convicts-without-verifying
  file: ../../sdk/governance/src/guard/evidence-register.ts
  anchor: "if (valid !== true || this.hasProvenFault(evidence.culprit)) continue;"
  replacement: "if (this.hasProvenFault(evidence.culprit)) continue;"
  story: >-
    An accused member loses its vote even if the signatures are invalid, so one Byzantine member can remove all others.
  run: { nodes: 4, attackers: [impersonating], seal: true }
- id: ignores-own-evidence
  file: src/finalizing.ts
  anchor: "if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);"
  replacement: "if (result === 'accused' && bundle.origin !== s.setup.self) decideAccusation(s, bundle.origin, operation.value);"
  story: >-
    A node ignores its own accusations in the log, so it starts the next epoch with different members than its peers.
  run: { nodes: 4, attackers: [equivocating], seal: true }
- id: broadcast-exceeds-pool-quota
  file: ../../sdk/consensus-kit/src/operations/request-tracker.ts
  anchor: "return this.#nextNumber - oldest < ORIGIN_WINDOW && bytes < ORIGIN_BYTES / 2;"
  replacement: "return this.#nextNumber - oldest < ORIGIN_WINDOW;"
  story: >-
    A node broadcasts more bundles than any pool accepts, including its own. The excess is never resent, so those
    operations are never decided.
  run:
    nodes: 4
    faults: none
    duration: 300000
    config: { ticketTimeoutMs: 600000 }
    workload: { clients: 48, think: [50, 500], readPercent: 0, valueBytes: 1000000, maxOperations: 48 }

- id: read-reports-decided
  file: src/state.ts
  anchor: "voted: Math.max(decided, this.ballots.highestFinalizeVote)"
  replacement: "voted: decided"
  story: >-
    A member reports what it has decided instead of what it has voted for. A write that only its origin has decided is
    acknowledged, and a later read misses it.
  run:
    nodes: 4
    duration: 400000
    faults: { loss: 0.2 }
    workload: { clients: 8, readPercent: 85, think: [50, 2000] }
