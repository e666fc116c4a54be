import { status } from '@grpc/grpc-js';
import { codes, type ErrorCode } from '@hypersync/base';
import type { StoreOptions } from '@hypersync/host';
import type { ClientIdentity, AccessGuard } from '@hypersync/access';
import { isStoreQuery, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import type { Account, Reader } from '@hypersync/network/server';
import type { Backend } from './backend.ts';
import type { Call } from './call.ts';
import { etcdError, statusOf } from './errors.ts';
import type { MethodCounts } from './metrics.ts';

export interface ExchangeDeps {
  readonly account: Account;
  readonly counts: MethodCounts;
  readonly backend: Backend;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
  readonly refused: (code: ErrorCode, what: string) => void;
  /** Called when the transport is done with the call. */
  readonly closed: (exchange: Exchange) => void;
}

/** Serves an encoded request. */
export type ServeFrame = (frame: Buffer, exchange: Exchange) => Promise<Uint8Array | void>;

/** One call of an authenticated client. It applies the client's permissions and limits to all that the call does. */
export class Exchange implements Reader {
  readonly call: Call;
  readonly backend: Backend;
  readonly guard: AccessGuard;
  /** The size of the responses that the transport has not taken yet. */
  unread = 0;
  readonly #deps: ExchangeDeps;
  #cleanups: Set<() => void> | null = null;
  #outcome: status | null = null;
  /** The bytes that the transport has taken, and the callers of `drained` with the total that each waits for. */
  #taken = 0;
  readonly #waiting: { readonly until: number; readonly resolve: () => void }[] = [];

  constructor(call: Call, deps: ExchangeDeps) {
    this.call = call;
    this.backend = deps.backend;
    this.guard = deps.guard;
    this.#deps = deps;
    deps.counts.begin();
    call.onClose(() => {
      this.#finish(status.CANCELLED);
      deps.account.quota.remove(this);
      deps.closed(this);
    });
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

  /** Calls `cleanup` when the call is over. Returns a function that withdraws it. */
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
    this.#openQuota(bytes);
    return () => this.#deps.account.quota.close(bytes);
  }

  /**
   * Serves a call that has one request, and ends it with the response that `serve` returns, if any.
   * @throws If the quota is exhausted.
   */
  serveOne(serve: ServeFrame): void {
    this.#openQuota(0);
    void this.#answer(serve);
  }

  /** See `Call.receive`. */
  receive(): Promise<Buffer | null> {
    return this.call.receive(this.backend.requestBytes);
  }

  /** Carries out a store request, if the client is allowed to and within its rate. */
  execute<Request extends StoreRequest>(request: Request, options?: StoreOptions): Promise<StoreResponse<Request>> {
    const { backend, client, guard, account } = this.#deps;
    return guard.execute(request, {
      run: (actor, readmit) => {
        if (!isStoreQuery(request) && !account.proposals.take())
          throw this.#overLimit('exceeded its proposals per second');
        return backend.execute(client.name, request, { ...options, actor, readmit });
      },
      query: (query, actor) => backend.execute(client.name, query, { actor }),
    });
  }

  send(message: Uint8Array): void {
    if (this.isOver) return;
    const { length } = message;
    this.unread += length;
    this.call.send(message, () => {
      this.unread -= length;
      this.#taken += length;
      while (this.#waiting.length > 0 && this.#waiting[0]!.until <= this.#taken) this.#waiting.shift()!.resolve();
    });
    this.#deps.account.quota.onReply(this);
  }

  /** Resolves once the transport has taken everything sent so far, or the call is over. */
  drained(): Promise<void> {
    if (this.unread === 0 || this.isOver) return Promise.resolve();
    return new Promise((resolve) => this.#waiting.push({ until: this.#taken + this.unread, resolve }));
  }

  end(): void {
    if (this.#finish(status.OK)) this.call.end();
  }

  fail(thrown: unknown): void {
    const { code, message } = statusOf(thrown);
    if (this.#finish(code)) this.call.fail(code, message);
  }

  disconnect(): void {
    this.#overLimit('is not reading its replies');
    this.#deps.account.quota.remove(this);
    this.call.close();
  }

  /** Holds quota until the work is done, even if the client cancels its call earlier. */
  async #answer(serve: ServeFrame): Promise<void> {
    let release: (() => void) | undefined;
    try {
      const frame = await this.receive().finally(() => this.#deps.account.quota.close(0));
      if (frame === null || this.isOver) throw etcdError('malformed');
      release = this.reserve(frame.length);
      const response = await serve(frame, this);
      if (response !== undefined) this.send(response);
      this.end();
    } catch (thrown) {
      this.fail(thrown);
    } finally {
      release?.();
    }
  }

  #openQuota(bytes: number): void {
    if (!this.#deps.account.quota.open(bytes)) throw this.#overLimit('has too many requests in flight');
  }

  #overLimit(what: string): Error {
    this.#deps.refused(codes.inFlightLimitReached, `client "${this.#deps.client.name}" ${what}`);
    return etcdError('tooManyRequests');
  }

  /** Returns false if the call was over already. */
  #finish(outcome: status): boolean {
    if (this.isOver) return false;
    this.#outcome = outcome;
    this.#deps.counts.end(outcome);
    for (const { resolve } of this.#waiting) resolve();
    this.#cleanups?.forEach((cleanup) => cleanup());
    this.#cleanups = null;
    return true;
  }
}
