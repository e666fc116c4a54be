# Each stands for a bug that a CRDT library has had, or that one of the papers warns of.
- id: delta-without-its-interval
  file: src/replica-state.ts
  anchor: return covers(this.#vector, delta.base);
  replacement: return delta.base.length > 0;
  story: Almeida, Shoker, Baquero 2018, definition 5. A delta is joined into a state that lacks what came before it; the vector then claims what never arrived.
- id: removal-takes-concurrent-adds
  file: src/replica-state.ts
  anchor: for (const entry of removed) names.add(this.#remove(entry).name);
  replacement: |-
    for (const old of [...removed]) {
          for (const other of this.#tree.nodeFor(old).elements().get(old.field) ?? []) if (!removed.includes(other)) removed.push(other);
        }
        for (const entry of removed) names.add(this.#remove(entry).name);
  story: Remove wins. A removal takes every add of the element that is here, not just those that the remover had seen; who heard of the add later keeps it.
- id: share-of-everybody
  file: src/types/counter.ts
  anchor: const own = entries.filter((entry) => entry.author === self);
  replacement: const own = entries.filter((entry) => entry.author >= Math.min(self, 0));
  story: A counter that is not kept per member. One takes another's share over and goes on counting on it, while the other does the same; the amount counts twice.
- id: share-forgotten
  file: src/types/counter.ts
  anchor: "const { plus, minus } = before === undefined ? { plus: 0, minus: 0 } : readShare(before.payload);"
  replacement: "const { plus, minus } = { plus: 0 * (before?.counter ?? 0), minus: 0 };"
  story: The new share does not contain the old one, which it replaces. What was counted is lost.
- id: gone-before-all-know
  file: src/garbage.ts
  anchor: takeCovered(this.#fresh, known)
  replacement: takeCovered(this.#fresh, heard)
  story: Garbage is collected before it is stable. Somebody who has not heard of the deletion inserts beside the deleted element, and nobody else knows where that is.
- id: gone-before-neighbours-arrive
  file: src/garbage.ts
  anchor: "until: heard });"
  replacement: "until: known });"
  story: Everybody knows of the deletion, but not everybody has what was inserted beside the element before; that arrives and finds no place.
- id: garbage-stays
  file: src/replica-state.ts
  anchor: if (ripe.length > 0) this.#shelf.collect(ripe);
  replacement: if (ripe.length < 0) this.#shelf.collect(ripe);
  story: yjs#741. Deleted elements are kept for ever, and memory is that of everything ever written.
- id: heir-without-the-key
  file: src/sequence/sequence.ts
  anchor: child.key = run.key ?? dotAt(run, 0);
  replacement: child.key = run.key;
  story: An element takes the place of a collected one under its own key, not under that one's. Among siblings it then stands elsewhere than where the collected one still is.
  run: { nodes: 3, workload: { keys: 1 } }
- id: siblings-as-they-arrive
  file: src/sequence/run.ts
  anchor: while (rank < siblings.length && siblings[rank]!.precedes(author, counter)) rank++;
  replacement: while (rank < siblings.length && counter + author > 0) rank++;
  story: Two insert at one place at the same time, and each replica shows them in the order in which they came.
- id: places-of-the-deleted-untold
  file: src/sequence/shelf.ts
  anchor: if (!records.has(run)) records.set
  replacement: if (!records.has(run) && run.content !== null) records.set
  story: An answer leaves deleted elements out. What hangs on them arrives at a member that has never seen them.
- id: half-a-run-on-disk
  file: src/sequence/sequence.ts
  anchor: |-
    this.#ground.touched(run);
        this.#ground.touched(second);
  replacement: this.#ground.touched(second);
  story: When a run is cut, only its second half is written. After a restart the first one is as long as before, and elements are there twice.
- id: collected-but-on-disk
  file: src/image-writer.ts
  anchor: for (const dot of gone) this.#output.delete(image.runKey(dot));
  replacement: ""
  story: Collected runs stay in the durable image and rise after a restart, without those that they hung on.
- id: values-as-they-arrive
  file: src/object-tree.ts
  anchor: "return compareDots(entries.at(-1)!, entry) < 0 ? [...entries, entry] : [...entries, entry].sort(compareDots);"
  replacement: "return [...entries, entry].slice(compareDots(entry, entry));"
  story: The encoding of concurrent values follows the order in which they came. The same state reads as other bytes at another member.
- id: dots-used-again
  file: src/image-writer.ts
  anchor: |-
    for (const entry of added) this.#output.put(image.entryKey(entry), image.encodeEntry(entry));
        this.#output.put(image.CLOCK, image.encodeClock(vector));
  replacement: for (const entry of added) this.#output.put(image.entryKey(entry), image.encodeEntry(entry));
  story: The clock is not written with the change. After a restart dots are given out again, and others take the new mutation for the old one.
- id: removal-without-a-dot
  file: src/objects.ts
  anchor: const dots = plan.insert?.content.length ?? 1;
  replacement: "const dots = plan.insert?.content.length ?? (plan.add === undefined && plan.remove.length === 0 ? 0 : plan.add === undefined ? 0 : 1);"
  story: A removal changes the state and not the vector. Two members with one vector hold different states, and neither asks the other.
- id: answer-without-removals
  file: src/delta-log.ts
  anchor: "return { delta: { since, base, upTo, entries, parts, kept, removed }, whole: false };"
  replacement: "return { delta: { since, base, upTo, entries, parts, kept, removed: removed.slice(0, 0) }, whole: false };"
  story: The log gives what was added and forgets what was removed. The peer's vector says that it knows of the removal.
- id: asks-while-it-is-given
  file: src/crdt.ts
  anchor: if (isDue && !this.#transfers.isReceiving(now))
  replacement: if (isDue)
  story: A member that is being given a large state asks for it again, and the giver begins anew. Where a round trip takes as long as a round of anti-entropy it never gets all (found here).
  run: { nodes: 2, latency: [60000, 90000] }
- id: whole-state-is-all-new
  file: src/delta-log.ts
  anchor: const kept = normalised(state.tell(rangesBetween(zero, base)).alive)!;
  replacement: const kept = normalised(state.tell(rangesBetween(base, base)).alive)!;
  story: A whole state without the payloads that the peer has does not say which of them live either. The peer throws away what it had.
- id: log-reaches-back-for-ever
  file: src/delta-log.ts
  anchor: if (!covers(base, this.#start)) {
  replacement: if (!covers(upTo, this.#start)) {
  story: What the log has forgotten is taken for never having been. Whoever was away for long is told of the latest changes only.
- id: root-knows-no-removal
  file: src/replica-state.ts
  anchor: if (!this.#unsummed.added.delete(entry)) this.#unsummed.removed.push(entry);
  replacement: this.#unsummed.added.delete(entry);
  story: The digest follows additions only. Two equal states that came about differently have different roots.
- id: remove-clears-the-map
  file: src/objects.ts
  anchor: mutation.action === 'clear' || (mutation.action === 'remove' && field === mutation.field);
  replacement: mutation.action === 'clear' || (mutation.action === 'remove' && field >= mutation.field);
  story: The removal of a field takes fields beside it along, at every depth.
- id: copies-share-their-garbage
  file: src/garbage.ts
  anchor: copy.#fresh = [...this.#fresh];
  replacement: copy.#fresh = this.#fresh;
  story: A copy of the state shares a list with the original; what one collects, the other forgets.
  run: { check: clone }
- id: fingerprint-of-the-data-alone
  file: src/crdt.ts
  anchor: writeDelta(state, this.#state.whole());
  replacement: writeDelta(state, this.#state.whole()); return state.digest();
  story: The fingerprint covers the replicated data and nothing of the protocol around it. The explorer takes a member that waits for its disk for one that has answered, and looks no further.
  run: { check: fingerprint }
