# Mutations that the tests must detect. See test/planted-bugs/README.md.
- id: delta-without-its-interval
  file: src/replica-state.ts
  anchor: return covers(this.#vector, delta.base);
  replacement: return delta.base.length > 0;
  story: >-
    Almeida, Shoker and Baquero 2018, definition 5. A delta is joined without its base, so the vector covers mutations
    that never arrived.
- id: removal-takes-concurrent-adds
  file: src/replica-state.ts
  anchor: for (const entry of added) this.#add(entry);
  replacement: |-
    for (const old of [...removed]) {
          for (const other of this.node(old.name, old.path)!.addsOf(old.field)) if (!removed.includes(other)) removed.push(other);
        }
        for (const entry of added) this.#add(entry);
  story: >-
    A remove deletes all local adds of the element instead of only the observed ones, so replicas that get a concurrent
    add later diverge.
- id: counter-share-not-per-member
  file: src/types/counter.ts
  anchor: const own = entries.filter((entry) => entry.author === self && isWritableShare(entry));
  replacement: const own = entries.filter((entry) => entry.author >= Math.min(self, 0));
  story: >-
    Counter shares are not kept per member. Two members continue from the same share, which is then counted twice.
- id: counter-share-drops-total
  file: src/types/counter.ts
  anchor: const plus = before.plus + Math.max(amount, 0);
  replacement: const plus = Math.max(amount, 0);
  story: >-
    A new counter share omits the total of the share that it replaces.
- id: collects-unstable-tombstone
  file: src/sequence/tombstone-tracker.ts
  anchor: takeCovered(this.#fresh, known)
  replacement: takeCovered(this.#fresh, heard)
  story: >-
    A tombstone is collected before all members have seen the deletion, so a concurrent insertion next to it has no
    parent.
- id: collects-tombstone-with-insert-in-flight
  file: src/sequence/tombstone-tracker.ts
  anchor: "until: heard });"
  replacement: "until: known });"
  story: >-
    A tombstone is collected while an earlier insertion next to it is still in flight, so that insertion has no parent.
- id: never-collects-tombstones
  file: src/replica-state.ts
  anchor: if (stable.length > 0) this.#sequences.collect(stable);
  replacement: if (stable.length < 0) this.#sequences.collect(stable);
  story: >-
    yjs#741. Tombstones are never collected, so memory grows with everything ever written.
- id: child-does-not-inherit-sort-key
  file: src/sequence/sequence.ts
  anchor: child.key = run.key ?? dotAt(run, 0);
  replacement: child.key = run.key;
  story: >-
    The child of a collected tombstone does not inherit its key, so siblings sort differently on replicas that still
    have the tombstone.
  run: { nodes: 3, workload: { keys: 1 } }
- id: orders-siblings-by-arrival
  file: src/sequence/run.ts
  anchor: while (rank < siblings.length && siblings[rank]!.precedes(author, counter)) rank++;
  replacement: while (rank < siblings.length && counter + author > 0) rank++;
  story: >-
    Concurrent insertions at one position are ordered by arrival, so replicas diverge.
- id: repair-omits-tombstones
  file: src/sequence/sequence-store.ts
  anchor: if (!records.has(run)) records.set
  replacement: if (!records.has(run) && run.content !== null) records.set
  story: >-
    A repair omits tombstones, so their children arrive without a parent.
- id: persists-half-of-split-run
  file: src/sequence/sequence.ts
  anchor: |-
    this.#context.touched(run);
        this.#context.touched(second);
  replacement: this.#context.touched(second);
  story: >-
    Only the second half of a split run is persisted, so its elements are duplicated after a restart.
- id: collected-runs-stay-on-disk
  file: src/storage/image-writer.ts
  anchor: for (const dot of gone) this.output.delete(image.runKey(dot));
  replacement: ""
  story: >-
    Collected runs are not deleted from disk and reappear after a restart, without their parents.
- id: encodes-values-in-arrival-order
  file: src/object-tree.ts
  anchor: "return compareDots(entries.at(-1)!, entry) < 0 ? [...entries, entry] : [...entries, entry].sort(compareDots);"
  replacement: "return [...entries, entry].slice(compareDots(entry, entry));"
  story: >-
    Concurrent values are encoded in the order of arrival, so equal states read as different bytes.
- id: dots-used-again
  file: src/storage/image-writer.ts
  anchor: |-
    for (const entry of added) this.output.put(image.entryKey(entry), image.encodeEntry(entry));
        this.output.put(image.CLOCK, image.encodeClock(vector));
  replacement: for (const entry of added) this.output.put(image.entryKey(entry), image.encodeEntry(entry));
  story: >-
    The vector is not persisted with a change. After a restart, dots are reused and peers discard new mutations as
    duplicates.
- id: removal-without-a-dot
  file: src/edit.ts
  anchor: Math.max(first, start - 1)
  replacement: start - 1
  story: >-
    A removal does not advance the vector, so replicas with equal vectors differ and never repair.
- id: delta-log-omits-removals
  file: src/replication/delta-log.ts
  anchor: "return { delta: { since, base, upTo, entries, parts, kept, removed }, whole: false };"
  replacement: "return { delta: { since, base, upTo, entries, parts, kept, removed: removed.slice(0, 0) }, whole: false };"
  story: >-
    The delta log omits removals, although the receiver's vector then covers them.
- id: repeats-finished-transfer
  file: src/replication/transfer.ts
  anchor: if (interval !== null && covers(theirs, interval.upTo)) this.#outgoing = null;
  replacement: ""
  story: >-
    The sender keeps a prepared transfer that the receiver already has, and repeats it instead of sending the newer
    writes.
  run: { nodes: 2, latency: [60000, 90000] }
- id: full-state-omits-kept-dots
  file: src/replication/delta-log.ts
  anchor: const kept = normalised(state.aliveWithin(rangesBetween(zero, base)))!;
  replacement: const kept = normalised(state.aliveWithin(rangesBetween(base, base)))!;
  story: >-
    A full-state delta omits the list of kept dots, so the receiver discards its live entries.
- id: truncated-delta-log-treated-as-complete
  file: src/replication/delta-log.ts
  anchor: if (!covers(base, this.#start)) {
  replacement: if (!covers(upTo, this.#start)) {
  story: >-
    A truncated delta log is treated as complete, so a member that is far behind gets only the latest changes.
- id: root-ignores-removals
  file: src/replica-state.ts
  anchor: this.#sum.update(sign, entry);
  replacement: if (sign === 1) this.#sum.update(sign, entry);
  story: >-
    The root ignores removals, so equal states with different histories have different roots.
- id: remove-clears-the-map
  file: src/objects.ts
  anchor: dotsIn(node?.child(mutation.field) ?? null)
  replacement: dotsIn(node, [MAP])
  story: >-
    Removing a map field also removes its sibling fields.
- id: clone-shares-tombstones
  file: src/sequence/tombstone-tracker.ts
  anchor: copy.#fresh = [...this.#fresh];
  replacement: copy.#fresh = this.#fresh;
  story: >-
    A clone shares its list of pending tombstones with the original.
  run: { check: clone }
- id: fingerprint-omits-protocol-state
  file: src/crdt.ts
  anchor: this.replica.writeTo(state);
  replacement: return state.data(this.vector).digest();
  story: >-
    The fingerprint omits the protocol state, so the explorer confuses distinct states and stops early.
  run: { check: fingerprint }
