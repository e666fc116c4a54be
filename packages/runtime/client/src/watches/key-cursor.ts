import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import type { StoreConnection } from '@hypersync/network';
import type { Cursor } from './resumable-watch.ts';

/**
 * The position of a key watch. All nodes report the changes of a revision in the same order, so within a revision that
 * spans batches it skips as many as it has delivered.
 */
export class KeyCursor implements Cursor<KeyWatchBatch, KeyWatchBatch> {
  readonly #connection: StoreConnection;
  readonly #request: KeyWatchRequest;
  /** All changes up to this revision have been delivered. Null until a node has confirmed the watch. */
  #revision: number | null = null;
  /** The number of delivered changes that are later than `#revision`. */
  #partial = 0;
  /** The number of changes that the current node will still repeat. */
  #repeated = 0;
  /** Whether the current node has sent its first batch. */
  #isConfirmed = false;

  constructor(connection: StoreConnection, request: KeyWatchRequest) {
    this.#connection = connection;
    this.#request = request;
  }

  open(): AsyncIterableIterator<KeyWatchBatch> {
    this.#repeated = this.#partial;
    this.#isConfirmed = false;
    return this.#connection.watchKeys(
      this.#revision === null ? this.#request : { ...this.#request, revision: this.#revision + 1 },
    );
  }

  /** Moves the cursor past a batch. Returns the part that is new to the application, or null if nothing is. */
  advance({ changes: all, revision }: KeyWatchBatch): KeyWatchBatch | null {
    const isResumed = !this.#isConfirmed && this.#revision !== null;
    this.#isConfirmed = true;
    if (isResumed) return null;
    const changes = all.slice(this.#repeated);
    this.#repeated -= all.length - changes.length;
    const isAdvanced = revision !== this.#revision;
    const incomplete = changes.filter(({ entry }) => entry.modRevision > revision).length;
    this.#partial = incomplete + (isAdvanced ? 0 : this.#partial);
    this.#revision = revision;
    return changes.length > 0 || all.length === 0 || isAdvanced ? { changes, revision } : null;
  }

  /** A mechanism without revisions keeps no history, and each of its members has its own order of changes. */
  interrupt(cause: HyperSyncError): void {
    if (this.#revision !== 0 || this.#request.revision) return;
    throw new HyperSyncError(codes.watchInterrupted, `The watch may have missed changes. ${cause.message}`, { cause });
  }
}
