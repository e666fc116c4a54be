import type { KeyChange, KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import { digestOfChanges, keyRangeOf, type ChangesClaim } from '@hypersync/kv-model/claims';

/** A watch of the node's store. */
export interface OwnWatch {
  readonly isSynced: boolean;
  ready(): Promise<boolean>;
  poll(): Promise<KeyWatchBatch | null>;
  return?(): Promise<unknown>;
}

/** A client makes a claim about each of its watches every few seconds. */
const IDLE_MS = 30_000;
const MAX_CURSORS = 16_384;
/** A cursor that has read further ahead than this is closed, so that the cursors take little memory. */
const MAX_AHEAD_BYTES = 16 * 1024;

interface Cursor {
  readonly watch: OwnWatch;
  readonly expiry: NodeJS.Timeout;
  /** The first revision that is not complete, and how many of its changes have been confirmed. */
  from: number;
  skip: number;
  /** The changes that have been read from the watch and not yet claimed. */
  ahead: KeyChange[];
  /** The confirmed changes that the watch will still repeat. */
  repeated: number;
  /** Settles when the watch has started and the last check has ended. */
  idle: Promise<unknown>;
}

const sizeOf = ({ entry, previous }: KeyChange): number =>
  64 + entry.key.length + entry.value.length + (previous?.value.length ?? 0);

/**
 * Checks the claims about clients' key watches against watches of this member's own. Those stay open between claims, so
 * a claim costs no scan of the history, and a watch that keeps up survives a compaction.
 */
export class WatchChecks {
  readonly #open: (request: KeyWatchRequest) => OwnWatch;
  readonly #revision: () => number;
  readonly #cursors = new Map<string, Cursor>();

  constructor(open: (request: KeyWatchRequest) => OwnWatch, revision: () => number) {
    this.#open = open;
    this.#revision = revision;
  }

  /** @throws The errors of a watch. */
  check(claim: ChangesClaim): Promise<boolean> {
    const name = JSON.stringify([claim.watch, claim.key, claim.end, claim.previous]);
    const known = this.#cursors.get(name);
    const cursor = known?.from === claim.from && known.skip === claim.skip ? known : this.#openCursor(name, claim);
    cursor.expiry.refresh();
    const checked = cursor.idle.then(() => this.#compare(cursor, claim));
    // The caller gets the error.
    cursor.idle = checked.then(
      () => cursor.ahead.reduce((bytes, one) => bytes + sizeOf(one), 0) > MAX_AHEAD_BYTES && this.#close(name, cursor),
      () => this.#close(name, cursor),
    );
    return checked;
  }

  closeAll(): void {
    for (const [name, cursor] of this.#cursors) this.#close(name, cursor);
  }

  #openCursor(name: string, { from, skip, previous, ...range }: ChangesClaim): Cursor {
    const replaced =
      this.#cursors.size < MAX_CURSORS || this.#cursors.has(name) ? name : this.#cursors.keys().next().value!;
    if (this.#cursors.has(replaced)) this.#close(replaced, this.#cursors.get(replaced)!);
    const watch = this.#open({ ...keyRangeOf(range), revision: from, previous });
    const expiry = setTimeout(() => this.#close(name, cursor), IDLE_MS).unref();
    const cursor: Cursor = { watch, expiry, from, skip, ahead: [], repeated: skip, idle: watch.ready() };
    this.#cursors.set(name, cursor);
    return cursor;
  }

  #close(name: string, cursor: Cursor): void {
    if (this.#cursors.get(name) === cursor) this.#cursors.delete(name);
    clearTimeout(cursor.expiry);
    // No later claim matches a closed cursor.
    cursor.from = -1;
    void cursor.watch.return?.();
  }

  async #compare(cursor: Cursor, { from, skip, count, digest, to, isLatest }: ChangesClaim): Promise<boolean> {
    const isAtClaim = (): boolean => cursor.from === from && cursor.skip === skip;
    if (from === 0 || to < from - 1 || to > this.#revision()) return false;
    while (isAtClaim() && cursor.ahead.length <= count && !cursor.watch.isSynced) {
      if (!(await cursor.watch.ready())) return false;
      const { changes = [] } = (await cursor.watch.poll()) ?? {};
      cursor.ahead = cursor.ahead.concat(changes.slice(cursor.repeated));
      cursor.repeated = Math.max(0, cursor.repeated - changes.length);
    }
    const [claimed, next] = [cursor.ahead.slice(0, count), cursor.ahead[count]];
    if (!isAtClaim() || claimed.length < count || digestOfChanges(claimed) !== digest) return false;
    if (next !== undefined && (isLatest || next.entry.modRevision <= to)) return false;
    cursor.ahead = cursor.ahead.slice(count);
    cursor.skip = claimed.filter(({ entry }) => entry.modRevision > to).length + (to < from ? skip : 0);
    cursor.from = to + 1;
    return true;
  }
}
