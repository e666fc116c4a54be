# Deliberate bugs, swapped in as files are loaded; see test/planted-bugs/README.md. OSDI: Castro, Liskov 1999; TOCS: the same, 2002.
- id: prepared-with-a-third
  file: src/normal-case.ts
  anchor: "if (!table.isByzantineQuorum(primary + tally.good))"
  replacement: "if (!table.isOneThird(primary + tally.good))"
  story: >
    Prepared with f+1 instead of 2f+1. Two requests are prepared at one view and number as soon as a primary tells its backups two stories.

- id: votes-of-other-digests-count
  file: src/slots.ts
  anchor: "if (vote.view !== view || vote.key !== key) continue;"
  replacement: "if (vote.view !== view) continue;"
  story: >
    Votes are counted by number and not by digest: backups that were told different requests believe that they agree.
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
  file: src/view-change.ts
  anchor: "if (chosen !== undefined) return chosen.digest;"
  replacement: ""
  story: >
    The new view does not look into P and starts with null requests: what was committed before is lost.

- id: view-change-not-joined
  file: src/view-change-handlers.ts
  anchor: "const leaving = [...s.changes.values()].filter(({ view }) => view >= s.view);"
  replacement: "const leaving = [...s.changes.values()].filter(({ view }) => view === s.view);"
  story: >
    Only those who want exactly this view count for the wait. Replicas that the network has led into different views then wait for each
    other for ever, since each one's older messages are gone.

- id: watermark-not-advanced
  file: src/slots.ts
  anchor: |2-
        this.#low = low;
        const gone
  replacement: |2-
        const gone
  story: >
    A stable checkpoint does not move the watermarks: the log fills up and nothing is ordered any more.

- id: checkpoint-with-a-third
  file: src/checkpointing.ts
  anchor: "if (!s.setup.table.hasByzantineQuorum(signatures.keys())) return;"
  replacement: "if (!s.setup.table.hasOneThird(signatures.keys())) return;"
  story: >
    A checkpoint counts as stable with f+1 votes. Others do not accept such a proof, and what it forgets may be needed.

- id: said-before-durable
  file: src/outbox.ts
  anchor: "s.fx.send(to, encodeMessage(message, s.setup.shape), { after: token });"
  replacement: "s.fx.send(to, encodeMessage(message, s.setup.shape));"
  story: >
    Messages do not wait for the disk. After a power cut the replica does not know what it said, and says something else.

- id: own-commit-counts-before-durable
  file: src/outbox.ts
  anchor: |2-
      if (token > s.fx.durable) s.undurableCommits.push({ number: statement.number, view: statement.view, token });
      else countOwnCommit
  replacement: |2-
      countOwnCommit
  story: >
    A replica counts its own commit while the claim behind it may still be lost, and answers a client on the strength of it.
  run: { nodes: 4, attackers: [amnesiac], faults: { crash: 12, loss: 0.2 }, diskLatency: [100, 20000] }

- id: prepared-claim-not-stored
  file: src/normal-case.ts
  anchor: |2-
      slot.claimPrepared();
      s.writes.push(s.setup.journal.slot(slot));
  replacement: |2-
      slot.claimPrepared();
  story: >
    P is kept in memory only. After a restart the replica says COMMIT no more, and its VIEW-CHANGE forgets what is committed.

- id: prepared-counts-the-primary-twice
  file: src/normal-case.ts
  anchor: "const primary = table.weightOf(s.primaryOf(accepted.view));"
  replacement: "const primary = 2 * table.weightOf(s.primaryOf(accepted.view));"
  story: >
    Prepared with 2f messages that include duplicates: the primary's pre-prepare counts once more as its prepare.

- id: checkpoint-digest-ignored
  file: src/checkpointing.ts
  anchor: "const same = [...votes].filter(([, vote]) => hashKey(vote.digest) === key);"
  replacement: "const same = [...votes];"
  story: >
    Checkpoints of one number are taken as equal whatever their digest says: the proof is none, and whoever passes it on looks like a liar.
  run: { nodes: 4, attackers: [mutating], config: { checkpointInterval: 1, watermarkWindow: 4 }, faults: { loss: 0.1, partition-symmetric: 12 }, duration: 1000000 }

- id: reply-cache-answers-the-latest
  file: ../../consensus-kit/src/operations/ledger.ts
  anchor: "return { operation, place, key, result, index: earlier || this.index };"
  replacement: "return { operation, place, key, result, index: this.index };"
  story: >
    The reply cache (OSDI 4.1) does not remember what was answered: a repetition is told the latest place in the log instead of its own.
  run: { nodes: 4, workload: { timeout: 5000, readPercent: 5 }, faults: { loss: 0.1, partition-symmetric: 12 } }

- id: new-view-forgets-what-was-executed
  file: src/view-change-handlers.ts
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
  file: src/view-change.ts
  anchor: "one.statement.number > best.statement.number ? one : best"
  replacement: "one.statement.number < best.statement.number ? one : best"
  story: >
    The new view starts at the lowest of the checkpoints. Those with a higher one claim nothing below it, and are taken to have prepared nothing there.

- id: new-primary-waited-for-for-ever
  file: src/view-change-handlers.ts
  anchor: "s.viewDeadline ??= s.now + viewTimeout(s);"
  replacement: ""
  story: >
    No timer runs between VIEW-CHANGE and NEW-VIEW (OSDI 4.5.2): when the next primary is faulty too, the cluster stops.

- id: view-change-said-once
  file: src/status.ts
  anchor: "if (own?.view === s.view && !knows) sendGated(s, from, { t: 'VIEW-CHANGE', change: own }, s.viewToken);"
  replacement: ""
  story: >
    A VIEW-CHANGE that the network lost is never said again.

- id: numbers-reused-after-restart
  file: src/restoring.ts
  anchor: "s.assigned = Math.max(s.assigned, number);"
  replacement: ""
  story: >
    A primary that restarts does not look up which numbers it has given away, and gives them away again: it looks like an equivocator, and is one.

- id: incarnation-not-stored
  file: src/restoring.ts
  anchor: "s.bootToken = s.fx.persist([journal.incarnation(incarnation)]);"
  replacement: ""
  story: >
    A replica that restarts numbers its requests from one again: the others take them for repetitions, and its clients wait in vain.

- id: votes-said-once
  file: src/status.ts
  anchor: |2-
          sendOwnVote(s, phase, number, from);

  replacement: ""
  story: >
    Prepares and commits that the network lost are never said again.

- id: convicted-by-hearsay-of-others-only
  file: src/executing.ts
  anchor: "if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);"
  replacement: "if (result === 'accused' && bundle.origin !== s.setup.self) decideAccusation(s, bundle.origin, operation.value);"
  story: >
    What a replica has put into the log itself it does not take from the log: it convicts others than its peers do, and the next epoch
    begins with different members.
  run: { nodes: 4, attackers: [equivocating], seal: true }

- id: accused-is-convicted
  file: ../../governance/src/guard/docket.ts
  anchor: "if (valid !== true || this.isConvicted(evidence.culprit)) continue;"
  replacement: "if (this.isConvicted(evidence.culprit)) continue;"
  story: >
    Whoever is accused in the log loses its vote, whatever came out when the signatures were checked: one liar empties the next epoch.
  run: { nodes: 4, attackers: [impersonating], seal: true }

- id: older-new-view-entered
  file: src/view-change-handlers.ts
  anchor: "if (newView.view < s.view || (newView.view === s.view && s.active)) return;"
  replacement: ""
  story: >
    While the signatures of a NEW-VIEW are checked, its receiver may leave for a later view. It enters the old one all the same, and takes back
    that it has left it.

- id: older-checkpoint-becomes-stable
  file: src/checkpointing.ts
  anchor: |2-
      if (number <= s.slots.low) return;
      s.stable = proof;
  replacement: |2-
      s.stable = proof;
  story: >
    Any proof of a checkpoint is taken as the last one: the watermarks go back, and numbers are used again whose log is forgotten.

- id: late-messages-are-charged
  file: src/state.ts
  anchor: "watermark: null,"
  replacement: "watermark: 'malformed',"
  story: >
    Messages outside the watermarks (OSDI 4.3) are charged to their sender, as if only liars sent such: who lags behind, or is ahead, is
    quarantined for it.

- id: view-begun-without-its-requests
  file: src/view-change-handlers.ts
  anchor: "if (!s.chosen.every((key) => hasBatch(s, key))) return;"
  replacement: ""
  story: >
    Found here by simulation. The new primary starts a view with requests that it does not hold: it counts as having pre-prepared them and
    never says so, one backup prepares with the help of a liar, and no later view ever finds enough who know of it.

- id: new-view-told-as-it-is-made
  file: src/status.ts
  anchor: if (s.viewChanged) return;
  replacement: ""
  story: >
    Found here by simulation. Whoever asks for the view in the very step in which the new primary makes it gets the NEW-VIEW before it is on
    disk: a power cut, and the primary makes another one.

- id: prepares-of-other-digests-count
  file: src/normal-case.ts
  anchor: "if (!table.isByzantineQuorum(primary + tally.good))"
  replacement: "if (!table.hasByzantineQuorum([s.primaryOf(accepted.view), ...slot.prepares.keys()]))"
  story: >
    Only prepares are counted by number and not by digest. Commits still are, so nothing wrong is executed: two replicas merely claim, for
    the next view, to have prepared different requests.
  run: { nodes: 4, attackers: [equivocating], faults: none }

- id: stable-checkpoint-of-our-own
  file: src/checkpointing.ts
  anchor: |2-
      s.assigned = Math.max(s.assigned, number);
      checkAgainstStable(s);
  replacement: |2-
      s.assigned = Math.max(s.assigned, number);
      checkAgainstStable(s);
      s.stable = { ...proof, statement: { ...proof.statement, digest: s.log.chainAt(s.executed) ?? proof.statement.digest } };
  story: >
    The proof is kept, and beside it the digest of where this replica stands by now. Nobody notices until a view change has to rest on it.
  run: { nodes: 4, faults: none }
