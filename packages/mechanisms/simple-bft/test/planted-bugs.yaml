# Deliberate bugs for test/planted-bugs: each from a real one or from a paper's warning. See that folder's README.
- id: vote-leaves-before-its-ballot
  file: src/voting.ts
  anchor: "s.fx.send('all', bytes, { after: pending.token });"
  replacement: "s.fx.send('all', bytes);"
  story: "A vote is sent before its ballot is on disk: after a crash the node has never said it, and says the contrary."
  run: { faults: { crash: 40 }, diskLatency: [1000, 20000] }
- id: vote-counts-before-its-ballot
  file: src/voting.ts
  anchor: "if (signature === null || token > s.fx.durable || vote === null || vote.proposal) continue;"
  replacement: "if (signature === null || vote === null || vote.proposal) continue;"
  story: >-
    A node's own vote counts for its certificates before it is on disk: what it decided with that vote, and acknowledged, can
    be undone by its own forgetting.
  run: { faults: { crash: 40 }, diskLatency: [1000, 20000] }
- id: ballots-not-restored
  file: src/restoring.ts
  anchor: "if (height > s.chain.tip.height) s.ballots.restore(height, ballot);"
  replacement: ""
  story: "The ballots are written and never read: a restarted node votes for another block, or finalizes what it gave up on."
  run: { faults: { crash: 40 } }
- id: finalize-after-skip
  file: src/ballots.ts
  anchor: "return finalized === '' && !dummy;"
  replacement: "return vote.kind === 'finalize' ? finalized === '' : !dummy;"
  story: >-
    The paper's one rule of safety is left out: a node that voted for the dummy block also votes to finalize. A block is then
    final that the next leader has built around.
- id: second-notarize-vote
  file: src/ballots.ts
  anchor: "if (vote.kind === 'notarize') return notarized === '';"
  replacement: "if (vote.kind === 'notarize') return true;"
  story: "A node that restarts, or sees a second proposal, votes for it too."
  run: { attackers: [equivocating], faults: { crash: 20 } }
- id: majority-for-two-thirds
  file: ../../consensus-kit/src/weights.ts
  anchor: "return 3 * weight > 2 * this.total;"
  replacement: "return 2 * weight > this.total;"
  story: "Quorums of a majority: of five members two of them may share the liar only, and both sides of a partition finalize."
  run: { nodes: 5, attackers: [equivocating], faults: { partition-symmetric: 12 }, duration: 1000000 }
- id: finalization-of-a-notarization
  file: src/voting.ts
  anchor: "  if (certificate.kind === 'notarize') onNotarized(s, certificate);\n"
  replacement: "  if (certificate.kind === 'notarize') {\n    onNotarized(s, certificate);\n    s.chain.finalization = certificate;\n  }\n"
  story: "A notarized block is taken for a final one: one phase of votes instead of two, while others give up on its height."
- id: leader-proposes-again-after-restart
  file: src/restoring.ts
  anchor: "if (block !== undefined && height === s.iteration) signStatement(s, proposalStatement(height, block.hash), 0);"
  replacement: "if (block !== undefined && height === s.iteration) s.ballots.restore(height, { ...ballot, proposed: '' });"
  story: "A leader that restarts in its iteration makes a new proposal instead of repeating its own: it is found to equivocate."
  run: { faults: { crash: 40 } }
- id: votes-said-once
  file: src/timers.ts
  anchor: "  resendVotes(s);\n"
  replacement: ""
  story: "Votes are sent once, and a lossy network is trusted to deliver them: the cluster stands still for ever."
- id: delivered-again-after-restart
  file: src/finalizing.ts
  anchor: "if (result !== 'delivered' || index <= s.floor) continue;"
  replacement: "if (result !== 'delivered') continue;"
  story: "What the application has already is delivered to it once more after a restart."
- id: tip-of-a-block-not-stored
  file: src/restoring.ts
  anchor: "s.iteration = Math.max(s.chain.notarizedHeight + 1, ...s.ballots.heights);"
  replacement: "s.iteration = s.chain.tip.height + 1;"
  story: "A restarted node goes back to the height above its finalized tip, and waits there for leaders that have gone on."
- id: copies-share-their-proposals
  file: src/state.ts
  anchor: "copy.proposals = new Map(this.proposals);"
  replacement: "copy.proposals = this.proposals;"
  story: "A copy of the state is not independent: what one is told, the other knows."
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
    A block may skip heights that nobody proves to have been given up on: leaders build on what they know to be final, around
    blocks that are notarized and will be final, too.
- id: certificate-counts-duplicates
  file: src/vote-set.ts
  anchor: "return this.#table.hasByzantineQuorum(signatures.keys()) ? makeCertificate(vote, signatures) : null;"
  replacement: >-
    return this.#table.isByzantineQuorum(this.#table.tally(signatures.keys()) + 1) ? makeCertificate(vote, signatures) : null;
  story: "One vote is counted twice, when it was cast and again when it came back: half of the members make a certificate."
  run: { nodes: 4, attackers: [equivocating], faults: { partition-symmetric: 12 }, duration: 1000000 }
- id: certificate-of-any-votes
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
- id: accused-is-convicted
  file: ../../governance/src/guard/docket.ts
  anchor: "if (valid !== true || this.isConvicted(evidence.culprit)) continue;"
  replacement: "if (this.isConvicted(evidence.culprit)) continue;"
  story: >-
    Whoever is accused in the log loses its vote, whatever came out when the signatures were checked: one liar empties the next epoch.
  run: { nodes: 4, attackers: [impersonating], seal: true }
- id: own-accusations-not-taken-from-the-log
  file: src/finalizing.ts
  anchor: "if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);"
  replacement: "if (result === 'accused' && bundle.origin !== s.setup.self) decideAccusation(s, bundle.origin, operation.value);"
  story: >-
    What a node has put into the log itself it does not take from the log: it convicts others than its peers do, and the next epoch
    begins with different members.
  run: { nodes: 4, attackers: [equivocating], seal: true }
- id: more-said-than-pools-hold
  file: ../../consensus-kit/src/operations/client-desk.ts
  anchor: "return this.#nextNumber - oldest < ORIGIN_WINDOW && bytes < ORIGIN_BYTES / 2;"
  replacement: "return this.#nextNumber - oldest < ORIGIN_WINDOW;"
  story: >-
    Found here by an audit. A node says all that its clients want at once; what finds no room in any pool, its own included, is never said
    again, and those clients wait for nothing.
  run:
    nodes: 4
    faults: none
    duration: 300000
    config: { ticketTimeoutMs: 600000 }
    workload: { clients: 48, think: [50, 500], readPercent: 0, valueBytes: 1000000, maxOperations: 48 }
