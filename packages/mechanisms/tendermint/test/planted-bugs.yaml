# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
- id: unlock-without-proof
  file: src/rounds/algorithm.ts
  anchor: ": i.locked.round;"
  replacement: ": -1;"
  story: >-
    Line 23 without its lock condition: a node that has locked a value prevotes whatever is proposed next. Two values can
    then be decided in two rounds.
- id: prevote-forgets-its-proof
  file: src/rounds/algorithm.ts
  anchor: "castVote(s, 'prevote', value.id, polRound)"
  replacement: "castVote(s, 'prevote', value.id, -1)"
  story: >-
    The prevote ignores validRound and does not name the proof of lock it relies on. Votes stay safe, but a correct
    node that unlocks looks like one that forgot its lock: accountability frames the innocent.
  run:
    config: { timeoutProposeMs: 12, timeoutProposeDeltaMs: 1, timeoutVoteMs: 2, timeoutVoteDeltaMs: 1 }
    latency: [200, 8000]
    faults: { loss: 0.3 }
- id: nil-counts-for-a-value
  file: src/rounds/height-votes.ts
  anchor: "if (choice !== NIL_KEY && this.#isQuorum(sum)) this.#certify(cast.vote, tally);"
  replacement: "if (choice !== NIL_KEY && this.#isQuorum(tally.any)) this.#certify(cast.vote, tally);"
  story: >-
    More than two thirds of any votes are taken for more than two thirds for the value (lines 47 and 49 mixed up): votes
    for nil help to lock and to decide.
- id: majority-for-two-thirds
  file: src/rounds/height-votes.ts
  anchor: "return this.validators.table.isByzantineQuorum(weight);"
  replacement: "return this.validators.table.isMajority(weight);"
  story: >-
    Quorums are majorities, so two of them may share only a Byzantine node.
  run: { nodes: 7, attackers: [equivocating, equivocating] }
- id: sign-state-not-replayed
  file: src/restoring.ts
  anchor: "const statements = signed.map(positionOf)"
  replacement: "const statements = signed.slice(0, 0).map(positionOf)"
  story: >-
    The last sign state is not read after a restart (tendermint#5804, round regression): the node starts its height over
    and signs other votes for rounds in which it has voted.
- id: vote-leaves-before-its-entry
  file: src/rounds/voting.ts
  anchor: "sendVotes(s, [{ vote: read.vote, signature: statement.signature }], pending.token);"
  replacement: "sendVotes(s, [{ vote: read.vote, signature: statement.signature }], 0);"
  story: >-
    A vote is sent before its log entry is fsynced, so the node can forget it in a crash and equivocate.
- id: vote-counts-before-its-entry
  file: src/rounds/voting.ts
  anchor: "if (signature === null || token > s.fx.durable || read?.kind !== 'vote') continue;"
  replacement: "if (signature === null || read?.kind !== 'vote') continue;"
  story: >-
    A node counts its own vote before it is durable, so a crash can undo a decision that it acknowledged.
- id: lock-forgotten-at-restart
  file: src/restoring.ts
  anchor: "  i.lock(locked);\n"
  replacement: ""
  story: "The log holds the precommit, but the lock is not rebuilt from it: after a restart the node prevotes another value."
- id: valid-value-forgotten-at-restart
  file: src/restoring.ts
  anchor: "if (pol.round > i.valid.round && i.values.has(pol.key)) i.valid = { round: pol.round, key: pol.key };"
  replacement: ""
  story: >-
    validValue is not rebuilt after a restart. No vote is wrong, but a proposer that has locked a value proposes another
    one, which forgets the lock as well as a prevote would, and the round is lost.
  run:
    config: { timeoutProposeMs: 12, timeoutProposeDeltaMs: 1, timeoutVoteMs: 2, timeoutVoteDeltaMs: 1 }
    latency: [200, 8000]
    faults: { loss: 0.3, crash: 20 }
- id: lock-not-written
  file: src/rounds/algorithm.ts
  anchor: "castVote(s, 'precommit', pol.id, NO_ROUND, writes);"
  replacement: "castVote(s, 'precommit', pol.id, NO_ROUND);"
  story: >-
    A precommit is stored without its block and proof of lock, so a restarted node is locked on a value that it lacks.
- id: decide-on-prevotes
  file: src/rounds/height-votes.ts
  anchor: "if (certificate.type === 'precommit') this.commit ??= certificate;"
  replacement: "this.commit ??= certificate; if (certificate.type === 'precommit') return;"
  story: >-
    A value is decided on its proof of lock, while validators that have not seen the proof move to another value.
- id: valid-value-not-proposed-again
  file: src/rounds/proposing.ts
  anchor: "const valid = i.valid.round >= 0 ? i.values.get(i.valid.key) : undefined;"
  replacement: "const valid = undefined as Block | undefined;"
  story: >-
    Line 16 left out: a proposer that knows a valid value does not propose it again, and may propose nothing else. Once
    enough have locked a value that was not decided, no round has a proposal any more.
- id: timeouts-do-not-grow
  file: src/rounds/timeouts.ts
  anchor: "config.timeoutProposeMs + round * config.timeoutProposeDeltaMs"
  replacement: "config.timeoutProposeMs"
  story: "Timeouts stay as they were configured: in a network slower than that no proposal is ever in time."
  run: { faults: none, latency: [70000, 100000] }
- id: one-proposer-for-all-rounds
  file: src/chain/validators.ts
  anchor: "return this.#ids[round - this.#first]!;"
  replacement: "return this.#ids[0]!;"
  story: "The proposer does not change with the round: a silent one stops the height for good."
  run: { nodes: 4, attackers: [silent] }
- id: votes-not-passed-on
  file: src/catch-up.ts
  anchor: "if (height === s.chain.height) return sendMissingVotes(s, from, status);"
  replacement: "if (height === s.chain.height) return;"
  story: >-
    The gossip property of the paper's model is missing: votes of a node that has moved on or was restarted never reach
    those who wait for them, and a round ends for some and not for others.
- id: round-exit-ignores-outstanding-votes
  file: src/rounds/height-votes.ts
  anchor: "return this.#isQuorum(most + this.validators.table.total - tally.any);"
  replacement: "return this.#isQuorum(most);"
  story: >-
    The early round exit (CometBFT issue 1430) ignores outstanding votes, so every round ends after its first vote.
- id: evidence-proposed-twice
  file: src/rounds/deciding.ts
  anchor: "if (!chain.isNewEvidence(proof)) s.evidence.delete(culprit);"
  replacement: "if (proof.length < 0) s.evidence.delete(culprit);"
  story: >-
    Evidence stays in the pool after the block that holds it (tendermint had this more than once): every later block
    carries it again, and nobody accepts such a block.
  run: { attackers: [equivocating] }
- id: no-round-skip
  file: src/rounds/algorithm.ts
  anchor: "const round = i.votes.skipTo(i.round);"
  replacement: "const round = null as number | null;"
  story: >-
    Line 55 is omitted, so a node that is some rounds behind never joins the others.
  run: { test: { file: test/algorithm.test.ts, name: skips to a later round only when more than a third } }
- id: unlocking-called-amnesia
  file: src/evidence.ts
  anchor: "choice.round > lock.round && choice.polRound < lock.round;"
  replacement: "choice.round > lock.round;"
  story: >-
    Amnesia is charged without checking the cited proof of lock, so a validator that correctly changed its lock is
    convicted.
  run:
    config: { timeoutProposeMs: 12, timeoutProposeDeltaMs: 1, timeoutVoteMs: 2, timeoutVoteDeltaMs: 1 }
    latency: [200, 8000]
    faults: { loss: 0.3 }
- id: catch-up-skips-a-block
  file: src/catch-up.ts
  anchor: "const blocks = decidedFrom(s, height + 1);"
  replacement: "const blocks = decidedFrom(s, height + 2);"
  story: >-
    A lagging node is sent the block after the one it needs, so it never catches up.
- id: rotation-not-in-the-snapshot
  file: src/chain/chain-state.ts
  anchor: "writer.list(this.#rotation.priorities, (w, [id, priority]) => {"
  replacement: "writer.list(this.#rotation.priorities.map(([id]) => [id, 0] as const), (w, [id, priority]) => {"
  story: >-
    Snapshots omit the proposer priorities, so a node that installs one expects different proposers than its peers.
- id: proposer-priority-not-reduced
  file: src/chain/validators.ts
  anchor: "this.#priorities.set(chosen, most - total);"
  replacement: "this.#priorities.set(chosen, most);"
  story: >-
    The proposer's priority is not reduced, so one validator always proposes, and its failure halts the chain.
  run: { nodes: 4, attackers: [silent] }
- id: crashes-on-unrequested-signature
  file: ../../sdk/consensus-kit/src/replica/byzantine-replica.ts
  anchor: "if (statement === null) return;"
  replacement: ""
  story: >-
    Every signature is assumed to be pending, so a duplicate or one for the previous incarnation crashes the process.
  run: { check: stray-completion }
- id: snapshot-includes-trailing-empty-blocks
  file: ../../sdk/consensus-kit/src/operations/snapshot.ts
  anchor: "if (endIndex > index || reached === index) return true;"
  replacement: "if (endIndex > index) return true;"
  story: >-
    A snapshot includes later blocks without decisions, such as reads and empty blocks, as far as each member has them.
    Snapshots then differ, none becomes stable, and logs grow forever.
  run: { workload: { readPercent: 85 } }

- id: read-reports-decided
  file: src/state.ts
  anchor: "instance.locked.round >= 0 ? instance.height : chain.height"
  replacement: "chain.height"
  story: >-
    A member reports what it has decided instead of what it has voted for. A write that only its origin has decided is
    acknowledged, and a later read misses it.
  run:
    nodes: 4
    duration: 400000
    faults: { loss: 0.2 }
    workload: { clients: 8, readPercent: 85, think: [50, 2000] }
