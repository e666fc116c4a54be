# Mutations that the tests must detect. See test/planted-bugs/README.md.
- id: read-without-write-back
  file: src/operations.ts
  anchor: if (node.quorums.isWrite(operation.stored)) return;
  replacement: for (const peer of [node.self, ...node.peers]) operation.stored.add(peer);
  story: >-
    A read skips the write-back, so a later read can return an older value. This is why Dynamo's R + W > N is not
    linearizable.
- id: fast-path-ignores-tags
  file: src/operations.ts
  anchor: if (compareRegisters(register, found) >= 0) operation.stored.add(member);
  replacement: operation.stored.add(member);
  story: >-
    The fast path counts every member that replied as holding the newest register, whatever its tag.
- id: fast-path-of-a-read-quorum
  file: src/operations.ts
  anchor: if (node.quorums.isWrite(operation.stored)) return;
  replacement: if (node.quorums.isRead(operation.stored)) return complete(node, operation);
  story: >-
    The write-back is skipped when a read quorum agrees, even if it is smaller than a write quorum.
  run: { nodes: 4, config: { readPercent: 50, writePercent: 51, faultyStores: 0 }, workload: { keys: 1 }, faults: { loss: 0.05, delay: 0.1, partition-symmetric: 6, crash: 3 } }
- id: tags-without-a-writer
  file: src/register.ts
  anchor: "return order !== 0 || a.tag.ts === 0 ? order : compareBytes(a.value, b.value);"
  replacement: "return order === 0 ? order : a.tag.ts - b.tag.ts;"
  story: >-
    Tags are compared without the writer, so replicas keep whichever of two writes with equal timestamps arrived first.
- id: write-with-a-stale-tag
  file: src/operations.ts
  anchor: "const found = largest([registerOf(node, operation.key), ...operation.replies.values()]);"
  replacement: const found = registerOf(node, operation.key);
  story: >-
    A write derives its tag from the local replica instead of the read quorum, so it is ordered before completed writes.
- id: two-writes-at-once-with-one-tag
  file: src/operations.ts
  anchor: "const found = largest([registerOf(node, operation.key), ...operation.replies.values()]);"
  replacement: const found = largest(operation.replies.values());
  story: >-
    Two concurrent writes of one node choose the same tag.
- id: quorums-do-not-intersect
  file: src/config.ts
  anchor: "percent === null ? table.isMajority(weight) : weight * 100 >= percent * table.total;"
  replacement: "percent === null ? 2 * weight >= table.total : weight * 100 >= percent * table.total;"
  story: >-
    With R + W = n, the two halves of an even cluster are disjoint quorums (Gifford 1979).
  run: { nodes: 4 }
- id: acknowledged-before-disk
  file: src/operations.ts
  anchor: "send(node, from, { type: 'store-reply', boot, id }, gateOf(node, key));"
  replacement: "send(node, from, { type: 'store-reply', boot, id }, 'none');"
  story: >-
    A replica acknowledges a write before it is durable and loses it in a crash.
- id: query-answered-before-durable
  file: src/operations.ts
  anchor: "register, room }, gateOf(node, key), lane);"
  replacement: "register, room }, 'none', lane);"
  story: >-
    A replica answers a query with a register that is not durable, and a read counts it towards a write quorum.
- id: own-replica-counts-before-disk
  file: src/operations.ts
  anchor: if (!isDurable(node, operation.key)) continue;
  replacement: ""
  story: >-
    The coordinator counts its own replica as soon as any disk write completes.
  run: { nodes: 3, config: { faultyStores: 0 }, diskLatency: [500, 30000], workload: { clients: 8, keys: 1, think: [100, 2000] }, faults: { slow-disk: 6, crash: 14, power-cut: 2, partition-symmetric: 4 } }
- id: durable-after-earlier-flush
  file: src/node.ts
  anchor: if (pending > node.fx.durable) continue;
  replacement: ""
  story: >-
    A register counts as durable when an earlier batch is (compare etcd#14370).
- id: tag-used-again-after-a-crash
  file: src/operations.ts
  anchor: const ts = Math.max(above, node.floor) + 1;
  replacement: const ts = above + 1;
  story: >-
    A writer that crashed between its phases reuses the tag for another value (compare Riak's dots and etcd#17780).
- id: tag-seen-before-its-reservation
  file: src/node.ts
  anchor: "return node.ceilingDirty ? 'step' : Math.max(node.ceilingToken, node.bootToken);"
  replacement: return 'none';
  story: >-
    A write is sent before its timestamp reservation is durable, so the next run reuses the timestamp.
  run: { nodes: 3, config: { faultyStores: 0 }, workload: { clients: 8, keys: 1, think: [100, 2000], readPercent: 50 }, diskLatency: [10000, 30000], latency: [200, 2000], faults: { power-cut: 24 } }
- id: answers-to-an-earlier-incarnation
  file: src/operations.ts
  anchor: |-
    const operation = m.boot === node.boot ? node.operations.get(m.id) : undefined;
      if (operation === undefined || operation.phase !== 'query') return;
  replacement: |-
    const operation = node.operations.get(m.id);
      if (operation === undefined || operation.phase !== 'query') return;
  story: >-
    Operation IDs restart after a crash, and a reply to the previous run is accepted for an unrelated operation.
  run: { nodes: 3, config: { faultyStores: 0 }, workload: { clients: 8, keys: 1, think: [100, 2000] }, faults: { crash: 30, slow-link: 10, delay: 0.5, reorder: 0.1 } }
- id: older-overwrites-newer
  file: src/node.ts
  anchor: if (order <= 0) return;
  replacement: if (order === 0) return;
  story: >-
    A replica keeps the register that arrived last instead of the newest. Under low concurrency, only the tag invariant
    detects this.
  run: { nodes: 5, config: { faultyStores: 0 }, seal: false, workload: { clients: 1, keys: 1, readPercent: 20 }, faults: { duplicate: 0.1, reorder: 0.1 }, duration: 300000 }
- id: aborted-write-reported-as-rejected
  file: src/answers.ts
  anchor: "if (operation.kind === 'write' && operation.phase === 'store') node.fx.resolve(operation.ticket, { kind: 'unknown' });"
  replacement: "if (operation.ticket < 0) node.fx.resolve(operation.ticket, { kind: 'unknown' });"
  story: >-
    A write that is aborted in its store phase is reported as rejected, although later reads can return it.
  run: { config: { operationTimeoutMs: 30, retransmitMs: 10 }, faults: { loss: 0.2, partition-symmetric: 6 } }
- id: watchers-see-a-register-go-back
  file: src/operations.ts
  anchor: if (shown !== undefined && compareTags(chosen!.tag, shown) < 0) return;
  replacement: ""
  story: >-
    An overtaken write is delivered after the write that overtook it.
- id: clone-shares-open-operations
  file: src/copy.ts
  anchor: |-
    operations: new Map(
          [...node.operations].map(([id, operation]) => [
            id,
            { ...operation, replies: new Map(operation.replies), stored: new Set(operation.stored) },
          ]),
        ),
  replacement: "operations: node.operations,"
  story: >-
    A clone shares its open operations with the original, so the model checker sees impossible states.
  run: { check: clone }
- id: eventual-read-before-disk
  file: src/operations.ts
  anchor: answerRead(node, read, durableOf(node, key));
  replacement: answerRead(node, read, registerOf(node, key));
  story: >-
    An eventual read returns a value whose tag is not durably reserved. After a crash, the tag is reused for another
    value.
  run: { nodes: 3, config: { faultyStores: 0 }, diskLatency: [500, 30000], workload: { clients: 8, keys: 1, think: [100, 2000] }, faults: { slow-disk: 6, crash: 14, power-cut: 2, partition-symmetric: 4 } }
- id: majority-quorums-with-byzantine-replicas
  file: src/config.ts
  anchor: "const enough = (weight: number): boolean => 2 * weight > table.total + faulty;"
  replacement: "const enough = (weight: number): boolean => 2 * weight > table.total;"
  story: >-
    Majority quorums are used with Byzantine replicas, so two quorums may share only a faulty one (Malkhi and Reiter
    1998).
  run: { members: [{ id: n1, weight: 2 }, { id: n2, weight: 1 }, { id: n3, weight: 1 }, { id: n4, weight: 1 }], config: { faultyStores: 1 }, attackers: [amnesiac], seal: false, workload: { keys: 1, clients: 6, think: [100, 4000] }, faults: { partition-partial: 8, partition-symmetric: 8, loss: 0.05 } }
