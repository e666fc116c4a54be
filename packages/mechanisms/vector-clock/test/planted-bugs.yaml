# Mutations that the tests must detect. See test/planted-bugs/README.md.
- id: delivers-across-counter-gap
  file: src/causal-broadcast.ts
  anchor: "return event.counter === this.#delivered[event.author]! + 1 && covers(this.#delivered, event.past);"
  replacement: "return event.counter > this.#delivered[event.author]! && covers(raised(this.#delivered, event.author, event.counter), event.past);"
  story: >-
    Birman, Schiper and Stephenson 1991, rule 2. The delivery condition accepts any later counter, so an author's events
    are delivered out of order.
- id: causes-of-others-not-checked
  file: src/causal-broadcast.ts
  anchor: "return event.counter === this.#delivered[event.author]! + 1 && covers(this.#delivered, event.past);"
  replacement: "return event.counter === this.#delivered[event.author]! + 1;"
  story: >-
    Only FIFO order is checked, so a reply can be delivered before the event that caused it.
- id: merged-before-the-check
  file: src/causal-broadcast.ts
  anchor: "    if (!this.#isNext(event)) {\n      this.#hold(event);"
  replacement: "    this.#delivered = joinVectors(this.#delivered, event.past);\n    if (!this.#isNext(event)) {\n      this.#hold(event);"
  story: >-
    A message's vector is merged before the delivery check, so the check always passes and the skipped events are never
    delivered.
- id: pruned-before-stable
  file: src/causal-broadcast.ts
  anchor: "meetVectors([unwanted, applied])"
  replacement: "meetVectors([this.#delivered, applied])"
  story: >-
    An event is pruned before all members have it, so a member that missed it cannot be repaired.
- id: pruned-before-handed-over
  file: src/causal-broadcast.ts
  anchor: "meetVectors([unwanted, applied])"
  replacement: "unwanted"
  story: >-
    An event is pruned before the application has received it, so a crash in between loses it.
- id: one-entry-per-server
  file: src/dotted-store.ts
  anchor: "const kept = this.survivors(event.key, event);"
  replacement: "const kept = this.survivors(event.key, event).filter((old) => old.author !== author);"
  story: >-
    Version vectors have one entry per server and no dots. If two clients write concurrently through one server, one
    value is silently lost.
- id: sibling-explosion
  file: src/dotted-store.ts
  anchor: "const kept = this.survivors(event.key, event);"
  replacement: "const kept = this.read(event.key).filter((old) => old.author === author || !isCovered(old, event.context));"
  story: >-
    As in Riak before 2.0, values written through one server count as concurrent although the writers had read them, so
    siblings multiply.
- id: put-replaces-unread-siblings
  file: src/commands.ts
  anchor: "seen?.vector ?? replica.broadcast.delivered"
  replacement: "replica.broadcast.delivered"
  story: >-
    A put replaces all local siblings instead of those that its client had read, so concurrent values are lost.
- id: dot-used-twice
  file: src/replica.ts
  anchor: "    this.#hasClockChanged = true;\n    if (event.session !== NO_SESSION_ID)"
  replacement: "    if (event.session !== NO_SESSION_ID)"
  story: >-
    The local counter is not persisted with the event. After a restart, a dot is reused and replicas diverge.
- id: put-before-its-context
  file: src/vector-clock.ts
  anchor: "if (needs === null ||"
  replacement: "if (needs === null || isWrite(request.command) ||"
  story: >-
    A node accepts a put before it has delivered the put's context, so the put precedes its causes.
- id: read-before-its-session
  file: src/vector-clock.ts
  anchor: "if (needs === null ||"
  replacement: "if (needs === null || !isWrite(request.command) ||"
  story: >-
    Terry et al. 1994. A client that moves to another node loses read-your-writes and monotonic reads.
- id: put-before-its-session
  file: src/admission.ts
  anchor: "if (input.after === undefined)"
  replacement: "if (input.after === undefined || isWrite(command))"
  story: >-
    Terry et al. 1994, monotonic writes. A client's second write, at another node, is concurrent with its first, so both
    remain as siblings.
- id: sender-vector-recorded-for-all
  file: src/vector-clock.ts
  anchor: "for (const [k, row] of matrix.entries()) this.broadcast.acknowledge(k, row);"
  replacement: "for (const k of matrix.keys()) this.broadcast.acknowledge(k, matrix[sender]!);"
  story: >-
    Wuu and Bernstein 1984. The sender's vector is recorded for all members, so the stable vector is too high.
  run: { faults: {} }
- id: sent-before-it-is-durable
  file: ../../sdk/consensus-kit/src/convergence/stable-output.ts
  anchor: "this.#effects.send(to, bytes, { lane, after: this.#lastToken });"
  replacement: "this.#effects.send(to, bytes, { lane });"
  story: >-
    An event is sent before it is durable. After a crash, its author reuses the dot.
- id: not-redelivered-after-restart
  file: src/replica.ts
  anchor: "for (const event of this.broadcast.since(restored.applied)) this.#deliver(event);"
  replacement: ""
  story: >-
    Events that were durable but had not reached the application are not redelivered after a crash.
- id: siblings-not-on-disk
  file: src/image-writer.ts
  anchor: "else this.output.put(image.siblingsKey(key), record);"
  replacement: ""
  story: >-
    The clock is persisted without the siblings, so a value is missing after a restart.
- id: buffer-without-a-bound
  file: src/causal-broadcast.ts
  anchor: "this.#pendingCount >= this.#limits.maxPendingEvents ||"
  replacement: ""
  story: >-
    The causal buffer is unbounded, so one missing event can exhaust the memory.
  run: { nodes: 3, workload: { clients: 8, think: [50, 500] }, faults: { loss: 0.2, reorder: 0.3 } }
- id: deliverable-events-stay-buffered
  file: src/causal-broadcast.ts
  anchor: "if (event === undefined || !this.#isNext(event)) continue;"
  replacement: "if (event === undefined || author === 1 || !this.#isNext(event)) continue;"
  story: >-
    When a gap closes, the buffer is not checked for all authors. Deliverable events stay buffered, and retransmissions
    are ignored as duplicates.
- id: clone-shares-store
  file: src/replica.ts
  anchor: "copy.store = this.store.clone();"
  replacement: "copy.store = this.store;"
  story: >-
    A clone shares its store with the original and modifies it.
  run: { check: clone }
- id: forged-by-a-relay
  file: ../../sdk/consensus-kit/src/authorship.ts
  anchor: "isGenuine: verdict.valid };"
  replacement: "isGenuine: true };"
  story: >-
    The result of signature verification is ignored, so a relay can alter events.
  run: { nodes: 5, config: { authentication: signatures }, attackers: [mutating, mutating], seal: false, faults: { loss: 0.3, partition-symmetric: 6 } }
- id: states-in-the-order-of-arrival
  file: src/dotted-store.ts
  anchor: "return [...this.#siblings].sort(([a], [b]) => (a < b ? -1 : 1));"
  replacement: "return [...this.#siblings];"
  story: >-
    The final state depends on the order of arrival, so members start the next epoch with different states.
