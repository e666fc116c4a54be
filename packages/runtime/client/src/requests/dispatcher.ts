import { codes, HyperSyncError, isHyperSyncError, LIMITS, type Random } from '@hypersync/base';
import { extended, NEW_SESSION, type Position, type ReadLevel, type SessionToken } from '@hypersync/interface';
import { decodeReceipt } from '@hypersync/interface/receipt';
import {
  checkRequestFields,
  checkStoreRequest,
  refuseUnconfirmedWipe,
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
import { invalidArgument } from '../arguments/complaints.ts';
import { checkShape } from '../arguments/request-shape.ts';
import { checkTextKey } from '../keys.ts';
import type { Retrier } from '../retry.ts';
import type { CommandOptions, ReceiptOptions, RequestOptions } from '../store-access.ts';

/**
 * Sends a client's reads and writes, and retries them. Two unrelated kinds of session take part:
 *
 * - A write session from the pool numbers each write, so that the cluster applies a retried write only once.
 * - The causal session names the writes that the client has seen, so that no later request sees an older state. Only
 *   a mechanism with causal consistency starts one.
 */
export class Dispatcher {
  readonly #connection: StoreConnection;
  readonly #retrier: Retrier;
  readonly #writeSessions: SessionPool;
  /** Null while the client has seen no causal write. */
  #causalSession: SessionToken | null;
  /** How many causal sessions have ended because they named a lost write. */
  #lostSessions = 0;

  constructor(connection: StoreConnection, retrier: Retrier, random: Random, session: SessionToken) {
    this.#connection = connection;
    this.#retrier = retrier;
    this.#writeSessions = new SessionPool(random);
    this.#causalSession = session.epoch === NEW_SESSION.epoch ? null : session;
  }

  /** The token with which another client can continue the causal session. */
  get session(): SessionToken {
    return this.#causalSession ?? NEW_SESSION;
  }

  /** Reads the values of one key. */
  async read(key: string, options: RequestOptions): ReturnType<StoreConnection['read']> {
    checkTextKey(key);
    const answer = await this.#retrier.query(options, () =>
      this.#inCausalSession(() => this.#connection.read({ key, ...this.#readOptions(options.level) })),
    );
    this.#observe(answer.position);
    return answer;
  }

  /** Validates and sends a request to the key-value store. */
  async execute<Request extends StoreRequest>(
    request: Request,
    options: RequestOptions & ReceiptOptions,
  ): Promise<StoreResponse<Request>> {
    checkShape(request);
    checkRequestFields(request);
    checkStoreRequest(request);
    refuseUnconfirmedWipe(request);
    if (options.level !== undefined && !isStoreQuery(request))
      throw invalidArgument(`A ${request.type} request has no read level.`, 'Leave out the option level.');
    if (options.receipt && isStoreQuery(request))
      throw invalidArgument(`A ${request.type} request has no receipt.`, 'Leave out the option receipt.');
    const send = (envelope: ExecuteOptions): Promise<StoreResponse<Request>> =>
      this.#connection.execute(request, envelope) as Promise<StoreResponse<Request>>;
    const response = isStoreQuery(request)
      ? await this.#retrier.query(options, () => this.#inCausalSession(() => send(this.#readOptions(options.level))))
      : await this.#once(options, send);
    if (options.receipt) requireReceipt(response.receipt);
    if (response.position !== undefined) this.#observe(response.position);
    return response;
  }

  /** Calls one of the mechanism's own operations. It is sent like a write, because only the node knows if it writes. */
  async call(call: OperationCall, options: CommandOptions): Promise<OperationAnswer> {
    const answer = await this.#once(options, (operation) => this.#connection.call(call, operation));
    this.#observe(answer.position);
    return answer;
  }

  /** Proposes a value, and waits for the decision. */
  async write(request: Omit<ProposeRequest, 'session'>, options: ReceiptOptions): Promise<CommittedAnswer> {
    const { value, expected } = request;
    const bytes = value.length + (expected?.length ?? 0);
    if (bytes > LIMITS.storeRequestBytes)
      throw new HyperSyncError(
        codes.limitExceeded,
        `The write is ${bytes} bytes long; no cluster accepts more than ${LIMITS.storeRequestBytes}.`,
      );
    const answer = await this.#once(options, (operation) => this.#connection.propose({ ...operation, ...request }));
    if (options.receipt) requireReceipt(answer.certificate);
    this.#observe(answer.position);
    return answer;
  }

  /** Retries `send` with one write session and sequence number, so that it takes effect at most once. */
  #once<T>(options: ReceiptOptions, send: (operation: ExecuteOptions) => Promise<T>): Promise<T> {
    const { receipt } = options;
    const attempt = (session: NonNullable<ExecuteOptions['session']>, repeats: number): Promise<T> =>
      send({ session, ...(repeats > 0 && { repeats }), ...(receipt && { receipt }), ...this.#after });
    return this.#writeSessions.use((id, sequence) =>
      this.#retrier.write(options, (repeats) => this.#inCausalSession(() => attempt({ id, sequence }, repeats))),
    );
  }

  /**
   * Sends a request. If the causal session names a write that the cluster has lost, the request fails without an
   * effect, so that the program learns of the loss. Later requests run in a new session.
   */
  #inCausalSession<T>(send: () => Promise<T>): Promise<T> {
    if (this.#causalSession === null) return send();
    const lostBefore = this.#lostSessions;
    return send().catch((thrown: unknown) => {
      if (!isHyperSyncError(thrown) || thrown.code !== codes.sessionLost) throw thrown;
      // The lost write is in the causal context that the caller has passed. The caller must read the key again.
      if (thrown.details['reason'] === 'context') throw thrown;
      // Concurrent calls all fail, and only the first of them ends the session.
      if (this.#lostSessions === lostBefore) {
        this.#lostSessions++;
        this.#causalSession = null;
      }
      const hint =
        'Write the lost values again if you need them, and repeat the call. The client has begun a new session.';
      throw new HyperSyncError(thrown.code, thrown.message, { hint, details: thrown.details, cause: thrown });
    });
  }

  /** An eventual read does not wait for the node to catch up with the session. */
  #readOptions(level: ReadLevel | undefined): { readonly level?: ReadLevel; readonly after?: SessionToken } {
    if (level === undefined) return this.#after;
    return level === 'eventual' ? { level } : { level, ...this.#after };
  }

  get #after(): { readonly after?: SessionToken } {
    return this.#causalSession === null ? {} : { after: this.#causalSession };
  }

  /** Adds the position of a response to the causal session. */
  #observe(position: Position): void {
    if (position.class === 'causal') this.#causalSession = extended(this.session, position);
  }
}

/** A node before version 0.6 ignores the demand for a receipt, and carries the write out. */
function requireReceipt(receipt: Uint8Array | undefined): void {
  if (receipt !== undefined && decodeReceipt(receipt) !== null) return;
  throw new HyperSyncError(codes.writeOutcomeUnknown, 'The write was decided, but its node has sent no receipt.', {
    hint: 'Do not send it as a new write. Upgrade every member, and run hypersync feature-version raise.',
    details: { retryable: false },
  });
}
