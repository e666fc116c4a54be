# Each stands for a bug that a replicated store with Merkle trees has had, or that a paper warns of.
- id: hash-of-the-key-only
  file: src/row.ts
  anchor: "writer.string(key).varint(counter).string(author).varint(sequence).u8(KINDS.indexOf(kind)).varint(size).raw(content);"
  replacement: "if (writer.length === 1) writer.string(key); else writer.string(key).varint(counter).string(author).varint(sequence).u8(KINDS.indexOf(kind)).varint(size).raw(content);"
  story: ferrosa#47. The leaf covers the key and nothing else, so replicas that differ in values or versions have the same root and repair nothing.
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
  story: ferrosa#339. Leaves are combined by exclusive or, so that two changes can cancel each other out, and order and place count for nothing.
- id: no-prefix-for-leaves
  file: src/row.ts
  anchor: "const writer = new ByteWriter().u8(0x00);"
  replacement: "const writer = new ByteWriter();"
  story: RFC 9162, section 2.1. Without domain separation between leaves and pages, the inside of a page can be passed off as a row.
- id: tombstones-left-out
  file: src/keyed-set.ts
  anchor: "this.#tree = put(this.#tree, row);"
  replacement: "this.#tree = row.kind === 'tombstone' ? remove(this.#tree, row.key) : put(this.#tree, row);"
  story: Tombstones are not part of the tree. The root says nothing of them, and an older value that arrives later brings the key back.
- id: last-range-skipped
  file: src/range-diff.ts
  anchor: "if (child === null) continue; // a row"
  replacement: "if (child === null || (i > 0 && i === answer.children.length - 1)) continue; // a row"
  story: The comparison leaves out what lies behind the last row of a page, and the reader counts as having what it has never looked at.
- id: whole-ranges-streamed
  file: src/range-diff.ts
  anchor: "mode: own === null ? 'rows' : 'page'"
  replacement: "mode: 'rows'"
  story: scylladb#2299. One row of a range differs, and all of its rows are sent. The result is right, and costs as much as the set.
- id: known-rows-fetched
  file: src/range-diff.ts
  anchor: if (newer > 0) keys.push(summary);
  replacement: keys.push(summary);
  story: Of a page that differs every row is fetched, also those that are the same or newer here.
- id: ends-before-all-is-read
  file: src/pull-session.ts
  anchor: "return this.#ranges.length + this.#keys.length + ranges.length + keys.length === 0;"
  replacement: "return this.#keys.length + ranges.length + keys.length === 0;"
  story: A repair is declared done while ranges are still to be looked into; the vector of the other side is taken over without its rows.
- id: vector-without-the-rows
  file: src/merkle-tree.ts
  anchor: "if (sameBytes(root, rootHash(this.#set.tree))) return this.#take([], vector);"
  replacement: "if (this.#set.tombstoneCount > 1) return this.#take([], vector);"
  story: Somebody else's progress is taken for one's own without looking whether the roots are equal. What is missing is never asked for again.
- id: ties-go-to-who-comes-first
  file: src/row.ts
  anchor: "return a.author < b.author ? -1 : a.author > b.author ? 1 : 0;"
  replacement: "return 0;"
  story: Two members write a key under the same counter, and each replica keeps what it saw first (last-writer-wins without a tie-break).
- id: clock-not-moved-by-what-is-seen
  file: src/keyed-set.ts
  anchor: "    this.#see(row);\n      const current"
  replacement: "    if (row.author === this.#members[0]) this.#see(row);\n      const current"
  story: Lamport 1978. A clock that is not moved by what arrives gives a write an older version than what its author has seen. What was deleted comes back under a version older than its tombstone.
- id: collected-as-soon-as-known
  file: src/tombstones.ts
  anchor: "    if (!covers(stable, this.#stage.barrier)) return null;\n"
  replacement: ""
  story: A tombstone goes once everybody has it, although an older write may still be on its way (go-ds-crdt#228 keeps them for ever for this reason). The write arrives, and the key is back.
  run: { nodes: 5, config: { collectIntervalMs: 100, antiEntropyIntervalMs: 400 }, workload: { keys: 4, clients: 6 }, faults: { loss: 0.3, partition-partial: 6 } }
- id: collected-by-each-for-itself
  file: src/keyed-set.ts
  anchor: "if (row.kind !== 'tombstone' || !this.#isCollected(row)) continue;"
  replacement: "if (row.kind !== 'tombstone' || !(this.#isCollected(row) || row.counter % 5 === 0)) continue;"
  story: A replica drops tombstones when it likes. Sets that have seen the same writes have different roots, and repair each other for ever.
- id: collected-rows-stay-on-disk
  file: src/image-writer.ts
  anchor: "for (const key of erased) this.#output.delete(image.rowKey(key));"
  replacement: ""
  story: A collected tombstone stays on the disk, and is there again after a restart, where everybody else has none.
- id: acknowledged-for-somebody-else
  file: src/merkle-tree.ts
  anchor: "for (const [k, row] of matrix.entries()) this.#acknowledge(k, row);"
  replacement: "for (const k of matrix.keys()) this.#acknowledge(k, matrix[sender]!);"
  story: What the sender of a digest has is taken for what everybody has, so tombstones go that some member has not seen.
- id: gap-in-an-authors-rows
  file: src/keyed-set.ts
  anchor: "return row.sequence === this.#vector[this.#members.indexOf(row.author)]! + 1;"
  replacement: "return row.sequence > this.#vector[this.#members.indexOf(row.author)]!;"
  story: A row that comes too early is taken in as if the ones before it were there. The vector then counts what never arrived.
- id: shape-depends-on-the-way
  file: src/search-tree.ts
  anchor: "const level = levelOf(row.key);\n    const before"
  replacement: "const level = Math.min(1, levelOf(row.key));\n    const before"
  story: Trees that are built at once, after a restart, have another shape than trees that grew. Equal sets have different roots (history independence is lost).
- id: half-a-page-is-joined
  file: src/search-tree.ts
  anchor: "const middle = concatenate(a.children.at(-1)!, b.children[0]!);"
  replacement: "const middle = b.children[0]!;"
  story: When a row goes, the pages to its left and right become one; the rows at the end of the left one are lost.
- id: stale-page-hash
  file: src/search-tree.ts
  anchor: "return { level, leaves, children, hash: null };"
  replacement: "return { level, leaves, children, hash: level > 0 && leaves.length === 1 ? (children[0]?.hash ?? null) : null };"
  story: The memo of a page's hash is carried over to a page that is another one (a cache that is not invalidated).
- id: sent-before-it-is-durable
  file: ../../consensus-kit/src/convergence/stable-output.ts
  anchor: "this.#effects.send(to, bytes, { lane, after: this.#lastToken });"
  replacement: "this.#effects.send(to, bytes, { lane });"
  story: A row leaves before the disk has it. After a crash its author gives the same number to another one, and two sets with equal vectors differ.
- id: clock-record-not-written
  file: src/image-writer.ts
  anchor: "    this.#output.put(image.CLOCK, image.encodeClock(set));\n  }\n\n  row("
  replacement: "  }\n\n  row("
  story: Rows are on the disk, the vector that counts them is not. A restarted member numbers its writes from the beginning.
- id: absence-of-what-is-not-shown
  file: src/set-proofs.ts
  anchor: "if (isClosed(page)) return false;"
  replacement: "if (isClosed(page)) return true;"
  story: A light client believes that nothing lies in a page of which it was shown only the hash; whoever serves it can deny any row.
- id: consistency-shows-too-little
  file: src/set-proofs.ts
  anchor: "return at < changes.length && (high === null || changes[at]!.key <= high);"
  replacement: "return at < changes.length && (high === null || changes[at]!.key < high);"
  story: The pages beside a row that goes are not shown, although they grow together. The proof of an honest collection does not verify.
  run: { nodes: 3, faults: none, config: { collectIntervalMs: 200 }, workload: { keys: 24 } }
- id: copies-share-their-collector
  file: src/merkle-tree.ts
  anchor: "copy.#collector = this.#collector.clone();"
  replacement: "copy.#collector = this.#collector;"
  story: A copy of the state (for search, twins or a snapshot) moves the original's timers.
  run: { check: clone }
- id: tombstone-goes-on-being-a-value
  file: src/merkle-tree.ts
  anchor: "const values = row?.kind === 'value' ? [row.value] : [];"
  replacement: "const values = row === undefined || row.counter % 3 === 0 ? [] : [row.value];"
  story: What a read shows depends on more than the row; a deleted key reads as an empty value until its tombstone is collected.
- id: forged-by-a-relay
  file: ../../consensus-kit/src/authorship.ts
  anchor: "isGenuine: verdict.valid };"
  replacement: "isGenuine: true };"
  story: Signatures are verified, and nobody looks at the answer. Who passes on a tree puts rows into it that its authors never wrote.
  run: { nodes: 4, config: { authentication: signatures }, attackers: [impersonating], seal: false }
