# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
- id: adopts-the-longest-log
  file: src/transfer.ts
  anchor: if (order > 0 || (order === 0 && length > best.length)) best = { pid, accepted, length };
  replacement: if (length > best.length || (length === best.length && order > 0)) best = { pid, accepted, length };
  story: >-
    A new leader adopts the longest log instead of the one from the highest ballot, so an undecided tail replaces
    decided entries.
- id: accepts-below-its-promise
  file: src/acceptor.ts
  anchor: "if (ballot.pid !== from || !sameBallot(ballot, node.promise)) {"
  replacement: "if (ballot.pid !== from) {"
  story: >-
    An acceptor keeps accepting from the old leader after promising a new one, whose prepare phase missed these entries.
- id: promises-lower-ballot
  file: src/acceptor.ts
  anchor: "if (ballot.pid !== from || compareBallots(ballot, node.promise) < 0) {"
  replacement: "if (ballot.pid !== from) {"
  story: A prepare of a lower ballot is promised after a higher one (Paxos Made Simple, P1a).
- id: value-behind-the-stop-sign
  file: src/proposals.ts
  anchor: if (leading.stopInLog) return 'sealed';
  replacement: ""
  story: >-
    A leader appends a value after an undecided stop sign, so the epoch continues past its end.
  run: { config: { heartbeatIntervalMs: 1000 }, explorer: { nodes: 3, order: links, atOnce: [heartbeat, heartbeat-reply], timers: [2], proposers: [2], budget: { proposals: 1, timeouts: 2, stops: 1 } } }
- id: quorums-do-not-intersect
  file: src/transfer.ts
  anchor: if (leading.promises.size + 1 < node.settings.readQuorum) return;
  replacement: if (leading.promises.size + 2 < node.settings.readQuorum) return;
  story: >-
    The quorum sizes sum to n, so a new leader may hear from no acceptor that has a decided entry (Flexible Paxos).
- id: decided-by-one-too-few
  file: src/leader.ts
  anchor: |-
    if (lengths.length < writeQuorum) return;
      lengths.sort((a, b) => b - a);
      const accepted = lengths[writeQuorum - 1]!;
  replacement: |-
    if (lengths.length < writeQuorum - 1) return;
      lengths.sort((a, b) => b - a);
      const accepted = lengths[writeQuorum - 2]!;
  story: An entry counts as decided before a whole write quorum holds it.
- id: decided-index-of-another-ballot
  file: src/leader.ts
  anchor: node.leading!.promises.set(from, m);
  replacement: node.leading!.promises.set(from, m), decide(node, Math.min(m.decided, node.log.length));
  story: A candidate applies the decided index that an acceptor reports to its own log, which was accepted in an earlier ballot and differs below it.
- id: promise-before-disk
  file: src/acceptor.ts
  anchor: "length: node.log.length, decided }, 'all');"
  replacement: "length: node.log.length, decided }, 'none');"
  story: >-
    A promise is sent before it is durable. After a crash, the acceptor helps the old leader decide entries that the new
    one lacks.
- id: accepted-before-disk
  file: src/node.ts
  anchor: "length: node.log.length, gap }, 'all');"
  replacement: "length: node.log.length, gap }, 'none');"
  story: >-
    An acceptor acknowledges entries before they are durable, so a crash can lose decided entries.
- id: leader-counts-itself-before-durable
  file: src/leader.ts
  anchor: "const lengths = isAcceptorDurable(node) ? [node.log.durableLength] : [];"
  replacement: "const lengths = [node.log.length];"
  story: The leader counts itself before its own disk has the entry.
- id: half-a-log-accepted
  file: src/transfer.ts
  anchor: if (lengthOf(pull) >= pull.to) complete(node, pull);
  replacement: if (lengthOf(pull) >= pull.to || pull.entries.length > 0) complete(node, pull);
  story: The first part of a leader's log is accepted in its ballot before the rest is here. That half hides what earlier ballots decided from the next leader.
  run: { nodes: 5, config: { retainedBytes: 1048576 }, faults: { loss: 0.1, partition-partial: 12, crash: 12 } }
- id: conflicting-tail-kept
  file: src/adoption.ts
  anchor: let from = Math.min(promise.decided, node.log.length);
  replacement: let from = Math.min(promise.length, node.log.length);
  story: Synchronisation starts where the acceptor's log ends, although beyond the decided index it agrees only if it was accepted in the same ballot (section 4.2 of the Omni-Paxos paper).
- id: gap-in-the-pipeline
  file: src/acceptor.ts
  anchor: "if (m.from <= length) {"
  replacement: "if (m.from <= length || m.entries.length > 0) {"
  story: A batch whose predecessor was lost is appended where it does not belong.
- id: lost-batch-never-repeated
  file: src/leader.ts
  anchor: if (progress.sent > progress.acked && progress.acked === progress.ackedAtTick)
  replacement: if (progress.sent < progress.acked)
  story: >-
    The loss of the last batch before an idle period is never detected. The paper assumes reliable sessions.
- id: stuck-behind-a-dead-leaders-ballot
  file: src/acceptor.ts
  anchor: const raise = alive.includes(to) && sameBallot(leader, ballot) && round >= node.promisedInRound + 2;
  replacement: const raise = false && alive.includes(to) && sameBallot(leader, ballot) && round > 0;
  story: >-
    An acceptor that promised a failed leader rejects the live one forever, because it never asks for a higher ballot.
  run: { nodes: 5, config: { electionTimeoutMs: 60, heartbeatIntervalMs: 15 }, faults: { loss: 0.1, partition-asymmetric: 12, partition-partial: 6, bit-rot: 2 } }
- id: elected-leader-stays-stepped-down
  file: src/election.ts
  anchor: return leading === null && election.round >= promisedInRound + 2;
  replacement: return leading === null && election.round < promisedInRound;
  story: >-
    The elected leader promised a ballot whose owner then failed. It has stepped down but stays elected, so no node
    leads. About one run in hundreds reaches this.
  run: { nodes: 3, config: { electionTimeoutMs: 45, heartbeatIntervalMs: 15 }, diskLatency: [2000, 40000], workload: { clients: 8, think: [100, 3000], readPercent: 0 }, faults: { partition-partial: 16, slow-disk: 6, crash: 16 } }
- id: ballot-not-raised-after-leader-failure
  file: src/election.ts
  anchor: if (order < 0) replaceLeader(election);
  replacement: if (order < 0 && election.round < 3) replaceLeader(election);
  story: >-
    A node that misses the leader does not raise its ballot (figure 4, checkLeader), so no new leader is elected.
- id: read-skips-leadership-check
  file: src/reads.ts
  anchor: else if (read.taken !== null && read.taken.round <= confirmed)
  replacement: else if (read.taken !== null)
  story: A leader that was superseded without knowing it answers a linearizable read from the past.
- id: read-before-adopted-log-is-decided
  file: src/reads.ts
  anchor: const index = Math.max(node.decided, leading.adopted.length);
  replacement: const index = node.decided;
  story: A new leader's decided index may be behind what the old one acknowledged, until all of the log taken over is decided.
- id: retry-appended-again
  file: src/proposals.ts
  anchor: if (reason === null && !held)
  replacement: if (reason === null)
  story: A leader that is asked again for an operation which its log holds appends it a second time (session deduplication, Raft thesis 6.3).
- id: retries-forgotten-in-a-takeover
  file: src/adoption.ts
  anchor: |-
    trackEntry(leading, entry);
        if (index > node.decided)
  replacement: |-
    if (entry.kind === 'stop') leading.stopInLog = true;
        if (index > node.decided)
  story: A new leader does not know the operations in the log that it took over, and appends a retry of one of them.
- id: sessions-left-out-of-snapshots
  file: src/transfer.ts
  anchor: node.sessions = decodePayload(snapshot.payload)!.sessions;
  replacement: ""
  story: >-
    A node that installed a snapshot and then leads treats a retry as a new operation.
- id: delivered-again-after-a-restart
  file: src/delivery.ts
  anchor: if (index <= node.applied) return;
  replacement: ""
  story: >-
    A restarted node redelivers decisions that the application has already applied.
- id: stored-records-not-cross-checked
  file: src/storage.ts
  anchor: 'if (content === null || !ordered)'
  replacement: 'if (content === null)'
  story: >-
    Stored records are not checked against each other. After a partial restore from backup, the log starts after the end
    of the snapshot, and the node fails at the gap or diverges.
  run: { check: image }
