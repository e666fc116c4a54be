import { sameBytes } from '@hypersync/consensus-kit';
import type { StateWriter } from '@hypersync/consensus-kit';
import type { Row } from '../row.ts';
import { put, rootHash, type Tree } from '../search-tree.ts';
import { storedForm } from '../versions.ts';

/**
 * Snapshots retained per peer, because the first request arrives a round trip after the offer. Each costs only the
 * pages that have changed since.
 */
const TREES_PER_PEER = 16;
/** Offers without a request after which the last-read snapshot is released, lest it grow into a full second copy. */
const OFFERS_UNREAD = 256;

interface Served {
  readonly root: Uint8Array;
  readonly tree: Tree;
}

interface Offers {
  /** The snapshot that the peer read last. It does not count against `TREES_PER_PEER`. */
  readonly read: Served | null;
  /** Number of offers since that read. */
  readonly since: number;
  readonly offered: readonly Served[];
}

const NOTHING: Offers = { read: null, since: 0, offered: [] };

/** Snapshots of the trees announced in digests, so that a peer can finish a repair while writes continue. */
export class ServedTrees {
  #byPeer = new Map<number, Offers>();

  /** Retains a snapshot for the peer, evicting the oldest if there are too many. */
  offer(peer: number, tree: Tree): void {
    const root = rootHash(tree);
    const { read, since, offered } = this.#byPeer.get(peer) ?? NOTHING;
    const others = offered.filter((served) => !sameBytes(served.root, root));
    this.#byPeer.set(peer, {
      read: since < OFFERS_UNREAD ? read : null,
      since: since + 1,
      offered: [...others, { root, tree }].slice(-TREES_PER_PEER),
    });
  }

  /** Returns the snapshot with this root, or undefined if it was never offered or has been evicted. */
  find(peer: number, root: Uint8Array): Tree | undefined {
    const { read, offered } = this.#byPeer.get(peer) ?? NOTHING;
    const found = [read, ...offered].find((served) => served !== null && sameBytes(served.root, root));
    if (found) this.#byPeer.set(peer, { read: found, since: 0, offered });
    return found?.tree;
  }

  /** Replaces a write with its signed version in every snapshot. That changes no hash. */
  sign(signed: Row): void {
    const update = (served: Served): Served => {
      const row = storedForm(served.tree, signed);
      return row === null ? served : { root: served.root, tree: put(served.tree, row) };
    };
    for (const [peer, { read, since, offered }] of this.#byPeer) {
      this.#byPeer.set(peer, { read: read === null ? null : update(read), since, offered: offered.map(update) });
    }
  }

  clone(): ServedTrees {
    const copy = new ServedTrees();
    copy.#byPeer = new Map(this.#byPeer);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#byPeer, (writer, { read, since, offered }) =>
      writer.varint(since).list(read === null ? offered : [read, ...offered], (inner, { root }) => inner.raw(root)),
    );
  }
}
