/** @file The Watch service. */
import { codes, errorFrom } from '@hypersync/base';
import { checkKeyWatch, type KeyRange } from '@hypersync/kv-model';
import { permissionsFor } from '@hypersync/access';
import { status } from '@grpc/grpc-js';
import { rangeOf } from './convert.ts';
import { EtcdError, etcdError, hasCode, isCondition, statusOf } from './errors.ts';
import type { Exchange } from './exchange.ts';
import { WatchRequestSchema, WatchResponseSchema } from './generated/rpc_pb.ts';
import type { WatchCreateRequest, WatchRequest } from './generated/rpc_pb.ts';
import { eachRequest, encode, type Fields, type Service } from './methods.ts';
import { Watch } from './watch.ts';
import { WatchSender } from './watch-sender.ts';

type WatchResponse = Omit<Fields<typeof WatchResponseSchema>, 'header'>;

/** The ID in a response that belongs to no watch. */
const NO_WATCH = -1n;
/** How often a progress request checks again whether the watches have caught up. */
const PROGRESS_RETRY_MS = 20;
/** This many watches of a stream may be starting at once. They then share the read that brings the node up to date. */
const MAX_STARTING = 256;

/** The field that confirms a watch. */
const IS_CREATED = encode(WatchResponseSchema, { created: true });

/** The reason for a denied watch. Go's clients compare the reason with exactly this text. */
const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';

function reasonOf(thrown: unknown): string {
  return hasCode(thrown, codes.clientForbidden) ? DENIED : statusOf(thrown).message;
}

/** The watches of one call. Requests are answered in order, because clients match the confirmations by that order. */
class WatchStream {
  readonly #exchange: Exchange;
  readonly #progressMs: number;
  readonly #watches = new Map<bigint, { readonly watch: Watch; readonly release: () => void }>();
  readonly #sender: WatchSender;
  #nextId = 0n;
  /** Resolves when all requests to create a watch have been answered. */
  #answered: Promise<void> = Promise.resolve();
  #unanswered = 0;
  /** The highest revision in any response. */
  #sent = 0;
  /**
   * The last encoded header. It is cached because consecutive responses of a stream mostly report the same revision.
   */
  #lastHeader: { readonly revision: number; readonly epoch: number; readonly field: Uint8Array } | null = null;
  #progressTimer: NodeJS.Timeout | undefined;

  constructor(exchange: Exchange, progressMs: number) {
    this.#exchange = exchange;
    this.#progressMs = progressMs;
    this.#sender = new WatchSender(exchange);
    exchange.onEnd(() => {
      clearTimeout(this.#progressTimer);
      for (const id of this.#watches.keys()) this.#remove(id);
    });
  }

  async serve({ requestUnion: request }: WatchRequest): Promise<void> {
    if (request.case !== 'createRequest' || this.#unanswered >= MAX_STARTING) await this.#answered;
    if (this.#exchange.isOver) return;
    if (request.case === 'createRequest') this.#create(request.value);
    else if (request.case === 'cancelRequest') this.#cancel(request.value.watchId, {});
    else if (request.case === 'progressRequest') this.#reportProgress(0);
  }

  /** Refuses the creation of a watch. */
  readonly refuse = (thrown: unknown): void => {
    const cancelReason = reasonOf(thrown);
    const refusal = { watchId: NO_WATCH, created: true, canceled: true, cancelReason };
    this.#answerInOrder(Promise.resolve(this.#exchange.backend.revision), (revision) => this.#send(revision, refusal));
  };

  /** Answers a request to create a watch once its revision is known, and the earlier ones have been answered. */
  #answerInOrder(revision: Promise<number>, answer: (revision: number) => void): void {
    this.#unanswered++;
    this.#answered = Promise.all([revision, this.#answered])
      .then(([known]) => answer(known))
      .catch((thrown: unknown) => this.#exchange.fail(thrown))
      .finally(() => this.#unanswered--);
  }

  #create(request: WatchCreateRequest): void {
    const exchange = this.#exchange;
    exchange.backend.requireStore();
    const range = rangeOf({
      key: request.key.length === 0 ? Uint8Array.of(0) : request.key,
      rangeEnd: request.rangeEnd,
    });
    let releaseQuota: () => void;
    try {
      this.#check(request, range);
      releaseQuota = exchange.reserveWatch(range.key.length + request.rangeEnd.length);
    } catch (thrown) {
      return this.refuse(thrown);
    }
    const watchId = request.watchId === 0n ? this.#allocateId() : request.watchId;
    const id = encode(WatchResponseSchema, { watchId });
    const shared = { exchange, sender: this.#sender, header: this.#header, progressMs: this.#progressMs };
    const watch = new Watch(request, { ...shared, range, id });
    this.#watches.set(watchId, { watch, release: releaseQuota });
    this.#answerInOrder(watch.start(), (revision) => {
      exchange.send(Buffer.concat([this.#header(revision), id, IS_CREATED]));
      if (!exchange.isOver) this.#run(watchId, watch, range);
    });
  }

  #run(watchId: bigint, watch: Watch, range: KeyRange): void {
    const ended = (thrown: unknown): void => {
      if (this.#watches.get(watchId)?.watch === watch) this.#ended(watchId, thrown);
    };
    const unsubscribe = this.#exchange.guard.monitor(permissionsFor('keys:watch', range), ended);
    void watch.run().catch(ended).finally(unsubscribe);
  }

  /**
   * Checks a request to create a watch.
   * @throws The status whose message etcd gives as the reason, or the error of the access policy or the store.
   */
  #check({ watchId, startRevision }: WatchCreateRequest, range: KeyRange): void {
    const { key, end } = range;
    checkKeyWatch(range);
    this.#exchange.guard.require(permissionsFor('keys:watch', range));
    if (startRevision < 0n) throw etcdError('compacted');
    if (end !== undefined && end.length > 0 && Buffer.compare(key, end) >= 0)
      throw new EtcdError(status.INVALID_ARGUMENT, 'mvcc: watcher range is empty');
    if (watchId !== 0n && this.#watches.has(watchId))
      throw new EtcdError(status.INVALID_ARGUMENT, 'mvcc: duplicate watch ID provided on the WatchStream');
  }

  #allocateId(): bigint {
    while (this.#watches.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  /**
   * Handles the error that has ended a watch. A failure of the node ends the whole stream, so that the client resumes
   * its watches elsewhere.
   */
  #ended(id: bigint, thrown: unknown): void {
    const { code, details } = errorFrom(thrown);
    if (code === codes.revisionCompacted) this.#cancel(id, { compactRevision: BigInt(Number(details['revision'])) }, 0);
    else if (code === codes.clientForbidden || isCondition(thrown, 'responseTooLarge'))
      this.#cancel(id, { cancelReason: reasonOf(thrown) });
    else this.#exchange.fail(thrown);
  }

  #cancel(watchId: bigint, response: WatchResponse, revision = this.#exchange.backend.revision): void {
    if (this.#remove(watchId)) this.#send(revision, { ...response, watchId, canceled: true });
  }

  #remove(id: bigint): boolean {
    const entry = this.#watches.get(id);
    entry?.watch.stop();
    entry?.release();
    return this.#watches.delete(id);
  }

  /** Reports the current revision as soon as every watch has been sent all events up to it. */
  #reportProgress(delayMs: number): void {
    this.#progressTimer ??= setTimeout(() => {
      this.#progressTimer = undefined;
      const { node } = this.#exchange.backend;
      const revision = node.ended === null ? node.store.status?.revision : undefined;
      if (
        revision !== undefined &&
        revision >= this.#sent &&
        this.#watches.values().every(({ watch }) => watch.isSyncedAt(revision))
      )
        this.#send(revision, { watchId: NO_WATCH });
      else this.#reportProgress(PROGRESS_RETRY_MS);
    }, delayMs);
  }

  #send(revision: number, response: WatchResponse): void {
    this.#exchange.send(Buffer.concat([this.#header(revision), encode(WatchResponseSchema, response)]));
  }

  /** Encodes the header of a response that is about to be sent. */
  readonly #header = (revision: number): Uint8Array => {
    this.#sent = Math.max(this.#sent, revision);
    const { backend } = this.#exchange;
    const { epoch } = backend;
    if (this.#lastHeader?.revision !== revision || this.#lastHeader.epoch !== epoch)
      this.#lastHeader = { revision, epoch, field: backend.headerOnly(revision) };
    return this.#lastHeader.field;
  };
}

/**
 * Returns the handler of the Watch service.
 * @param progressMs The interval of the notifications that a watch requests with `progress_notify`.
 */
export function watchService(progressMs: number): Service {
  return {
    '/etcdserverpb.Watch/Watch': (exchange) => {
      exchange.onEnd(exchange.reserveWatch(0));
      exchange.call.sendHeaders();
      const stream = new WatchStream(exchange, progressMs);
      // The watches go on after the client's last request. Only a request to create one can be too large.
      eachRequest(exchange, WatchRequestSchema, (request) => stream.serve(request), stream.refuse).catch(
        (thrown: unknown) => exchange.fail(thrown),
      );
    },
  };
}
