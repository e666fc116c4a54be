import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { StoreWatch } from '@hypersync/host';
import type { KeyChange, KeyRange, KeyWatchBatch } from '@hypersync/kv-model';
import { clamp, keyValueOf, sizeOf } from './convert.ts';
import { hasCode } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { Event_EventType as EventType, WatchCreateRequest_FilterType as Filter } from './generated/rpc_pb.ts';
import type { EventSchema, WatchCreateRequest, WatchResponseSchema } from './generated/rpc_pb.ts';
import type { Fields } from './methods.ts';

export type WatchResponse = Omit<Fields<typeof WatchResponseSchema>, 'header'>;

/** The size at which etcd splits a response for a client that accepts fragments, by default. */
const FRAGMENT_BYTES = 2 * 1024 * 1024;
/** An upper bound on what encoding adds to the keys and values of an event. */
const EVENT_OVERHEAD_BYTES = 100;

export interface WatchDeps {
  readonly exchange: Exchange;
  readonly range: KeyRange;
  readonly progressMs: number;
  readonly send: (revision: number, response: WatchResponse) => void;
}

/** One watch of a stream. */
export class Watch {
  readonly #request: WatchCreateRequest;
  readonly #deps: WatchDeps;
  /** The first revision to report, or 0 for the next one. */
  readonly #start: number;
  #source: StoreWatch;
  #isStopped = false;
  #sentAt = performance.now();
  /** The error that ends the watch right after its creation. */
  #refusal: HyperSyncError | null = null;

  constructor(request: WatchCreateRequest, deps: WatchDeps) {
    this.#request = request;
    this.#deps = deps;
    this.#start = clamp(request.startRevision);
    this.#source = this.#open(this.#start);
  }

  /** Whether everything up to `revision`, the node's current one, has been sent. */
  isSyncedAt(revision: number): boolean {
    return this.#source.isSynced && revision >= this.#start - 1;
  }

  /** Resolves, once the watch has started, with the revision for the response that confirms it. */
  async start(): Promise<number> {
    try {
      const first = await this.#source.next();
      if (this.#start === 0 && first.done !== true) return first.value.revision;
    } catch (thrown) {
      if (hasCode(thrown, codes.revisionCompacted)) this.#refusal = errorFrom(thrown);
      else if (!hasCode(thrown, codes.futureRevision)) throw thrown;
      else if (!this.#isStopped) {
        // etcd waits for a future revision. The changes before it are dropped as they arrive.
        this.#source = this.#open(Number(errorFrom(thrown).details['revision']) + 1);
        await this.#source.next();
      }
    }
    return this.#deps.exchange.backend.revision;
  }

  /** Sends events until the watch is stopped. The events of one revision are never sent apart. */
  async run(): Promise<void> {
    if (this.#refusal !== null) throw this.#refusal;
    let held: readonly KeyChange[] = [];
    for await (const batch of this.#source) {
      if (this.#isStopped) return;
      held = this.#deliver(held, batch);
      if (held.reduce((sum, change) => sum + bytesOf(change), 0) > LIMITS.clientAnswerBytes)
        throw new HyperSyncError(
          codes.limitExceeded,
          `One revision has over ${LIMITS.clientAnswerBytes} bytes of events.`,
        );
      await this.#deps.exchange.drained();
    }
  }

  stop(): void {
    this.#isStopped = true;
    void this.#source.return?.();
  }

  #open(revision: number): StoreWatch {
    const { exchange, range, progressMs } = this.#deps;
    const { prevKv: previous, progressNotify } = this.#request;
    return exchange.backend.node.store.watch({
      ...range,
      revision,
      previous,
      progressMs: progressNotify ? progressMs : 0,
    });
  }

  /** Sends the revisions that are complete, and returns the changes of the one that is not. */
  #deliver(held: readonly KeyChange[], { changes, revision }: KeyWatchBatch): readonly KeyChange[] {
    const { filters, fragment, progressNotify } = this.#request;
    const isWanted = ({ type, entry }: KeyChange): boolean =>
      entry.modRevision >= this.#start && !filters.includes(type === 'put' ? Filter.NOPUT : Filter.NODELETE);
    const all = held.concat(changes.filter(isWanted));
    // The store reports no progress while there are changes, even if the filters drop them all.
    const isDue = changes.length === 0 || (progressNotify && performance.now() - this.#sentAt >= this.#deps.progressMs);
    if (all.length === 0 && isDue && revision >= this.#start - 1) this.#send(revision, {});
    const complete = all.filter(({ entry }) => entry.modRevision <= revision);
    const parts = split(complete, fragment ? FRAGMENT_BYTES : Number.POSITIVE_INFINITY);
    for (const part of parts) this.#send(revision, { events: part.map(eventOf), fragment: part !== parts.at(-1) });
    return all.slice(complete.length);
  }

  #send(revision: number, response: WatchResponse): void {
    this.#sentAt = performance.now();
    this.#deps.send(revision, response);
  }
}

function bytesOf({ entry, previous }: KeyChange): number {
  return EVENT_OVERHEAD_BYTES + sizeOf(entry) + (previous === undefined ? 0 : sizeOf(previous));
}

function split(changes: readonly KeyChange[], maxBytes: number): KeyChange[][] {
  const parts: KeyChange[][] = [];
  let bytes = 0;
  for (const change of changes) {
    bytes += bytesOf(change);
    if (parts.length === 0 || bytes >= maxBytes) {
      parts.push([]);
      bytes = bytesOf(change);
    }
    parts.at(-1)!.push(change);
  }
  return parts;
}

function eventOf({ type, entry, previous }: KeyChange): Fields<typeof EventSchema> {
  const prevKv = previous === undefined ? {} : { prevKv: keyValueOf(previous) };
  if (type === 'put') return { type: EventType.PUT, kv: keyValueOf(entry), ...prevKv };
  return { type: EventType.DELETE, kv: { key: entry.key, modRevision: BigInt(entry.modRevision) }, ...prevKv };
}
