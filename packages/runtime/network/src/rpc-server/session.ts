import { codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import type { TokenBucket } from '@hypersync/base/token-bucket';
import { BatchWriter } from '../rpc/batch-writer.ts';
import {
  permissionsFor,
  permissionsForMutation,
  permissionsForProposal,
  permissionsForValue,
  type AccessGuard,
  type ClientIdentity,
  type Permission,
} from '@hypersync/access';
import {
  decodeRequests,
  encodeAnswer,
  watchEventOutcome,
  proposeRequest,
  readRequest,
  rejectedOutcome,
  watchedFrom,
} from '../rpc/codec.ts';
import { declaredFrameBytes, MAX_REPLY_BYTES, UNDECLARED_REPLY_BYTES, type ProposeRequest } from '../rpc/messages.ts';
import { decodeExecuteOptions, decodeKeyWatch, decodeStoreRequest } from '../rpc/store-requests.ts';
import { executedOutcome } from '../rpc/store-responses.ts';
import { decodeWrite, isStoreQuery, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import type { ClientHandler } from './handler.ts';
import { paced } from './paced-watch.ts';
import { servePersonalData } from './personal-data.ts';
import type { Reader, Quota, QuotaLimits } from './quota.ts';
import type { Execute, Request } from '../generated/client_pb.ts';
import { plainView } from '../grpc/frame-writer.ts';
import type { Call } from '../grpc/listener.ts';
import { encodeCommitted, encodeValues } from '../rpc/fast-codec.ts';
import { encodeKeyChanges, encodePage } from '../rpc/fast-list-codec.ts';
import { encodeExecuted } from '../rpc/fast-store-codec.ts';
import { serveMechanismState } from './mechanism-state.ts';

/** Limits for one client, across all its connections. */
export interface ClientLimits extends QuotaLimits {
  readonly proposalsPerSecond: number;
}

export interface SessionDeps {
  readonly handler: ClientHandler;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
  readonly quota: Quota;
  readonly proposals: TokenBucket;
  /** Closes the connection immediately. */
  readonly hangUp: () => void;
  /** Called when the client violates the protocol (HS-2207) or stops reading replies (HS-2212). */
  readonly refused: (code: typeof codes.protocolViolation | typeof codes.inFlightLimitReached, what: string) => void;
}

const STATUS = permissionsFor('cluster:read');
const ADMINISTRATION = permissionsFor('cluster:admin');
/** The decision stream has the writes to all keys, and the events of the node. */
const DECISIONS = [...permissionsFor('keys:watch'), ...STATUS];

const NO_CANCEL = (): void => {};
/** Number of requests after which the session yields to the event loop, so that heartbeats are not delayed. */
const YIELD_AFTER = 1024;

/** One stream of one client. Requests run concurrently and are answered as they complete. */
export class ClientSession implements Reader {
  readonly #deps: SessionDeps;
  readonly #call: Call;
  readonly #writer: BatchWriter;
  readonly #maxReplyBytes: number;
  #sinceYield = 0;
  /** Requests in flight, each with a function that cancels it if it is a watch. */
  readonly #open = new Map<number, () => void>();
  #idle: (() => void) | null = null;
  /** Whether the client has sent its last request. */
  #isHalfClosed = false;
  /** Whether part of a frame is waiting for the next turn of the event loop. */
  #hasBacklog = false;
  /** Whether the stream is closed, so that replies are discarded. */
  #isClosed = false;
  readonly #closed: Promise<void>;
  /** Resolves when the watches that have an event so far have each sent it. */
  #watchTurn: Promise<unknown> = Promise.resolve();
  /** The size of the last event of a watch, while that may still be queued. */
  #eventBytes = 0;

  constructor(call: Call, deps: SessionDeps) {
    this.#deps = deps;
    this.#call = call;
    this.#writer = new BatchWriter(call);
    this.#maxReplyBytes = Math.min(MAX_REPLY_BYTES, declaredFrameBytes(call.metadata, UNDECLARED_REPLY_BYTES));
    call.on('data', (frame: Buffer) => this.#read(frame));
    call.once('end', () => {
      this.#isHalfClosed = true;
      this.#endIfAnswered();
    });
    this.#closed = new Promise((resolve) => call.once('close', resolve));
    void this.#closed.then(() => {
      this.#isClosed = true;
      this.#writer.abandon();
      deps.quota.remove(this);
      for (const stop of this.#open.values()) stop();
    });
  }

  /** Leaves out the one event that may be queued, because watches wait for their client. */
  get unread(): number {
    return this.#isClosed ? 0 : Math.max(0, this.#writer.size - this.#eventBytes);
  }

  disconnect(): void {
    this.#refuse(codes.inFlightLimitReached, 'is not reading its replies');
  }

  /**
   * Ends watches, rejects new requests, and closes the stream once the rest are answered. Resolves when it is closed.
   */
  async end(): Promise<void> {
    const idle = new Promise<void>((resolve) => (this.#idle = resolve));
    for (const stop of this.#open.values()) stop();
    if (this.#open.size > 0) await idle;
    this.#writer.end();
    await this.#closed;
  }

  #read(frame: Buffer): void {
    let requests: readonly Request[];
    try {
      requests = decodeRequests(plainView(frame));
    } catch {
      return this.#refuse(codes.protocolViolation, 'sent a malformed request frame');
    }
    this.#take(requests, frame.length / requests.length);
  }

  #take(requests: readonly Request[], bytes: number): void {
    for (const [at, request] of requests.entries()) {
      if (this.#isClosed) return;
      if (this.#sinceYield++ === YIELD_AFTER) return this.#takeLater(requests.slice(at), bytes);
      const open = this.#open.get(request.id);
      if (request.ask.case === 'unwatch') open?.();
      else if (open === undefined) this.#serve(request, bytes);
      else return this.#refuse(codes.protocolViolation, 'reused the ID of a request in flight');
    }
  }

  #takeLater(requests: readonly Request[], bytes: number): void {
    this.#call.pause();
    this.#hasBacklog = true;
    setImmediate(() => {
      this.#sinceYield = 0;
      this.#hasBacklog = false;
      // New frames arrive only after this task, and not at all if `#take` pauses the stream again.
      this.#call.resume();
      this.#take(requests, bytes);
      this.#endIfAnswered();
    });
  }

  /** Ends a half-closed stream once every request has had its last answer. */
  #endIfAnswered(): void {
    if (this.#isHalfClosed && !this.#hasBacklog && this.#open.size === 0) this.#writer.end();
  }

  /**
   * The proposal path avoids async functions: each would retain its stack frame, and the request in it, while thousands
   * are pending.
   */
  #serve(request: Request, bytes: number): void {
    const { id } = request;
    const { client, quota } = this.#deps;
    if (!quota.open(bytes)) {
      const why = `client "${client.name}", or all clients together, cannot open more requests`;
      return this.#answer(id, rejection(id, limitReached(why)));
    }
    this.#open.set(id, NO_CANCEL);
    try {
      this.#dispatch(request, bytes);
    } catch (thrown) {
      this.#close(id, bytes, rejection(id, thrown));
    }
  }

  #dispatch({ id, ask }: Request, bytes: number): void {
    const { handler, client, guard } = this.#deps;
    if (this.#idle !== null) throw new HyperSyncError(codes.connectionLost, 'The node is shutting down.');
    switch (ask.case) {
      case 'propose': {
        const request = proposeRequest(ask.value);
        const committed = guard.perform(permissionsOf(request), (readmit) => {
          this.#admitProposal();
          return handler.propose(request, client, readmit);
        });
        return this.#reply(id, bytes, committed, encodeCommitted);
      }
      case 'read': {
        const request = readRequest(ask.value);
        const values = guard.perform([{ action: 'keys:read', keys: request.key }], (readmit) =>
          handler.read(request, client, readmit),
        );
        return this.#reply(id, bytes, values, encodeValues);
      }
      case 'watch':
        return this.#watch(
          id,
          bytes,
          DECISIONS,
          () => handler.watch(watchedFrom(ask.value), client, () => guard.seesReserved()),
          (watchId, event) => encodeAnswer(watchId, watchEventOutcome(event)),
        );
      case 'execute': {
        const request = decodeStoreRequest(ask.value);
        return this.#reply(
          id,
          bytes,
          this.#execute(request, ask.value),
          isStoreQuery(request) ? executed : this.#applied,
        );
      }
      case 'watchKeys': {
        const request = decodeKeyWatch(ask.value);
        const open = () => handler.watchKeys?.(request, client) ?? noStore();
        return this.#watch(id, bytes, permissionsFor('keys:watch', request), open, encodeKeyChanges);
      }
      case 'personalData': {
        const outcome = servePersonalData(ask.value, this.#deps, () => this.#admitProposal());
        return this.#reply(id, bytes, outcome, encodeAnswer);
      }
      case 'operations':
      case 'call':
      case 'snapshotPart': {
        const result = serveMechanismState(ask, this.#deps, () => this.#admitProposal());
        return this.#reply(id, bytes, result, json);
      }
      case 'status':
        guard.require(STATUS);
        return this.#reply(id, bytes, handler.status(client), json);
      case 'admin': {
        guard.require(ADMINISTRATION);
        const { command, body } = ask.value;
        const limits = { maxBytes: LIMITS.configBytes, maxDepth: 32, source: command };
        return this.#reply(id, bytes, handler.admin(command, parseJson(toUtf8(body), limits), client), json);
      }
      case 'unwatch':
      case undefined:
        throw new HyperSyncError(
          codes.protocolViolation,
          'This node does not support the request type; the client may be newer than the node.',
        );
    }
  }

  #execute(request: StoreRequest, message: Execute): Promise<StoreResponse> {
    const { handler, client, guard } = this.#deps;
    return guard.execute(request, {
      run: (actor, readmit) => {
        if (!isStoreQuery(request)) this.#admitProposal();
        return handler.execute?.(request, decodeExecuteOptions(message), client, actor, readmit) ?? noStore();
      },
      query: (query, actor) => handler.execute?.(query, {}, client, actor) ?? noStore(),
    });
  }

  readonly #applied = (id: number, response: StoreResponse): Uint8Array => applied(id, response, this.#maxReplyBytes);

  /** @throws HS-2212 if the client exceeds its rate. */
  #admitProposal(): void {
    const { client, proposals } = this.#deps;
    if (!proposals.take()) throw limitReached(`client "${client.name}" exceeded its proposals per second`);
  }

  #reply<T>(id: number, bytes: number, result: Promise<T>, encode: (id: number, result: T) => Uint8Array | null): void {
    result.then(
      (value) => this.#finish(id, bytes, orRejection(encode, id, value)),
      (thrown: unknown) => this.#finish(id, bytes, rejection(id, thrown)),
    );
  }

  /** Completes a request asynchronously. Only then can it be the last, because no frame is partly taken. */
  #finish(id: number, bytes: number, answer: Uint8Array | null): void {
    this.#close(id, bytes, answer);
    this.#endIfAnswered();
  }

  /** Completes a request with its final reply. A watch cancelled by the client has none. */
  #close(id: number, bytes: number, answer: Uint8Array | null): void {
    if (answer !== null) this.#answer(id, answer);
    this.#open.delete(id);
    this.#deps.quota.close(bytes);
    if (this.#open.size === 0) this.#idle?.();
  }

  /** Opens a watch, which ends with HS-2211 as soon as the policy no longer allows it. */
  #watch<T>(
    id: number,
    bytes: number,
    permissions: readonly Permission[],
    open: () => AsyncIterable<T>,
    encode: (id: number, event: T) => Uint8Array,
  ): void {
    const { guard } = this.#deps;
    guard.require(permissions);
    const events = open()[Symbol.asyncIterator]();
    const revocation = new AbortController();
    const release = guard.monitor(permissions, (error) => {
      revocation.abort(error);
      void events.return?.();
    });
    this.#reply(id, bytes, this.#stream(id, events, encode, revocation.signal).finally(release), () => null);
  }

  /** Streams a watch with backpressure. The watches of a stream take turns, and each waits until the queue has room. */
  async #stream<T>(
    id: number,
    events: AsyncIterator<T>,
    encode: (id: number, event: T) => Uint8Array,
    revoked: AbortSignal,
  ): Promise<void> {
    let stopped = false;
    this.#open.set(id, () => {
      stopped = true;
      void events.return?.();
    });
    const source = paced(events);
    const sendNext = async (): Promise<void> => {
      await this.#writer.drained();
      this.#eventBytes = 0;
      const event = stopped || revoked.aborted ? null : await source.poll();
      if (event === null) return;
      revoked.throwIfAborted();
      const answer = encode(id, event);
      this.#eventBytes = answer.length;
      this.#answer(id, answer);
    };
    while (await source.ready()) {
      const sent = this.#watchTurn.then(sendNext);
      this.#watchTurn = sent.catch(() => {});
      await sent;
    }
    if (stopped && this.#idle === null) return;
    revoked.throwIfAborted();
    throw new HyperSyncError(codes.connectionLost, 'The watch ended because its node stopped.');
  }

  #answer(id: number, answer: Uint8Array): void {
    if (this.#isClosed) return;
    // An oversized reply would close the connection, failing every other request on it, each time it was requested.
    this.#writer.add(
      answer.length <= this.#maxReplyBytes ? answer : rejection(id, tooLarge(answer, this.#maxReplyBytes)),
    );
    this.#deps.quota.onReply(this);
  }

  #refuse(code: typeof codes.protocolViolation | typeof codes.inFlightLimitReached, what: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#deps.refused(code, `client "${this.#deps.client.name}" ${what}`);
    this.#deps.hangUp();
  }
}

function orRejection<T>(
  encode: (id: number, result: T) => Uint8Array | null,
  id: number,
  result: T,
): Uint8Array | null {
  try {
    return encode(id, result);
  } catch (thrown) {
    return rejection(id, thrown);
  }
}

function permissionsOf({ key, kind, value }: ProposeRequest): readonly Permission[] {
  if (key === undefined || kind === 'publish' || kind === 'input') return permissionsForValue(decodeWrite(value)?.key);
  if (kind === 'mutate') return permissionsForMutation(key, value);
  const deletes = kind === 'delete' || kind === 'compare-delete';
  return permissionsForProposal(key, deletes, kind === 'compare' || kind === 'compare-delete');
}

function noStore(): never {
  throw new HyperSyncError(codes.unsupportedOperation, 'This service does not offer the built-in store.');
}

const LARGE_VALUE_HINT = 'Upgrade the client, or read a value of this size through the REST API or the etcd API.';

const limitReached = (what: string): HyperSyncError =>
  new HyperSyncError(codes.inFlightLimitReached, `Limit reached: ${what}.`);
const tooLarge = ({ length }: Uint8Array, maxBytes: number): HyperSyncError =>
  new HyperSyncError(codes.limitExceeded, `The reply is ${length} bytes long; the limit is ${maxBytes}.`, {
    hint: LARGE_VALUE_HINT,
  });
const rejection = (id: number, thrown: unknown): Uint8Array => encodeAnswer(id, rejectedOutcome(thrown));
const executed = (id: number, response: StoreResponse): Uint8Array =>
  encodeExecuted(id, response) ??
  (response.type === 'range' ? encodePage(id, response) : encodeAnswer(id, executedOutcome(response)));

/** Encodes the response to a command. It has taken effect, so an oversized response must not look like a refusal. */
function applied(id: number, response: StoreResponse, maxBytes: number): Uint8Array {
  const answer = executed(id, response);
  if (answer.length <= maxBytes) return answer;
  const message = `The request was carried out at revision ${response.revision}, but its result cannot be sent. ${tooLarge(answer, maxBytes).message}`;
  throw new HyperSyncError(codes.writeOutcomeUnknown, message, {
    hint: LARGE_VALUE_HINT,
    details: { retryable: false },
  });
}

const json = (id: number, value: JsonValue | object): Uint8Array =>
  encodeAnswer(id, { case: 'json', value: JSON.stringify(value) });
