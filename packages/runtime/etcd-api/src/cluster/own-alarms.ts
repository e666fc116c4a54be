/** @file The conditions of one node that etcd calls alarms. They report a state, and do not block any request. */
import { codes } from '@hypersync/base';
import type { Node } from '@hypersync/host';

export const ALARMS = ['NOSPACE', 'CORRUPT'] as const;

export type Alarm = (typeof ALARMS)[number];

/** A store with less free space than this share of its quota is full, even before it refuses a write. */
const FULL_SHARE = 0.001;

/** More free space than any write needs. */
const AMPLE_BYTES = 16 * 1024 * 1024;

/** Derives this node's alarms from the state of its store and its disk. */
export class OwnAlarms implements Disposable {
  readonly #node: Node;
  /** The least free space since the store last refused a write of this node, or null if space has been freed since. */
  #leastFree: number | null = null;

  constructor(node: Node) {
    this.#node = node;
    node.record.storeFullListeners.add(this.#onRefusal);
  }

  /** Returns the alarms that hold now. It ends `NOSPACE` if the store has gained space, so call it regularly. */
  evaluate(): readonly Alarm[] {
    const space = this.#space;
    if (space !== null && this.#leastFree !== null) this.#leastFree = space.free > this.#leastFree ? null : space.free;
    const isFull = this.#leastFree !== null || (space !== null && space.free < space.quota * FULL_SHARE);
    const { integrity, isMember } = this.#node;
    const fault = isMember ? this.#node.fault : null;
    const isCorrupt = integrity.report.damage.length > 0 || fault?.code === codes.storageCorrupt;
    return ALARMS.filter((alarm) => (alarm === 'NOSPACE' ? isFull : isCorrupt));
  }

  /**
   * Whether the store could have refused a write. It is used to check another member's alarm, because that member may
   * be faulty.
   */
  get mayBeFull(): boolean {
    return (this.#space?.free ?? AMPLE_BYTES) < AMPLE_BYTES;
  }

  /** Forgets the writes that were refused so far. */
  disarm(): void {
    this.#leastFree = null;
  }

  [Symbol.dispose](): void {
    this.#node.record.storeFullListeners.delete(this.#onRefusal);
  }

  /**
   * Notes that the store has refused a write. A store that is at least half empty does not count as full, however large
   * the write was.
   */
  readonly #onRefusal = (): void => {
    const space = this.#space;
    if (space !== null && space.free < space.quota / 2) this.#leastFree = space.free;
  };

  get #space(): { readonly free: number; readonly quota: number } | null {
    const status = this.#node.ended === null ? this.#node.store.status : null;
    return status === null ? null : { free: status.quotaBytes - status.bytes, quota: status.quotaBytes };
  }
}
