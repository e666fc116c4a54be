import { status } from '@grpc/grpc-js';
import { codes, type ErrorCode } from '@hypersync/base';
import type { StoreOptions } from '@hypersync/host';
import type { ClientIdentity, AccessGuard } from '@hypersync/access';
import { isStoreQuery, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import { COSTS, Intake, Room } from '@hypersync/network/server';
import type { Account, Claim, ClientMemory, Holder, Tenure } from '@hypersync/network/server';
import { MIN_PIECE_BYTES, type ResponseMemory } from './answers/memory.ts';
import { Pace } from './answers/pace.ts';
import type { Backend } from './backend.ts';
import type { Call } from './call.ts';
import { etcdError, statusOf } from './errors.ts';
import type { MethodCounts } from './metrics.ts';

/** What the calls of one client share. */
export interface ExchangeDeps {
  readonly account: Account;
  /**
   * Returns the client's quota for watches. It is separate, so that watches cannot use up the quota for the client's
   * other calls.
   */
  readonly watchQuota: () => Account['quota'];
  readonly memory: ClientMemory;
  readonly responses: ResponseMemory;
  readonly backend: Backend;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
  readonly refused: (code: ErrorCode, what: string) => void;
}

/** A stream takes no further request while this many responses wait for the end of a turn. See `Exchange.inTurn`. */
const MAX_DEFERRED = 256;

/** Serves an encoded request. */
export type ServeFrame = (frame: Buffer, exchange: Exchange) => Promise<Uint8Array | void>;

/** One call of an authenticated client. It applies the client's permissions and limits to all that the call does. */
export class Exchange implements Holder {
  readonly call: Call;
  readonly backend: Backend;
  readonly guard: AccessGuard;
  readonly memory: ResponseMemory;
  readonly #deps: ExchangeDeps;
  readonly #counts: MethodCounts;
  readonly #intake: Intake;
  /** The class under which the call counts against its client's memory, or null until `open` has counted it. */
  #tenure: Tenure | null = null;
  /** How many of the transport and the handler are still using the call. Its memory is freed when both have ended. */
  #users = 1;
  #cleanups: Set<() => void> | null = null;
  #pace: Pace | null = null;
  #outcome: status | null = null;
  /** The size of the responses that the transport has not taken yet, and the time at which it last made progress. */
  #unread = 0;
  #stalledSince = 0;
  /** The memory that is reserved for the large unread messages. */
  #claim: Claim | null = null;
  /** Resolves when all turns that are queued so far have ended. */
  #lastTurn: Promise<unknown> | null = null;
  /** The messages that wait for the end of a turn; null between turns. */
  #deferred: Uint8Array[] | null = null;
  /** The bytes that the transport has taken, and the callers of `drained` with the total that each waits for. */
  #taken = 0;
  readonly #waiting: { readonly until: number; readonly resolve: () => void }[] = [];

  constructor(call: Call, counts: MethodCounts, deps: ExchangeDeps) {
    this.call = call;
    this.backend = deps.backend;
    this.guard = deps.guard;
    this.memory = deps.responses;
    this.#intake = new Intake(deps.memory, deps.client.name);
    this.#deps = deps;
    this.#counts = counts;
    counts.begin();
    call.onClose(() => {
      this.#finish(status.CANCELLED);
      this.#claim?.release();
      this.#claim = null;
      this.#leave();
    });
  }

  /**
   * Counts the call and its connection against the client's memory, and starts to accept requests. See `Call.open`.
   * @throws If the client has no memory left.
   */
  open(tenure: Tenure, overheadOf?: (request: Buffer) => number): void {
    if (!this.call.connection.markAuthenticated(this.clientName))
      throw this.#overLimit('has more connections than the memory allows');
    this.#hold(COSTS.call, tenure);
    this.#tenure = tenure;
    this.call.open(this.#intake, overheadOf);
  }

  get stalledMs(): number {
    return this.#unread === 0 ? 0 : performance.now() - this.#stalledSince;
  }

  /** Whether the call has been answered, has failed or was cancelled. */
  get isOver(): boolean {
    return this.#outcome !== null;
  }

  get clientName(): string {
    return this.#deps.client.name;
  }

  /** The status with which the call has ended, or null. */
  get outcome(): status | null {
    return this.#outcome;
  }

  /** Calls `cleanup` when the call is over. Returns a function that unregisters it. */
  onEnd(cleanup: () => void): () => void {
    if (this.isOver) cleanup();
    else (this.#cleanups ??= new Set()).add(cleanup);
    return () => void this.#cleanups?.delete(cleanup);
  }

  /**
   * Counts one request of this size against the client's quota. Returns the function that releases it.
   * @throws If the quota is exhausted.
   */
  reserve(bytes: number): () => void {
    return this.#reserveIn(this.#deps.account.quota, bytes, bytes === 0 ? 'urgent' : 'passing');
  }

  /** Like `reserve`, for a watch or a stream of watches. */
  reserveWatch(bytes: number): () => void {
    return this.#reserveIn(this.#deps.watchQuota(), bytes, 'lasting');
  }

  /**
   * Serves a call that has one request, and ends it with the response that `serve` returns, if any.
   * @throws If the quota is exhausted.
   */
  serveOne(serve: ServeFrame): void {
    this.#openQuota(0);
    void this.#answer(serve);
  }

  /** Receives a request of a stream, as `Call.receive` does. The caller must `reserve` what it keeps of it. */
  async receive(): Promise<Buffer | null> {
    const frame = await this.call.receive(this.backend.requestBytes);
    this.#intake.take()?.release();
    return frame;
  }

  /** Carries out a store request, if the client is allowed to and within its rate. */
  execute<Request extends StoreRequest>(request: Request, options?: StoreOptions): Promise<StoreResponse<Request>> {
    if (options?.room === undefined && mayHaveLargeResult(request)) return this.#executeWithRoom(request, options);
    const { backend, client, guard, account } = this.#deps;
    return guard.execute(request, {
      run: (actor, requirePermission) => {
        if (!isStoreQuery(request) && !account.proposals.take())
          throw this.#overLimit('exceeded its proposals per second');
        // The store is checked again with the permission, because an epoch without the store would answer without a
        // revision.
        const reauthorize = (): void => {
          backend.requireStore();
          requirePermission();
        };
        // The node's option for reauthorizing has the released name `readmit`.
        return backend.execute(client.name, request, { ...options, actor, readmit: reauthorize });
      },
      query: (query, actor) => backend.execute(client.name, query, { actor }),
    });
  }

  /** Sends a message, after the turn that is in progress. */
  send(message: Uint8Array): void {
    if (this.#deferred === null) this.sendWhole(message);
    else this.#deferred.push(message);
  }

  /** Sends a message at once, as part of a turn. */
  sendWhole(message: Uint8Array): void {
    if (!this.isOver) this.call.send(message, this.#countUnread(message.length, message.length > MIN_PIECE_BYTES));
  }

  /**
   * Sends a piece of a message as part of a turn. `length` is the message's length for its first piece, and otherwise
   * null.
   */
  sendPiece(piece: Uint8Array, length: number | null): void {
    if (this.isOver) return;
    if (length !== null) this.call.beginMessage(length);
    this.call.sendPiece(piece, this.#countUnread(piece.length, this.call.splitsFields !== true));
  }

  /**
   * Gives one of a stream's senders a turn: once the client has room, `send` runs with no other messages in between. If
   * `send` fails in the middle of a message, the caller must end the call.
   */
  inTurn(send: () => Promise<void>): Promise<void> {
    const turn = (this.#lastTurn ?? Promise.resolve()).then(async () => {
      await this.untilRoom();
      const deferred: Uint8Array[] = [];
      this.#deferred = deferred;
      try {
        if (!this.isOver) await send();
      } finally {
        this.#deferred = null;
        for (const message of deferred) this.sendWhole(message);
      }
    });
    // The caller gets the error through `turn`. The next turn only needs to know that this one has ended.
    this.#lastTurn = turn.catch(() => {});
    return turn;
  }

  /** Resolves once the transport has taken everything sent so far, or the call is over. */
  drained(): Promise<void> {
    if (this.#unread === 0 || this.isOver) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ until: this.#taken + this.#unread, resolve }));
  }

  /** The size for the next piece of a long response. */
  get pieceBytes(): number {
    return Math.min(this.memory.pieceBytes, this.#pace?.maxPieceBytes ?? Number.POSITIVE_INFINITY);
  }

  /** Like `drained`, but on a slow link it also pauses so that the connection's other calls are served. */
  untilNextPiece(): Promise<void> {
    this.#pace ??= new Pace();
    return this.#pace.after(this.drained());
  }

  /** Like `drained`, but it resolves at once if little is unread, so that small messages leave together. */
  async untilRoom(): Promise<void> {
    if (this.#deferred !== null && this.#deferred.length >= MAX_DEFERRED) await this.#lastTurn;
    if (this.#unread >= MIN_PIECE_BYTES) await this.drained();
  }

  end(): void {
    if (this.#finish(status.OK)) this.call.end();
  }

  fail(thrown: unknown): void {
    const { code, message } = statusOf(thrown);
    if (this.#finish(code)) this.call.fail(code, message);
  }

  closeStalled(): void {
    this.#overLimit('is not reading a response whose memory others need');
    if (!this.call.connection.isHttp2) this.#deps.memory.sendQueues.reset(this.call.connection.socket);
    this.call.close();
  }

  /** Counts bytes as unread, and returns the function to call when the transport has taken them. */
  #countUnread(length: number, needsMemory: boolean): () => void {
    if (this.#unread === 0) this.#stalledSince = performance.now();
    this.#unread += length;
    this.#deps.memory.sendQueues.noteOutput(length);
    if (needsMemory) {
      this.#claim ??= this.memory.lanes.large.open(this.clientName);
      this.#claim.settle(this.#claim.bytes + length, this);
    }
    return () => {
      this.#unread -= length;
      this.#taken += length;
      if (this.#unread > 0) this.#stalledSince = performance.now();
      if (needsMemory) this.#claim?.settle(this.#claim.bytes - length);
      while (this.#waiting.length > 0 && this.#waiting[0]!.until <= this.#taken) this.#waiting.shift()!.resolve();
    };
  }

  /**
   * Receives the request and serves it. Quota and memory are held until the work is done, even if the client cancels
   * the call earlier.
   */
  async #answer(serve: ServeFrame): Promise<void> {
    const { quota } = this.#deps.account;
    let reserved: number | null = 0;
    let claim: Claim | null = null;
    this.#users++;
    try {
      const frame = await this.call.receive(this.backend.requestBytes);
      claim = this.#intake.take();
      quota.close(reserved);
      reserved = null;
      if (frame === null || this.isOver) throw etcdError('malformed');
      this.#openQuota(frame.length);
      reserved = frame.length;
      if (this.#tenure === 'lasting') {
        // The call may wait long for a lock, so its memory moves out of the pool for which other requests wait.
        const cost = COSTS.watch + frame.length;
        this.#hold(cost, 'lasting');
        this.onEnd(() => this.#deps.memory.connections.free(this.clientName, cost));
        claim?.release();
      }
      const response = await serve(frame, this);
      if (response !== undefined) this.send(response);
      this.end();
    } catch (thrown) {
      this.fail(thrown);
    } finally {
      if (reserved !== null) quota.close(reserved);
      claim?.release();
      this.#leave();
    }
  }

  /**
   * Executes a request whose result may be large, with memory reserved for the result. The memory is kept for the rest
   * of this turn of the event loop, by when the caller has sent the result or reserved what it keeps.
   */
  async #executeWithRoom<Request extends StoreRequest>(
    request: Request,
    options?: StoreOptions,
  ): Promise<StoreResponse<Request>> {
    const room = new Room(this.memory.lanes, this.clientName);
    const withdraw = this.onEnd(() => room.close());
    try {
      return await this.execute(request, { ...options, room });
    } finally {
      withdraw();
      setImmediate(() => room.close());
    }
  }

  #reserveIn(quota: Account['quota'], bytes: number, tenure: Tenure): () => void {
    const cost = COSTS.watch + bytes;
    const free = (): void => this.#deps.memory.connections.free(this.clientName, cost);
    this.#hold(cost, tenure);
    if (!quota.open(bytes)) {
      free();
      throw this.#overLimit(tenure === 'lasting' ? 'has too many watches' : 'has too many requests in flight');
    }
    return () => {
      quota.close(bytes);
      free();
    };
  }

  #hold(bytes: number, tenure: Tenure): void {
    if (!this.#deps.memory.connections.take(this.clientName, bytes, tenure))
      throw this.#overLimit('has more calls and watches than the memory allows');
  }

  #leave(): void {
    this.#users--;
    if (this.#users === 0 && this.#tenure !== null) this.#deps.memory.connections.free(this.clientName, COSTS.call);
  }

  #openQuota(bytes: number): void {
    if (!this.#deps.account.quota.open(bytes)) throw this.#overLimit('has too many requests in flight');
  }

  #overLimit(what: string): Error {
    this.#deps.refused(codes.inFlightLimitReached, `client "${this.#deps.client.name}" ${what}`);
    return etcdError('tooManyRequests');
  }

  /** Marks the call as over and runs its cleanups. Returns false if the call was over already. */
  #finish(outcome: status): boolean {
    if (this.isOver) return false;
    this.#outcome = outcome;
    this.#counts.end(outcome);
    for (const { resolve } of this.#waiting) resolve();
    this.#cleanups?.forEach((cleanup) => cleanup());
    this.#cleanups = null;
    return true;
  }
}

function mayHaveLargeResult(request: StoreRequest): boolean {
  if (request.type === 'range') return request.keysOnly !== true || request.limit !== 1;
  return request.type === 'leases' || (request.type === 'lease' && request.keys === true);
}
