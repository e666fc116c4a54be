import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import type { StoredEntry, StoreWatch } from '@hypersync/host';
import type { KeyRange } from '@hypersync/kv-model';
import { Answer, MAX_MESSAGE_BYTES } from './answers/answer.ts';
import { join } from './answers/body.ts';
import { Events } from './answers/events.ts';
import { clamp } from './convert.ts';
import { etcdError, hasCode } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { WatchCreateRequest_FilterType as Filter } from './generated/rpc_pb.ts';
import type { WatchCreateRequest, WatchResponseSchema } from './generated/rpc_pb.ts';
import type { Fields } from './methods.ts';

export type WatchResponse = Omit<Fields<typeof WatchResponseSchema>, 'header'>;

/** The size at which etcd splits a response for a client that accepts fragments, by default. */
const FRAGMENT_BYTES = 2 * 1024 * 1024;

export interface WatchDeps {
  readonly exchange: Exchange;
  readonly range: KeyRange;
  readonly progressMs: number;
  /** Encodes a response of this watch, to which its events can be appended. */
  readonly head: (revision: number, response: WatchResponse) => Uint8Array;
}

/** One watch of a stream. */
export class Watch {
  readonly #request: WatchCreateRequest;
  readonly #deps: WatchDeps;
  /** The first revision to report, or 0 for the next one. */
  readonly #start: number;
  #source: StoreWatch;
  #isStopped = false;
  /** Whether it has taken changes from its source that have not been sent yet. */
  #isSending = false;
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
    return this.#source.isSynced && !this.#isSending && revision >= this.#start - 1;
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
    while (await this.#source.ready()) await this.#deps.exchange.inTurn(() => this.#sendNext());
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

  async #sendNext(): Promise<void> {
    const { exchange, head } = this.#deps;
    using answer = new Answer(exchange);
    const events = new Events(answer, this.#request.fragment ? FRAGMENT_BYTES : Number.POSITIVE_INFINITY);
    this.#isSending = true;
    try {
      const revision = await this.#collect(answer, events);
      if (revision === null || this.#isStopped) return;
      const { fragments } = events;
      this.#sentAt = performance.now();
      if (fragments.length === 0) return exchange.sendWhole(head(revision, {}));
      const bodies = fragments.map((one, at) => join(head(revision, { fragment: at < fragments.length - 1 }), one));
      if (bodies.some(({ length }) => length > MAX_MESSAGE_BYTES)) throw etcdError('responseTooLarge');
      // Nothing can follow an incomplete message or an incomplete series of fragments.
      for (const body of bodies) await answer.send(body).catch(() => exchange.fail(etcdError('stopped')));
    } finally {
      this.#isSending = false;
    }
  }

  /** Adds the events of the next whole revisions. Returns the revision to report, or null to send nothing. */
  async #collect(answer: Answer, events: Events): Promise<number | null> {
    let lastWanted = 0;
    do {
      const batch = await this.#source.pollEntries(() => answer.reader);
      if (batch === null) continue;
      const { changes, revision } = batch;
      for (const { record, previous } of changes) {
        if (!this.#wants(record)) continue;
        events.add(record, previous);
        lastWanted = record.modRevision;
      }
      if (lastWanted === 0)
        return this.#isProgressDue(changes.length > 0) && revision >= this.#start - 1 ? revision : null;
      await answer.reserve();
      if (lastWanted <= revision) return revision;
    } while (lastWanted > 0 && (await this.#source.ready()));
    return null;
  }

  #wants({ kind, modRevision }: StoredEntry): boolean {
    return (
      modRevision >= this.#start && !this.#request.filters.includes(kind === 'put' ? Filter.NOPUT : Filter.NODELETE)
    );
  }

  /** The store reports no progress while there are changes, even if the filters drop them all. */
  #isProgressDue(hasChanges: boolean): boolean {
    return !hasChanges || (this.#request.progressNotify && performance.now() - this.#sentAt >= this.#deps.progressMs);
  }
}
