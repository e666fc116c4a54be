import type { KeyChange, KeyWatchBatch } from '@hypersync/kv-model';
import { toJson } from '../bytes-as-json.ts';
import { errorOf, problemOf } from '../problem.ts';
import type { StreamedEvent } from '../streams.ts';
import { invalidRequest } from './parameters.ts';
import { entryAsJson } from './responses.ts';

/**
 * What a client has received: every change up to `revision`, and the first `changes` of the next revision. As an event
 * ID it is `<revision>` or `<revision>-<changes>`, so a connection may break in the middle of a transaction.
 */
export interface WatchCursor {
  readonly revision: number;
  readonly changes: number;
}

/** @throws HS-2306 if the ID is not from a key watch. */
export function parseEventId(id: string): WatchCursor {
  const [, revision, changes = 0] = /^(\d{1,15})(?:-(\d{1,15}))?$/.exec(id) ?? [];
  if (revision === undefined)
    throw invalidRequest('The Last-Event-ID header is not the ID of an event of a key watch.');
  return { revision: Number(revision), changes: Number(changes) };
}

/** The events of a batch are written together until their JSON has this length. */
const GROUP_LENGTH = 16 * 1024;

/** The JSON of each change, which many watches share. An entry is freed together with its change. */
const encodedChanges = new WeakMap<KeyChange, string>();

/**
 * The events of a key watch, in groups that are written together. It is not an async generator, because a generator
 * cannot be ended while it awaits.
 */
export class KeyEvents implements AsyncIterableIterator<readonly StreamedEvent[]> {
  readonly #watch: AsyncIterableIterator<KeyWatchBatch>;
  readonly #resumed: WatchCursor | null;
  /** It starts below revision 0, so that the first batch always advances it. */
  #cursor: WatchCursor = { revision: -1, changes: 0 };
  #pending: Iterator<StreamedEvent>;

  /** @param first The batch that has already been taken from `watch`. */
  constructor(watch: AsyncIterableIterator<KeyWatchBatch>, first: KeyWatchBatch, resumed: WatchCursor | null) {
    this.#watch = watch;
    this.#resumed = resumed;
    this.#pending = this.#eventsOf(first);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Never rejects. An error ends the watch, and becomes its last event. */
  async next(): Promise<IteratorResult<readonly StreamedEvent[]>> {
    try {
      for (;;) {
        const group = this.#nextGroup();
        if (group.length > 0) return { value: group };
        const batch = await this.#watch.next();
        if (batch.done === true) return batch;
        this.#pending = this.#eventsOf(batch.value);
      }
    } catch (thrown) {
      await this.return();
      return { value: [{ event: 'problem', data: problemOf(errorOf(thrown)) }] };
    }
  }

  async return(): Promise<IteratorResult<readonly StreamedEvent[]>> {
    await this.#watch.return?.();
    return { done: true, value: undefined };
  }

  #nextGroup(): StreamedEvent[] {
    const group: StreamedEvent[] = [];
    for (let length = 0; length < GROUP_LENGTH;) {
      const event = this.#pending.next();
      if (event.done === true) break;
      group.push(event.value);
      length += event.value.json?.length ?? 0;
    }
    return group;
  }

  *#eventsOf({ changes, revision }: KeyWatchBatch): Generator<StreamedEvent> {
    for (const [i, change] of changes.entries()) {
      const { modRevision } = change.entry;
      // Without revisions, the ID only shows that a client is reconnecting.
      if (modRevision === 0) {
        yield { id: 0, event: change.type, json: encodeChange(change) };
        continue;
      }

      const earlier = this.#cursor.revision === modRevision - 1 ? this.#cursor.changes : 0;
      const isLast = modRevision <= revision && changes[i + 1]?.entry.modRevision !== modRevision;
      this.#cursor = isLast
        ? { revision: modRevision, changes: 0 }
        : { revision: modRevision - 1, changes: earlier + 1 };
      const wasSent = this.#resumed?.revision === modRevision - 1 && earlier < this.#resumed.changes;
      if (!wasSent) yield { id: this.#id, event: change.type, json: encodeChange(change) };
    }
    if (changes.length > 0) return;
    if (revision > this.#cursor.revision) this.#cursor = { revision, changes: 0 };
    yield { id: this.#id, event: 'progress', data: { revision } };
  }

  /** The ID never goes back behind the one that the client resumed with. */
  get #id(): string {
    const { revision, changes } = this.#cursor;
    const sent = Math.max(changes, this.#resumed?.revision === revision ? this.#resumed.changes : 0);
    return sent === 0 ? String(revision) : `${revision}-${sent}`;
  }
}

/** Returns the JSON of a change. It is encoded once for all watches that share it. */
function encodeChange(change: KeyChange): string {
  let json = encodedChanges.get(change);
  if (json === undefined) encodedChanges.set(change, (json = JSON.stringify(changeAsJson(change))));
  return json;
}

function changeAsJson({ type, entry, previous }: KeyChange): object {
  return {
    key: toJson(entry.key),
    revision: entry.modRevision,
    ...(type === 'put' && { entry: entryAsJson(entry) }),
    ...(previous && { previous: entryAsJson(previous) }),
  };
}
