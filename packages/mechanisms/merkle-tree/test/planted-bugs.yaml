# Mutations that the tests must detect. See test/planted-bugs/README.md.
- id: hash-of-the-key-only
  file: src/row.ts
  anchor: "writer.string(key).varint(counter).string(author).varint(sequence).u8(KINDS.indexOf(kind)).varint(size).raw(content);"
  replacement: "if (writer.length === 1) writer.string(key); else writer.string(key).varint(counter).string(author).varint(sequence).u8(KINDS.indexOf(kind)).varint(size).raw(content);"
  story: >-
    ferrosa#47. The leaf hash covers only the key, so replicas with different values have equal roots and never repair.
- id: leaves-combined-by-xor
  file: src/search-tree.ts
  anchor: |2-
      return writer.hash();
    }

    export function leafOf
  replacement: |2-
      const sum = new Uint8Array(32);
      for (let i = 0; i <= rows; i++) {
        childAt(i)?.forEach((byte, k) => (sum[k]! ^= byte));
        if (i < rows) leafAt(i).forEach((byte, k) => (sum[k]! ^= byte));
      }
      return sum;
    }

    export function leafOf
  story: >-
    ferrosa#339. Leaf hashes are combined by XOR, so changes can cancel out and order is not covered.
- id: no-prefix-for-leaves
  file: src/row.ts
  anchor: "const writer = new ByteWriter().u8(0x00);"
  replacement: "const writer = new ByteWriter();"
  story: RFC 9162, section 2.1. Without domain separation between leaves and pages, the inside of a page can be passed off as a row.
- id: tombstones-left-out
  file: src/keyed-set.ts
  anchor: "this.#tree = put(this.#tree, row);"
  replacement: "this.#tree = row.kind === 'tombstone' ? remove(this.#tree, row.key) : put(this.#tree, row);"
  story: >-
    Tombstones are left out of the tree, so an older value that arrives later resurrects the key.
- id: last-range-skipped
  file: src/repair/range-diff.ts
  anchor: "if (child === null) continue;"
  replacement: "if (child === null || (i > 0 && i === answer.children.length - 1)) continue;"
  story: >-
    The diff skips the range after the last row of a page, so the vector covers rows that were never fetched.
- id: whole-ranges-streamed
  file: src/repair/range-diff.ts
  anchor: "own === null && level <= MAX_BULK_LEVEL ? 'rows' : 'page'"
  replacement: "'rows'"
  story: >-
    scylladb#2299. If one row of a range differs, all its rows are sent. The result is correct, but costs as much as the
    whole set.
- id: known-rows-fetched
  file: src/repair/range-diff.ts
  anchor: "const own = findLeaf(tree, summary.key);"
  replacement: "const own = findLeaf<Row>(null, summary.key);"
  story: >-
    Every row of a differing page is fetched, including those that are equal or newer locally.
- id: repair-ends-with-open-ranges
  file: src/repair/pull-session.ts
  anchor: "return this.#ranges.length + this.#keys.length + ranges.length + keys.length === 0;"
  replacement: "return this.#keys.length + ranges.length + keys.length === 0;"
  story: >-
    A repair ends while ranges are still open, so the peer's vector is adopted without its rows.
- id: vector-without-the-rows
  file: src/merkle-tree.ts
  anchor: "if (sameBytes(root, rootHash(this.set.tree))) return"
  replacement: "if (this.set.tombstoneCount > 1) return"
  story: >-
    A peer's vector is adopted without comparing roots, so the missing rows are never requested.
- id: no-tie-break
  file: src/versions.ts
  anchor: "return compareVersions(b, a) || b.sequence - a.sequence;"
  replacement: "return Math.floor(b.counter / 1000) - Math.floor(a.counter / 1000);"
  story: >-
    Last-writer-wins has no tie-break, so replicas keep whichever of two writes with equal counters arrived first.
- id: received-rows-do-not-advance-clock
  file: src/keyed-set.ts
  anchor: "      this.#see(row);\n      this.#replace"
  replacement: "      if (row.author === this.#members[0]) this.#see(row);\n      this.#replace"
  story: >-
    Lamport 1978. Received rows do not advance the clock, so a deleted key can be rewritten with a version older than
    its tombstone.
- id: collects-tombstones-without-waiting
  file: src/tombstones.ts
  anchor: "    if (!covers(stable, this.#stage.barrier)) return null;\n"
  replacement: ""
  story: >-
    A tombstone is collected as soon as it is stable, so an older write in flight resurrects the key. This is why
    go-ds-crdt#228 keeps tombstones forever.
  run: { nodes: 5, config: { collectIntervalMs: 100, antiEntropyIntervalMs: 400 }, workload: { keys: 4, clients: 6 }, faults: { loss: 0.3, partition-partial: 6 } }
- id: uncoordinated-tombstone-collection
  file: src/keyed-set.ts
  anchor: "if (kind === 'erase') this.#erasures++;"
  replacement: "if (kind === 'erase' || (kind === 'tombstone' && this.#size % 5 === 0)) this.#erasures++;"
  story: >-
    Each replica collects tombstones independently, so replicas with equal vectors have different roots and repair each
    other forever.
- id: collected-rows-stay-on-disk
  file: src/image-writer.ts
  anchor: "for (const key of erased) this.output.delete(image.rowKey(key));"
  replacement: ""
  story: >-
    A collected tombstone is not deleted from disk and reappears after a restart.
- id: sender-vector-recorded-for-all
  file: src/merkle-tree.ts
  anchor: "for (const [k, row] of matrix.entries()) this.acknowledge(k, row);"
  replacement: "for (const k of matrix.keys()) this.acknowledge(k, matrix[sender]!);"
  story: >-
    The sender's vector is recorded for all members, so tombstones are collected before they are stable.
- id: gap-in-an-authors-rows
  file: src/keyed-set.ts
  anchor: "return row.sequence === this.#vector[this.#members.indexOf(row.author)]! + 1;"
  replacement: "return row.sequence > this.#vector[this.#members.indexOf(row.author)]!;"
  story: >-
    An out-of-order row is applied immediately, so the vector covers rows that never arrived.
- id: bulk-load-changes-tree-shape
  file: src/search-tree.ts
  anchor: "const level = levelOf(row.key);\n    const before"
  replacement: "const level = Math.min(1, levelOf(row.key));\n    const before"
  story: >-
    A bulk-loaded tree has a different shape than an incrementally built one, so equal sets have different roots.
- id: page-merge-loses-rows
  file: src/search-tree.ts
  anchor: "const middle = concatenate(a.children.at(-1)!, b.children[0]!);"
  replacement: "const middle = b.children[0]!;"
  story: >-
    Removing a row merges the pages on either side and loses the last rows of the left one.
- id: stale-page-hash
  file: src/search-tree.ts
  anchor: "return { level, leaves, children, hash: null };"
  replacement: "return { level, leaves, children, hash: level > 0 && leaves.length === 1 ? (children[0]?.hash ?? null) : null };"
  story: >-
    A modified page keeps the cached hash of its predecessor.
- id: sent-before-it-is-durable
  file: ../../sdk/consensus-kit/src/convergence/stable-output.ts
  anchor: "this.#effects.send(to, bytes, { lane, after: this.#lastToken });"
  replacement: "this.#effects.send(to, bytes, { lane });"
  story: >-
    A row is sent before it is durable. After a crash, its sequence number is reused, and sets with equal vectors
    differ.
- id: clock-record-not-written
  file: src/image-writer.ts
  anchor: "    this.output.put(image.CLOCK, image.encodeClock(set));\n  }\n\n  row("
  replacement: "  }\n\n  row("
  story: >-
    Rows are persisted without the vector, so a restarted member reuses sequence numbers.
- id: hidden-page-treated-as-empty
  file: src/verification/set-proofs.ts
  anchor: "if (isClosed(page)) return false;"
  replacement: "if (isClosed(page)) return true;"
  story: >-
    The verifier treats an unrevealed page as empty, so a prover can deny any row.
- id: consistency-proof-omits-pages
  file: src/verification/set-proofs.ts
  anchor: "return at < changes.length && (high === null || changes[at]!.key <= high);"
  replacement: "return at < changes.length && (high === null || changes[at]!.key < high);"
  story: >-
    The pages next to a removed row are not revealed, so a valid consistency proof fails to verify.
  run: { nodes: 3, faults: none, config: { collectIntervalMs: 200 }, workload: { keys: 24 } }
- id: clone-shares-collector
  file: src/tombstones.ts
  anchor: "clone(): TombstoneCollector {"
  replacement: "clone(): TombstoneCollector { return this;"
  story: >-
    A clone shares its tombstone collector with the original and changes its timers.
  run: { check: clone }
- id: tombstone-read-as-value
  file: src/requests/serve.ts
  anchor: "return row?.kind === 'value' ? [{ value: row.value }] : [];"
  replacement: "return row === undefined || row.counter % 3 === 0 ? [] : [{ value: row.value }];"
  story: >-
    A deleted key reads as an empty value until its tombstone is collected.
- id: forged-by-a-relay
  file: ../../sdk/consensus-kit/src/authorship.ts
  anchor: "isGenuine: verdict.valid };"
  replacement: "isGenuine: true };"
  story: >-
    The result of signature verification is ignored, so a relay can forge rows.
  run: { nodes: 4, config: { authentication: signatures }, attackers: [impersonating], seal: false }
