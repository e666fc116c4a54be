import { codes, HyperSyncError, isHyperSyncError, LIMITS, type Random } from '@hypersync/base';
import { extended, type Position, type ReadLevel, type SessionToken } from '@hypersync/interface';
import {
  checkStoreRequest,
  isStoreQuery,
  type OperationAnswer,
  type OperationCall,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import {
  assertValidKey,
  isStoreRefusal,
  SessionPool,
  type CommittedAnswer,
  type ExecuteOptions,
  type ProposeRequest,
  type StoreConnection,
} from '@hypersync/network';
import { asIndeterminate, type Retrier } from '../retry.ts';
import type { RequestOptions } from '../store-access.ts';

/** Sends a client's reads and writes. It retries them, keeps a write from taking effect twice, and tracks causality. */
export class Dispatcher {
  readonly #connection: StoreConnection;
  readonly #retrier: Retrier;
  readonly #sessions: SessionPool;
  #session: SessionToken;

  constructor(connection: StoreConnection, retrier: Retrier, random: Random, session: SessionToken) {
    this.#connection = connection;
    this.#retrier = retrier;
    this.#sessions = new SessionPool(random);
    this.#session = session;
  }

  get session(): SessionToken {
    return this.#session;
  }

  async read(
    key: string,
    level: ReadLevel | undefined,
    timeoutMs: number | undefined,
  ): ReturnType<StoreConnection['read']> {
    assertValidKey(key, Number.MAX_SAFE_INTEGER);
    const answer = await this.#retrier.run(timeoutMs, () =>
      this.#connection.read({ key, ...this.#readOptions(level) }),
    );
    this.#follow(answer.position);
    return answer;
  }

  async execute<Request extends StoreRequest>(
    request: Request,
    { timeoutMs, level }: RequestOptions,
  ): Promise<StoreResponse<Request>> {
    checkStoreRequest(request);
    const send = (options: ExecuteOptions): Promise<StoreResponse<Request>> =>
      this.#connection.execute(request, options) as Promise<StoreResponse<Request>>;
    const response = isStoreQuery(request)
      ? await this.#retrier.run(timeoutMs, () => send(this.#readOptions(level)))
      : await this.#once(timeoutMs, send);
    if (response.position !== undefined) this.#follow(response.position);
    return response;
  }

  /** The node knows whether the operation writes, and refuses a retry only then. */
  async call(call: OperationCall, timeoutMs: number | undefined): Promise<OperationAnswer> {
    const answer = await this.#once(timeoutMs, (operation) => this.#connection.call(call, operation));
    this.#follow(answer.position);
    return answer;
  }

  async write(request: Omit<ProposeRequest, 'session'>, timeoutMs: number | undefined): Promise<CommittedAnswer> {
    const { key, value, expected } = request;
    if (key !== undefined) assertValidKey(key, LIMITS.storeKeyBytes);
    const bytes = value.length + (expected?.length ?? 0);
    if (bytes > LIMITS.storeRequestBytes)
      throw new HyperSyncError(
        codes.limitExceeded,
        `The write is ${bytes} bytes long; no cluster accepts more than ${LIMITS.storeRequestBytes}.`,
      );
    const answer = await this.#once(timeoutMs, (operation) => this.#connection.propose({ ...operation, ...request }));
    this.#follow(answer.position);
    return answer;
  }

  /** Retries `send` with one session and sequence, so that it takes effect at most once. */
  async #once<T>(timeoutMs: number | undefined, send: (operation: ExecuteOptions) => Promise<T>): Promise<T> {
    let retried = false;
    const attempt = (session: NonNullable<ExecuteOptions['session']>, repeats: number): Promise<T> => {
      retried = repeats > 0;
      const isPlain = !retried && this.#session.epoch === 0;
      return send(isPlain ? { session } : { session, ...(retried && { repeats }), ...this.#after });
    };
    try {
      return await this.#sessions.use((id, sequence) =>
        this.#retrier.run(timeoutMs, (repeats) => attempt({ id, sequence }, repeats)),
      );
    } catch (error) {
      // Unless the store has decided it, a rejected retry does not prove that an earlier attempt had no effect.
      throw retried && isHyperSyncError(error) && !isStoreRefusal(error) ? asIndeterminate(error) : error;
    }
  }

  /** An eventual read does not wait for the node to catch up with the session. */
  #readOptions(level: ReadLevel | undefined): { readonly level?: ReadLevel; readonly after?: SessionToken } {
    if (level === undefined) return this.#after;
    return level === 'eventual' ? { level } : { level, ...this.#after };
  }

  get #after(): { readonly after?: SessionToken } {
    return this.#session.epoch === 0 ? {} : { after: this.#session };
  }

  #follow(position: Position): void {
    if (position.class === 'causal') this.#session = extended(this.#session, position);
  }
}
