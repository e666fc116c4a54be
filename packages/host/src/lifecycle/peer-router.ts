import type { Lane, NodeId } from '@hypersync/interface';

/** Of one sender: what a mechanism says in its first moments, and no more. */
const MOST_MESSAGES = 64;
const MOST_BYTES = 256 * 1024;

type Message = readonly [from: NodeId, epoch: number, bytes: Uint8Array, lane: Lane];

/**
 * What quicker members say in the next epoch while this one is still on its way there. Mechanisms repeat what is lost, but only after a while,
 * and clients would wait it out.
 */
export class EarlyMessages {
  readonly #bySender = new Map<NodeId, Message[]>();

  /** Copies it, or drops it as a network would. */
  keep(from: NodeId, epoch: number, bytes: Uint8Array, lane: Lane): void {
    const kept = this.#bySender.get(from) ?? [];
    const size = kept.reduce((sum, message) => sum + message[2].length, bytes.length);
    if (kept.length < MOST_MESSAGES && size <= MOST_BYTES)
      this.#bySender.set(from, [...kept, [from, epoch, bytes.slice(), lane]]);
  }

  /** Each sender's in their order. */
  take(): readonly Message[] {
    const all = [...this.#bySender.values()].flat();
    this.#bySender.clear();
    return all;
  }
}
