import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import type { StoreWatch } from '@hypersync/host';
import type { KeyRange } from '@hypersync/kv-model';
import { numberField } from '@hypersync/network/protobuf';
import { Answer, MAX_MESSAGE_BYTES } from './answers/answer.ts';
import { join } from './answers/body.ts';
import { eventOf, Events } from './answers/events.ts';
import type { MessageBatch } from './answers/message-batch.ts';
import { clamp } from './convert.ts';
import { etcdError, hasCode } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { WatchCreateRequest_FilterType as Filter } from './generated/rpc_pb.ts';
import { WatchResponseSchema, type WatchCreateRequest } from './generated/rpc_pb.ts';
import type { Sendable, WatchSender } from './watch-sender.ts';

/** The size at which etcd splits a response for a client that accepts fragments, by default. */
const FRAGMENT_BYTES = 2 * 1024 * 1024;
/** The field that says that further fragments follow. */
const IS_FRAGMENT = numberField(WatchResponseSchema.field.fragment.number, 1);

/** What a watch needs from its stream. */
export interface WatchDeps {
  readonly exchange: Exchange;
  readonly range: KeyRange;
  readonly progressMs: number;
  readonly sender: WatchSender;
  /** The encoded field with the ID of this watch. */
  readonly id: Uint8Array;
  /** Returns the encoded header of a response that is about to be sent. */
  readonly header: (revision: number) => Uint8Array;
}

/** One watch of a stream. */
export class Watch implements Sendable {
  readonly #request: WatchCreateRequest;
  readonly #deps: WatchDeps;
  /** The first revision to report. As in etcd's request, 0 means the next revision. */
  readonly #start: number;
  #source: StoreWatch;
  #isStopped = false;
  /** Whether the watch has taken changes from its source that have not been sent yet. */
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
    while (await this.#source.ready()) await this.#deps.sender.send(this);
  }

  stop(): void {
    this.#isStopped = true;
    void this.#source.return?.();
  }

  addSmall(batch: MessageBatch, maxBytes: number): boolean {
    const taken = this.#source.takeSmall(maxBytes);
    if (taken === null) return false;
    const { changes, revision } = taken;
    const events = changes.filter(({ type, entry }) => this.#wants(type, entry.modRevision)).map(eventOf);
    if (events.length === 0 && !this.#isProgressDue(revision, true)) return true;
    batch.add([this.#deps.header(revision), this.#deps.id, ...events]);
    if (this.#request.progressNotify) this.#sentAt = performance.now();
    return true;
  }

  async sendNext(): Promise<void> {
    const { exchange, header, id } = this.#deps;
    using answer = new Answer(exchange);
    const events = new Events(answer, this.#request.fragment ? FRAGMENT_BYTES : Number.POSITIVE_INFINITY);
    this.#isSending = true;
    try {
      const revision = await this.#collect(answer, events);
      if (revision === null || this.#isStopped) return;
      const { fragments } = events;
      this.#sentAt = performance.now();
      if (fragments.length === 0) return exchange.sendWhole(Buffer.concat([header(revision), id]));
      const head = [header(revision), id];
      const bodies = fragments.map((one) =>
        one === fragments.at(-1) ? join(...head, one) : join(...head, IS_FRAGMENT, one),
      );
      if (bodies.some(({ length }) => length > MAX_MESSAGE_BYTES)) throw etcdError('responseTooLarge');
      for (const body of bodies) {
        // Nothing can follow an incomplete message or an incomplete series of fragments, so any failure ends the
        // stream. The status "server stopped" makes the client resume its watches.
        await answer.send(body).catch(() => exchange.fail(etcdError('stopped')));
      }
    } finally {
      this.#isSending = false;
    }
  }

  #open(revision: number): StoreWatch {
    const { exchange, range, progressMs } = this.#deps;
    const { prevKv: previous, progressNotify } = this.#request;
    const request = { ...range, revision, previous, progressMs: progressNotify ? progressMs : 0 };
    return exchange.backend.node.store.watch(request, { omitsCompactedPrevious: true });
  }

  /** Adds the events of the next whole revisions. Returns the revision to report, or null to send nothing. */
  async #collect(answer: Answer, events: Events): Promise<number | null> {
    let lastWanted = 0;
    do {
      const batch = await this.#source.pollEntries(() => answer.reader);
      if (batch === null) continue;
      const { changes, revision } = batch;
      for (const { record, previous } of changes) {
        if (!this.#wants(record.kind, record.modRevision)) continue;
        events.add(record, previous);
        lastWanted = record.modRevision;
      }
      if (lastWanted === 0) return this.#isProgressDue(revision, changes.length > 0) ? revision : null;
      await answer.reserve();
      if (lastWanted <= revision) return revision;
    } while (lastWanted > 0 && (await this.#source.ready()));
    return null;
  }

  #wants(kind: string, modRevision: number): boolean {
    return (
      modRevision >= this.#start && !this.#request.filters.includes(kind === 'put' ? Filter.NOPUT : Filter.NODELETE)
    );
  }

  /**
   * Whether to send a response without events. The store reports no progress while there are changes, even if the
   * filters drop them all, so the watch then keeps the interval itself.
   */
  #isProgressDue(revision: number, hasChanges: boolean): boolean {
    if (revision < this.#start - 1) return false;
    return !hasChanges || (this.#request.progressNotify && performance.now() - this.#sentAt >= this.#deps.progressMs);
  }
}
