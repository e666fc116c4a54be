import type { StateWriter, Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { INHERITED_COUNTER, sameDot, type KeyedSibling } from '../dotted-store.ts';
import { encodeAttestation, VERIFICATION } from '../event.ts';
import type { Replica } from '../replica.ts';
import type { MessageOf } from '../wire.ts';

/** A snapshot that nobody reads for this long is released. */
const LIFETIME: Micros = 30_000_000;
const NOTHING = new Uint8Array(0);

interface Served {
  readonly id: number;
  readonly vector: Vector;
  readonly items: readonly KeyedSibling[];
  readonly expires: Micros;
}

/** Serves each peer one snapshot in chunks. It shares its values with the store, and writes do not change it. */
export class SnapshotServer {
  #byPeer = new Map<number, Served>();

  /** Returns the requested chunk, or null if it cannot be served now. */
  serve(
    now: Micros,
    peer: number,
    { id, offset, has }: MessageOf<'fetch'>,
    replica: Replica,
  ): MessageOf<'chunk'> | null {
    const known = this.#byPeer.get(peer);
    if (known?.id !== id && offset > 0) return null;
    const { vector, items } =
      known?.id === id ? known : { vector: replica.broadcast.delivered, items: replica.store.items() };
    this.#byPeer.set(peer, { id, vector, items, expires: now + LIFETIME });

    const chunk: KeyedSibling[] = [];
    let budget = replica.config.maxBatchBytes;
    for (let at = offset; at < items.length && budget > 0; at++) {
      const { key, sibling } = items[at]!;
      const { author, counter } = sibling;
      // For a value that the peer has seen, the dot alone says that it still exists.
      const isKnown = has !== null && counter <= has[author]!;
      const item = isKnown ? { key, sibling: { author, counter, value: NOTHING } } : attested(items[at]!, replica);
      if (item === null) return null;
      const { value, attestation } = item.sibling;
      budget -=
        32 + 3 * key.length + value.length + (attestation === undefined ? 0 : VERIFICATION + attestation.length);
      chunk.push(item);
    }
    return { type: 'chunk', id, offset, vector, items: chunk, more: offset + chunk.length < items.length };
  }

  expire(now: Micros): void {
    for (const [peer, { expires }] of this.#byPeer) if (now >= expires) this.#byPeer.delete(peer);
  }

  clone(): SnapshotServer {
    const copy = new SnapshotServer();
    copy.#byPeer = new Map(this.#byPeer);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#byPeer, (writer, { id, vector, expires }) => writer.data([id, vector, expires]));
  }
}

/** Adds the signature of a local value that was signed after the snapshot was taken. Returns null if there is none. */
function attested(item: KeyedSibling, { config, store, broadcast }: Replica): KeyedSibling | null {
  const { key, sibling } = item;
  if (!config.signs || sibling.counter === INHERITED_COUNTER || sibling.attestation !== undefined) return item;
  const current = store.read(key).find((other) => sameDot(other, sibling));
  if (current?.attestation !== undefined) return { key, sibling: current };
  const event = broadcast.find(sibling.author, sibling.counter);
  if (event === null || event.signature.length === 0) return null;
  return { key, sibling: { ...sibling, attestation: encodeAttestation(event) } };
}
