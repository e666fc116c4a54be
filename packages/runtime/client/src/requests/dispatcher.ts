import { codes, HyperSyncError, isHyperSyncError, LIMITS, type Random } from '@hypersync/base';
import { extended, NEW_SESSION, type Position, type ReadLevel, type SessionToken } from '@hypersync/interface';
import {
  checkStoreRequest,
  isStoreQuery,
  type OperationAnswer,
  type OperationCall,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import {
  SessionPool,
  type CommittedAnswer,
  type ExecuteOptions,
  type ProposeRequest,
  type StoreConnection,
} from '@hypersync/network';
import { warn } from '../arguments/complaints.ts';
import { checkShape } from '../arguments/request-shape.ts';
import { checkTextKey } from '../keys.ts';
import type { Retrier } from '../retry.ts';
import type { CommandOptions, RequestOptions } from '../store-access.ts';

/** Sends a client's reads and writes. It retries them, keeps a write from taking effect twice, and tracks causality. */
export class Dispatcher {
  readonly #connection: StoreConnection;
  readonly #retrier: Retrier;
  readonly #sessions: SessionPool;
  #session: SessionToken;
  /** How many sessions have ended because they named a lost write. */
  #lostSessions = 0;

  constructor(connection: StoreConnection, retrier: Retrier, random: Random, session: SessionToken) {
    this.#connection = connection;
    this.#retrier = retrier;
    this.#sessions = new SessionPool(random);
    this.#session = session;
  }

  get session(): SessionToken {
    return this.#session;
  }

  async read(key: string, options: RequestOptions): ReturnType<StoreConnection['read']> {
    checkTextKey(key, Number.MAX_SAFE_INTEGER);
    const answer = await this.#retrier.query(options, () =>
      this.#inSession(() => this.#connection.read({ key, ...this.#readOptions(options.level) })),
    );
    this.#follow(answer.position);
    return answer;
  }

  async execute<Request extends StoreRequest>(
    request: Request,
    options: RequestOptions,
  ): Promise<StoreResponse<Request>> {
    checkShape(request);
    checkStoreRequest(request);
    const send = (envelope: ExecuteOptions): Promise<StoreResponse<Request>> =>
      this.#connection.execute(request, envelope) as Promise<StoreResponse<Request>>;
    const response = isStoreQuery(request)
      ? await this.#retrier.query(options, () => this.#inSession(() => send(this.#readOptions(options.level))))
      : await this.#once(options, send);
    if (response.position !== undefined) this.#follow(response.position);
    return response;
  }

  /** The node knows whether the operation writes, and refuses a retry only then. */
  async call(call: OperationCall, options: CommandOptions): Promise<OperationAnswer> {
    const answer = await this.#once(options, (operation) => this.#connection.call(call, operation));
    this.#follow(answer.position);
    return answer;
  }

  async write(request: Omit<ProposeRequest, 'session'>, options: CommandOptions): Promise<CommittedAnswer> {
    const { value, expected } = request;
    const bytes = value.length + (expected?.length ?? 0);
    if (bytes > LIMITS.storeRequestBytes)
      throw new HyperSyncError(
        codes.limitExceeded,
        `The write is ${bytes} bytes long; no cluster accepts more than ${LIMITS.storeRequestBytes}.`,
      );
    const answer = await this.#once(options, (operation) => this.#connection.propose({ ...operation, ...request }));
    this.#follow(answer.position);
    return answer;
  }

  /** Retries `send` with one session and sequence, so that it takes effect at most once. */
  #once<T>(options: CommandOptions, send: (operation: ExecuteOptions) => Promise<T>): Promise<T> {
    const attempt = (session: NonNullable<ExecuteOptions['session']>, repeats: number): Promise<T> => {
      const isPlain = repeats === 0 && this.#session.epoch === 0;
      return send(isPlain ? { session } : { session, ...(repeats > 0 && { repeats }), ...this.#after });
    };
    return this.#sessions.use((id, sequence) =>
      this.#retrier.write(options, (repeats) => this.#inSession(() => attempt({ id, sequence }, repeats))),
    );
  }

  /** Sends a request. If the session names a lost write, the request has had no effect and is sent in a new session. */
  #inSession<T>(send: () => Promise<T>): Promise<T> {
    if (this.#session.epoch === 0) return send();
    const lostBefore = this.#lostSessions;
    return send().catch((thrown: unknown) => {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.sessionLost) throw thrown;
      // Only the caller can replace a context, by reading the key again.
      if (thrown.details['reason'] === 'context') throw thrown;
      // Concurrent calls all fail, and only the first of them ends the session.
      if (this.#lostSessions === lostBefore) {
        this.#lostSessions++;
        this.#session = NEW_SESSION;
        warn(`${thrown.code}: ${thrown.message} They are lost, and the client goes on in a new session.`);
      }
      return send();
    });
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
