# Mutations that the tests must detect, from real bugs and from warnings in the papers. See test/planted-bugs/README.md.
# OSDI and TOCS refer to the papers by Castro and Liskov (1999 and 2002).
- id: prepared-with-a-third
  file: src/normal-case.ts
  anchor: "if (!table.isByzantineQuorum(primary + tally.good))"
  replacement: "if (!table.isOneThird(primary + tally.good))"
  story: >-
    A request is prepared with f + 1 votes instead of 2f + 1, so an equivocating primary gets two requests prepared at
    one view and sequence number.

- id: votes-of-other-digests-count
  file: src/slots.ts
  anchor: "if (vote.view !== view || vote.key !== key) continue;"
  replacement: "if (vote.view !== view) continue;"
  story: >-
    Votes are counted by sequence number but not by digest, so backups with different requests appear to agree.
  run: { nodes: 4, attackers: [double-voting], duration: 1000000, faults: { partition-symmetric: 6 } }

- id: second-pre-prepare-accepted
  file: src/normal-case.ts
  anchor: |2-
          });
        return;
      }
      if (!slot.admits(key)) return;
  replacement: |2-
          });
      }
      if (!slot.admits(key)) return;
  story: >
    A backup takes a second pre-prepare for a number of this view in place of the first (OSDI 4.2 forbids it), and so prepares both.

- id: new-view-without-prepared
  file: src/views/view-change.ts
  anchor: "if (chosen !== null) return chosen;"
  replacement: ""
  story: >
    The new view does not look into P and starts with null requests: what was committed before is lost.

- id: view-change-not-joined
  file: src/views/view-change-handlers.ts
  anchor: "const leaving = [...s.changes.values()].filter(({ view }) => view >= s.view);"
  replacement: "const leaving = [...s.changes.values()].filter(({ view }) => view === s.view);"
  story: >-
    Only VIEW-CHANGEs for exactly this view start the timer. Replicas in different views then wait for each other
    forever, because their older messages are lost.

- id: watermark-not-advanced
  file: src/slots.ts
  anchor: |2-
        this.#low = low;
        const gone
  replacement: |2-
        const gone
  story: >-
    A stable checkpoint does not advance the watermarks, so the window fills and ordering stops.

- id: checkpoint-with-a-third
  file: src/checkpointing.ts
  anchor: "if (!s.setup.table.hasByzantineQuorum(signatures.keys())) return;"
  replacement: "if (!s.setup.table.hasOneThird(signatures.keys())) return;"
  story: >
    A checkpoint counts as stable with f+1 votes. Others do not accept such a proof, and what it forgets may be needed.

- id: statement-sent-before-durable
  file: src/sending.ts
  anchor: "s.fx.send(to, encodeMessage(message, s.setup.shape), { after: token });"
  replacement: "s.fx.send(to, encodeMessage(message, s.setup.shape));"
  story: >-
    Messages do not wait for the disk, so a replica forgets its statements in a power loss and equivocates.

- id: own-commit-counts-before-durable
  file: src/outbox.ts
  anchor: |2-
      if (token > s.fx.durable) s.undurableCommits.push({ number: statement.number, view: statement.view, token });
      else countOwnCommit
  replacement: |2-
      countOwnCommit
  story: >-
    A replica counts its own COMMIT before its P entry is durable, and answers a client based on it.
  run: { test: { file: test/normal-case.test.ts, name: counts its own COMMIT } }

- id: prepared-claim-not-stored
  file: src/normal-case.ts
  anchor: |2-
      slot.claimPrepared();
      s.writes.push(s.setup.journal.slot(slot));
  replacement: |2-
      slot.claimPrepared();
  story: >-
    P is kept only in memory. After a restart, the replica stops sending COMMIT, and its VIEW-CHANGE omits committed
    requests.

- id: prepared-counts-the-primary-twice
  file: src/normal-case.ts
  anchor: "isImplied ? table.weightOf(s.primaryOf(accepted.view))"
  replacement: "isImplied ? 2 * table.weightOf(s.primaryOf(accepted.view))"
  story: >
    Prepared with 2f messages that include duplicates: the primary's pre-prepare counts once more as its prepare.

- id: checkpoint-digest-ignored
  file: src/checkpointing.ts
  anchor: "const same = [...votes].filter(([, vote]) => hashKey(vote.digest) === key);"
  replacement: "const same = [...votes];"
  story: >-
    CHECKPOINTs are matched regardless of digest, so the certificate is invalid and a replica that relays it appears
    Byzantine.
  run: { test: { file: test/byzantine.test.ts, name: a CHECKPOINT with another digest does not count } }

- id: reply-cache-answers-the-latest
  file: ../../sdk/consensus-kit/src/operations/ledger.ts
  anchor: "return { operation, place, key, result, index: earlier || this.index };"
  replacement: "return { operation, place, key, result, index: this.index };"
  story: >-
    The reply cache (OSDI 4.1) answers a retry with the latest log position instead of the original one.
  run: { nodes: 4, workload: { timeout: 5000, readPercent: 5 }, faults: { loss: 0.1, partition-symmetric: 12 } }

- id: new-view-forgets-what-was-executed
  file: src/views/view-change-handlers.ts
  anchor: "prepared: slots.flatMap((slot) => slot.preparedClaim ?? []),"
  replacement: "prepared: slots.flatMap((slot) => (slot.number > s.executed ? (slot.preparedClaim ?? []) : [])),"
  story: >
    A VIEW-CHANGE leaves out what its sender has executed already, as if the others had too: the new view orders something else there.

- id: prepared-only-in-the-last-view
  file: src/slots.ts
  anchor: |2-
        this.prepared = false;
        for
  replacement: |2-
        this.prepared = false;
        this.preparedClaim = null;
        for
  story: >
    P is emptied when a view is left. What was prepared in it is lost although it may be committed at others.

- id: new-view-from-the-lowest-checkpoint
  file: src/views/view-change.ts
  anchor: "one.statement.number > best.statement.number ? one : best"
  replacement: "one.statement.number < best.statement.number ? one : best"
  story: >-
    The new view starts at the lowest checkpoint. Replicas with a higher one report nothing below it, so they appear to
    have prepared nothing there.

- id: no-new-view-timeout
  file: src/views/view-change-handlers.ts
  anchor: "s.viewDeadline ??= s.now + viewTimeout(s);"
  replacement: ""
  story: >
    No timer runs between VIEW-CHANGE and NEW-VIEW (OSDI 4.5.2): when the next primary is faulty too, the cluster stops.

- id: view-change-not-retransmitted
  file: src/recovery/status.ts
  anchor: "if (own?.view === s.view && !knows) sendGated(s, from, { t: 'VIEW-CHANGE', change: own }, s.viewToken);"
  replacement: ""
  story: >-
    A lost VIEW-CHANGE is never retransmitted.

- id: numbers-reused-after-restart
  file: src/recovery/restoring.ts
  anchor: "s.assigned = Math.max(s.assigned, number);"
  replacement: ""
  story: >-
    A restarted primary reassigns sequence numbers that it has already used, which is equivocation.

- id: incarnation-not-stored
  file: src/recovery/restoring.ts
  anchor: "s.persistRunNumber();"
  replacement: ""
  story: >-
    A restarted replica numbers its requests from one again, so the others drop them as duplicates.

- id: votes-not-retransmitted
  file: src/recovery/status.ts
  anchor: |2-
          sendOwnVote(s, phase, number, from);

  replacement: ""
  story: >-
    Lost PREPAREs and COMMITs are never retransmitted.

- id: ignores-own-evidence
  file: src/executing.ts
  anchor: "if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);"
  replacement: "if (result === 'accused' && bundle.origin !== s.setup.self) decideAccusation(s, bundle.origin, operation.value);"
  story: >-
    A replica ignores its own accusations in the log, so it starts the next epoch with different members than its peers.
  run: { nodes: 4, attackers: [equivocating], seal: true }

- id: convicts-without-verifying
  file: ../../sdk/governance/src/guard/evidence-register.ts
  anchor: "if (valid !== true || this.hasProvenFault(evidence.culprit)) continue;"
  replacement: "if (this.hasProvenFault(evidence.culprit)) continue;"
  story: >-
    An accused member loses its vote even if the signatures are invalid, so one Byzantine member can remove all others.
  run: { nodes: 4, attackers: [impersonating], seal: true }

- id: older-new-view-entered
  file: src/views/view-change-handlers.ts
  anchor: "if (newView.view < s.view || (newView.view === s.view && s.active)) return;"
  replacement: ""
  story: >-
    A replica moves to a later view while a NEW-VIEW is being verified, and then enters the older view anyway.

- id: older-checkpoint-becomes-stable
  file: src/checkpointing.ts
  anchor: |2-
      if (number <= s.slots.low) return;
      s.stable = proof;
  replacement: |2-
      s.stable = proof;
  story: >-
    An older checkpoint certificate replaces the stable one, so the watermarks move back over a discarded log.

- id: late-messages-raise-suspicion
  file: src/state.ts
  anchor: "watermark: null,"
  replacement: "watermark: 'malformed',"
  story: >-
    Messages outside the watermarks (OSDI 4.3) raise suspicion, so honest replicas that are behind or ahead are
    quarantined.

- id: view-begun-without-its-requests
  file: src/views/view-change-handlers.ts
  anchor: "if (!s.chosen.every((key) => hasBatch(s, key))) return;"
  replacement: ""
  story: >-
    The new primary starts a view without having its batches. It counts as having pre-prepared them but never reports
    so. One backup prepares with a Byzantine replica's help, and no later view can satisfy condition A2.

- id: new-view-sent-before-durable
  file: src/recovery/status.ts
  anchor: if (s.viewChanged) return;
  replacement: ""
  story: >-
    A peer that asks in the step in which the NEW-VIEW is built receives it before it is durable. After a power loss,
    the primary builds a different one.
  run: { test: { file: test/restart.test.ts, name: never loses a NEW-VIEW } }

- id: prepares-of-other-digests-count
  file: src/normal-case.ts
  anchor: "if (!table.isByzantineQuorum(primary + tally.good))"
  replacement: "if (!table.hasByzantineQuorum([s.primaryOf(accepted.view), ...slot.prepares.keys()]))"
  story: >
    Only prepares are counted by number and not by digest. Commits still are, so nothing wrong is executed: two replicas merely claim, for
    the next view, to have prepared different requests.
  run: { nodes: 4, attackers: [equivocating], faults: none }

- id: stable-checkpoint-stores-local-digest
  file: src/checkpointing.ts
  anchor: |2-
      s.assigned = Math.max(s.assigned, number);
      checkAgainstStable(s);
  replacement: |2-
      s.assigned = Math.max(s.assigned, number);
      checkAgainstStable(s);
      s.stable = { ...proof, statement: { ...proof.statement, digest: s.log.chainAt(s.executed) ?? proof.statement.digest } };
  story: >-
    The stable certificate is stored with the replica's current digest instead of the signed one. This shows only when a
    view change uses it.
  run: { nodes: 4, faults: none }

- id: view-change-without-pre-vote
  file: src/views/pre-vote.ts
  anchor: "if (reason !== null && hasSupport(s, reason)) return leave(s, reason);"
  replacement: "if (reason !== null) return leave(s, reason);"
  story: >-
    A replica leaves its view as soon as it times out (OSDI 4.4). After a short isolation, it cannot vote until the
    others change the view too.
  run: { test: { file: test/rejoin.test.ts, name: enters the view whose NEW-VIEW it missed } }

- id: straggler-never-readmitted
  file: src/views/pre-vote.ts
  anchor: " || s.stragglers.isDue(s.now, sender)"
  replacement: ""
  story: >-
    Nobody follows a replica that has left its view alone, so it stays unready for good, even after a restart.
  run: { test: { file: test/rejoin.test.ts, name: is followed in an idle cluster } }

- id: readmission-without-backoff
  file: src/views/stragglers.ts
  anchor: "const since = Math.max(now, this.#readmissions.get(member)?.backoffUntil ?? now);"
  replacement: "const since = now;"
  story: >-
    Every straggler is readmitted after the same wait, so one Byzantine backup can unseat each primary in turn.
  run: { test: { file: test/rejoin.test.ts, name: is followed a second time after a backoff } }

- id: read-from-a-third
  file: ../../sdk/consensus-kit/src/operations/quorum-reads.ts
  anchor: "return voters.isByzantineQuorum(weight);"
  replacement: "return voters.isOneThird(weight);"
  story: >-
    A read is answered after f + 1 matching replies, as a client's write is. The read-only optimization needs 2f + 1
    (TOCS 2002, section 6.1), because a Byzantine replica can confirm a lagging one's stale state.
  run:
    nodes: 4
    attackers: [misreporting]
    duration: 400000
    faults: { loss: 0.2 }
    workload: { clients: 8, readPercent: 85, think: [50, 2000] }

- id: read-ignores-votes
  file: ../../sdk/consensus-kit/src/operations/quorum-reads.ts
  anchor: "if (voted <= decided) weight +="
  replacement: "if (voted >= 0) weight +="
  story: >-
    A quorum of replies is taken as proof that the replica is up to date, as it is for a Raft leader. A lagging replica
    then serves stale reads.

- id: read-reports-executed
  file: src/state.ts
  anchor: "const voted = Math.max(this.highestPrepared, this.slots.low);"
  replacement: "const voted = this.executed;"
  story: >-
    A replica reports what it has executed instead of what it has voted for. A write that only its origin has executed
    is acknowledged, and a later read misses it.
  run:
    nodes: 4
    duration: 400000
    faults: { loss: 0.2 }
    workload: { clients: 8, readPercent: 85, think: [50, 2000] }

- id: read-forgets-votes-at-restart
  file: src/recovery/restoring.ts
  anchor: "if (stored.prepared !== null) s.highestPrepared = Math.max(s.highestPrepared, slot.number);"
  replacement: ""
  story: >-
    A restarted replica no longer reports the COMMITs that it sent before, so a read can miss an acknowledged write.
  run: { test: { file: test/restart.test.ts, name: reports its earlier COMMITs } }

- id: failover-without-quorum
  file: src/views/pre-vote.ts
  anchor: "reason === 'unreachable' ? table.hasByzantineQuorum(members) : table.hasOneThird(members)"
  replacement: "table.hasOneThird(members)"
  story: >-
    A lost connection counts like a timeout, so a Byzantine backup unseats a healthy primary whenever another backup
    reconnects.
  run: { test: { file: test/failover.test.ts, name: keeps its view if a Byzantine backup joins } }

- id: unproven-claim-chosen
  file: src/views/view-change.ts
  anchor: "return table.hasByzantineQuorum(backers) ? { claim, votes } : null;"
  replacement: "return { claim, votes };"
  story: >-
    A new view trusts a claim that over a third of the weight makes, as in TOCS. Those members can then replace a
    committed batch, and no two of their messages conflict.
  run: { test: { file: test/accountability.test.ts, name: a claim that nobody has voted for } }

- id: unsigned-reports-trusted
  file: src/recovery/transfer.ts
  anchor: "s.setup.shape.proves || !isExecutedByHonestPeer"
  replacement: "!isExecutedByHonestPeer"
  story: >-
    A lagging replica executes the log that over a third of the weight reports. Those members can then cause a fork
    without signing anything.
  run: { test: { file: test/accountability.test.ts, name: by reporting that they have } }
