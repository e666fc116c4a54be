# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
- id: commit-without-consecutive-rounds
  file: src/safety.ts
  anchor: rounds.every((round, i) => i === 0 || round === rounds[i - 1]! - 1)
  replacement: rounds.length > 0
  story: >-
    The first commit rule of Fast-HotStuff: two certified blocks, parent and child, whatever their rounds. In the gap a rival
    may have been certified, and win.
- id: commit-one-block-too-high
  file: src/chain/block-tree.ts
  anchor: 'const [path, above] = [way.path.slice(0, top + 2 - chainLength), way.path.slice(top + 2 - chainLength, top + 1)];'
  replacement: 'const [path, above] = [way.path.slice(0, top + 3 - chainLength), way.path.slice(top + 3 - chainLength, top + 1)];'
  story: A one-chain commits, that is, a block as soon as it has a QC, and only one member needs to know that QC.
- id: tc-without-its-high-qc
  file: src/safety.ts
  anchor: return block.round === block.qc.round + 1 || block.qc.round >= tc!.highRound;
  replacement: return true;
  story: >-
    Two-chain: after a timeout, any QC is accepted, even one below the TC's highest. A leader can then fork a block that
    only a partitioned member knows to be committed. This check replaces HotStuff's third phase.
  run: { nodes: 4, attackers: [own], config: { chainLength: 2 } }
- id: no-lock
  file: src/safety.ts
  anchor: 'if (this.#chainLength === 3) return block.qc.round >= this.#record.preferredRound;'
  replacement: 'if (this.#chainLength === 3) return true;'
  story: >-
    Three-chain: a member votes on whatever QC a leader shows after a time-out, also below the head of the two-chain that it
    is locked on, so that a leader can build beside what is committed.
  run: { nodes: 4, attackers: [own], config: { chainLength: 3 } }
- id: lock-on-a-one-chain
  file: src/safety.ts
  anchor: 'preferredRound: Math.max(this.#record.preferredRound, block.qc.parentRound),'
  replacement: 'preferredRound: Math.max(this.#record.preferredRound, block.qc.round),'
  story: >-
    Three-chain: a member locks on the block that it just saw certified. Others may not know that QC, so it rejects a
    correct leader, and its lock differs from the one in its votes.
  run: { config: { chainLength: 3 } }
- id: safety-record-not-read
  file: src/restoring.ts
  anchor: 'if (stored.safety !== null) s.safety.restore(stored.safety);'
  replacement: ''
  story: >-
    The safety record is never read, so a restarted member votes again in earlier rounds.
- id: safety-record-not-written
  file: src/voting.ts
  anchor: 'const writes = [journal.safety(record), journal.block(full), ...s.takeUnsavedCertificates()];'
  replacement: 'const writes = [journal.block(full), ...s.takeUnsavedCertificates()];'
  story: The vote leaves with its block on disk but not with the round, so that a crash lets the member vote again.
- id: votes-after-timeout
  file: src/safety.ts
  anchor: 'lastVotedRound: Math.max(this.#record.lastVotedRound, round) };'
  replacement: 'lastVotedRound: this.#record.lastVotedRound };'
  story: >-
    A member votes in a round after timing out. Its timeout can join a TC that reports no higher QC, while its vote
    forms one.
- id: vote-leaves-before-the-disk
  file: src/voting.ts
  anchor: 's.fx.send(to, bytes, { after: token });'
  replacement: 's.fx.send(to, bytes);'
  story: The vote is not gated on its record; a power cut loses the record but not the vote, and the member votes again.
  run: { faults: { power-cut: 8, slow-disk: 6 } }
- id: timeout-repeated-before-the-disk
  file: src/pacemaker.ts
  anchor: 'own.signature.length > 0 && own.token <= s.fx.durable) sendTimeout(s, own);'
  replacement: 'own.signature.length > 0) sendTimeout(s, { ...own, token: 0 });'
  story: >-
    A retransmitted timeout does not wait for the disk. After a power loss, the member votes in a round for which it
    sent a timeout.
  run: { faults: { power-cut: 8, slow-disk: 12 } }
- id: timeout-forgets-the-lock
  file: src/pacemaker.ts
  anchor: "sign(s, { kind: 'timeout', round: s.round, highRound: s.highQc.round }, token);"
  replacement: "s.ownTimeout = { ...s.ownTimeout, highQc: s.commitment?.qc ?? s.highQc };\n  sign(s, { kind: 'timeout', round: s.round, highRound: s.ownTimeout.highQc.round }, token);"
  story: >-
    A timeout reports the last commit's QC instead of the highest one. That is provable misbehavior, and the resulting
    TC lets a leader fork below the lock.
- id: high-qc-not-written
  file: src/state.ts
  anchor: 'if (this.highQc.round > this.saved.qc) writes.push(journal.highQc(this.highQc));'
  replacement: ''
  story: The highest QC is not on disk with a vote or timeout, so that after a restart timeouts claim a lower one.
  run: { test: { file: test/after-snapshot.test.ts, name: keeps the QC that it has reported } }
- id: majority-certifies
  file: src/vote-set.ts
  anchor: 'return this.#table.hasByzantineQuorum(signatures.keys()) ? makeQc(vote, signatures) : null;'
  replacement: 'return this.#table.hasMajority(signatures.keys()) ? makeQc(vote, signatures) : null;'
  story: >-
    A QC of more than half instead of more than two thirds. With six members, two such quorums need share no honest member;
    and everybody else refuses the certificate.
  run: { nodes: 6 }
- id: votes-for-different-blocks-counted-together
  file: src/vote-set.ts
  anchor: 'if (isSameVote(cast.vote, vote)) signatures.set(voter, cast.signature);'
  replacement: 'signatures.set(voter, cast.signature);'
  story: The tally looks at the round and not at what was voted for, so that an equivocating leader gets a QC of mixed votes.
  run: { attackers: [equivocating] }
- id: certificates-not-checked
  file: src/receiving.ts
  anchor: 'return isSame ? [] : qcStatements(qc);'
  replacement: 'return isSame ? [] : [];'
  story: >-
    The signatures in a QC are not verified, so one Byzantine member can certify any block.
  run: { attackers: [mutating] }
- id: batches-not-checked
  file: src/receiving.ts
  anchor: "    case 'batch':\n      return message.bundles.map(batchSignature);"
  replacement: "    case 'batch':\n      return [];"
  story: >-
    A bundle's signature is not verified, so a member can forge another member's operations.
  run: { attackers: [mutating] }
- id: block-id-without-payload
  file: src/chain/block.ts
  anchor: 'header.raw(hashList(PAYLOAD_TAG, bundleIds)).raw('
  replacement: 'header.raw('
  story: The id of a block does not cover its payload, so that one QC certifies two contents.
  run: { attackers: [equivocating] }
- id: bundles-named-before-the-incarnation-is-on-disk
  file: src/replica.ts
  anchor: 'if (s.bootToken > s.fx.durable) return;'
  replacement: ''
  story: >-
    Bundles are sent before the incarnation number is durable. After a crash, their identifiers are reused, and peers
    drop the new bundles as duplicates.
  run: { faults: { crash: 12, power-cut: 4 }, diskLatency: [2000, 20000], workload: { readPercent: 0 } }
- id: committing-qc-forgotten-on-restart
  file: src/restoring.ts
  anchor: 'return [highQc, committedBy, voted]'
  replacement: 'return [highQc, voted]'
  story: >-
    The QC of the last commit is restored for the commit but not as the highest QC. It is then never treated as new, so
    the member stays one round behind forever.
  run: { test: { file: test/recovery.test.ts, name: keeps the QC of its last commit } }
- id: old-qc-lowers-round
  file: src/rounds.ts
  anchor: 'if (qc.round >= s.round) enterRound(s, qc.round + 1);'
  replacement: 'enterRound(s, qc.round + 1);'
  story: >-
    Any new QC sets the round, so a late message moves a member backwards.
- id: delivered-again-after-restart
  file: ../../sdk/consensus-kit/src/replica/replica-state.ts
  anchor: "if (result !== 'delivered' || index <= this.floor) continue;"
  replacement: "if (result !== 'delivered') continue;"
  story: After a restart the log is replayed from its start, without a look at what the application has applied already.
- id: log-trimmed-one-block-too-far
  file: src/checkpointing.ts
  anchor: "s.tree.trim(tip.height);"
  replacement: "s.tree.trim(tip.height + 1);"
  story: >-
    A snapshot makes the log forget one block more than it covers; the next snapshot lacks its operations, and whoever needs
    that block never gets it.
- id: votes-to-everybody
  file: src/voting.ts
  anchor: 's.fx.send(to, bytes, { after: token });'
  replacement: "s.fx.send('all', bytes, { after: token });"
  story: Votes are broadcast, as in PBFT, and the cost that the descriptor declares is linear no more.
  run: { check: cost }
- id: clone-shares-proposals
  file: src/state.ts
  anchor: "fingerprint(): Uint8Array {"
  replacement: "clone() { return Object.assign(super.clone(), { proposals: this.proposals }); } fingerprint(): Uint8Array {"
  story: A clone shares a map with its original, so that one sees what the other received.
  run: { check: clone }
- id: fetch-answered-from-one-block-too-high
  file: src/chain/block-tree.ts
  anchor: Math.max(0, height + 1 - first)
  replacement: Math.max(0, height + 2 - first)
  story: >-
    A lagging member is sent everything except the next block it needs.
- id: ignores-own-evidence
  file: src/committing.ts
  anchor: 'if (isOpen) for (const proof of full.block.evidence) decideAccusation(s, full.block.author, proof);'
  replacement: 'if (isOpen && full.block.author !== s.setup.self) for (const proof of full.block.evidence) decideAccusation(s, full.block.author, proof);'
  story: >-
    A leader ignores the evidence in its own blocks, so it starts the next epoch with different members than its peers.
  run: { nodes: 4, attackers: [equivocating], seal: true }
- id: accuser-convicted-for-the-accused
  file: ../../sdk/governance/src/guard/evidence-register.ts
  anchor: "const fault = { member: evidence.culprit, offence: evidence.offence, epoch, index };"
  replacement: >-
    const { submitter } = this.#accusations.find((one) => one.evidence === evidence)!;
    const fault = { member: submitter, offence: evidence.offence, epoch, index };
  story: >-
    The member that committed the evidence is convicted instead of the offender.
  run: { nodes: 4, attackers: [equivocating], seal: true }

- id: read-reports-decided
  file: src/state.ts
  anchor: "return { voted, decided: this.tree.tip.round,"
  replacement: "return { voted: this.tree.tip.round, decided: this.tree.tip.round,"
  story: >-
    A member reports what it has decided instead of what it has voted for. A write that only its origin has decided is
    acknowledged, and a later read misses it.
  run:
    nodes: 4
    duration: 400000
    faults: { loss: 0.2 }
    workload: { clients: 8, readPercent: 85, think: [50, 2000] }
- id: qc-of-the-snapshot-ignored
  file: src/rounds.ts
  anchor: if (qc.round > s.highQc.round) return true;
  replacement: ''
  story: >-
    A member that restarts from a snapshot takes the QC of the snapshot's block for old news. It votes for that block's
    child and then times out with a lower QC, which convicts it. Aptos guards against this in `safe_to_timeout`.
