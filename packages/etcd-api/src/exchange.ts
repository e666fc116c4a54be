import type { Socket } from 'node:net';
import { codes, type ErrorCode } from '@hypersync/base';
import type { StoreOptions } from '@hypersync/host';
import { isStoreQuery, type ClientIdentity, type StoreRequest, type StoreResponse } from '@hypersync/network';
import type { AccessGuard } from '@hypersync/network/access';
import { failCall, type Account, type Call, type Reader } from '@hypersync/network/server';
import type { Backend } from './backend.ts';
import { etcdError, statusOf } from './errors.ts';

export interface ExchangeDeps extends Account {
  readonly backend: Backend;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
  readonly socket: Socket;
  readonly refused: (code: ErrorCode, what: string) => void;
}

/** One call of an authenticated client. It applies the client's permissions and limits to all that the call does. */
export class Exchange implements Reader {
  readonly call: Call;
  readonly backend: Backend;
  readonly guard: AccessGuard;
  /** The size of the responses that the transport has not taken yet. */
  unread = 0;
  readonly #deps: ExchangeDeps;
  readonly #cleanups = new Set<() => void>();
  #isOver = false;
  #written = Promise.resolve();

  constructor(call: Call, deps: ExchangeDeps) {
    this.call = call;
    this.backend = deps.backend;
    this.guard = deps.guard;
    this.#deps = deps;
    call.once('close', () => {
      this.#finish();
      deps.quota.remove(this);
    });
  }

  /** Whether the call has been answered, has failed or was cancelled. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** Calls `cleanup` when the call is over. Returns a function that withdraws it. */
  onEnd(cleanup: () => void): () => void {
    if (this.#isOver) cleanup();
    else this.#cleanups.add(cleanup);
    return () => void this.#cleanups.delete(cleanup);
  }

  /**
   * Counts one request of this size against the client's quota. Returns the function that releases it.
   * @throws If the quota is exhausted.
   */
  reserve(bytes: number): () => void {
    const { quota } = this.#deps;
    if (!quota.open(bytes)) throw this.#overLimit('has too many requests in flight');
    return () => quota.close(bytes);
  }

  /** Carries out a store request, if the client is allowed to and within its rate. */
  execute<Request extends StoreRequest>(request: Request, options?: StoreOptions): Promise<StoreResponse<Request>> {
    const { backend, client, guard, proposals } = this.#deps;
    return guard.execute(request, {
      run: () => {
        if (!isStoreQuery(request) && !proposals.take()) throw this.#overLimit('exceeded its proposals per second');
        return backend.execute(client.name, request, options);
      },
      query: (query) => backend.execute(client.name, query),
    });
  }

  send(message: Uint8Array): void {
    if (this.#isOver) return;
    const { buffer, byteOffset, length } = message;
    this.unread += length;
    this.#written = new Promise((resolve) => {
      const withdraw = this.onEnd(resolve);
      this.call.write(Buffer.from(buffer, byteOffset, length), () => {
        this.unread -= length;
        withdraw();
        resolve();
      });
    });
    this.#deps.quota.onReply(this);
  }

  /** Resolves once the transport has taken everything sent so far, or the call is over. */
  drained(): Promise<void> {
    return this.#written;
  }

  end(): void {
    if (this.#isOver) return;
    this.#finish();
    this.call.end();
  }

  fail(thrown: unknown): void {
    if (this.#isOver) return;
    this.#finish();
    const { code, message } = statusOf(thrown);
    failCall(this.call, code, message);
  }

  disconnect(): void {
    if (this.#deps.socket.destroyed) return;
    this.#overLimit('is not reading its replies');
    this.#deps.socket.destroy();
  }

  #overLimit(what: string): Error {
    this.#deps.refused(codes.inFlightLimitReached, `client "${this.#deps.client.name}" ${what}`);
    return etcdError('tooManyRequests');
  }

  #finish(): void {
    this.#isOver = true;
    for (const cleanup of this.#cleanups) cleanup();
    this.#cleanups.clear();
  }
}
