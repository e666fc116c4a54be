import type { Socket } from 'node:net';
import { status } from '@grpc/grpc-js';
import { codes, HyperSyncError, LIMITS, parseJson, toUtf8 } from '@hypersync/base';
import type { TokenBucket } from '@hypersync/base/token-bucket';
import { endOfTurn } from '@hypersync/base/event-loop';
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
  watchedFrom,
} from '../rpc/codec.ts';
import {
  declaredFrameBytes,
  MAX_REPLY_BYTES,
  MAX_REQUEST_BYTES,
  NOTICE_ID,
  UNDECLARED_REPLY_BYTES,
  type ProposeRequest,
} from '../rpc/messages.ts';
import { decodeExecuteOptions, decodeKeyWatch, decodeStoreRequest } from '../rpc/store-requests.ts';
import { decodeWrite, isStoreQuery, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import { DECISIONS, epochsOf, serveClaims } from './claims.ts';
import type { ClientHandler } from './handler.ts';
import { paced, pollWithin } from './paced-watch.ts';
import { servePersonalData } from './personal-data.ts';
import type { Reader, Quota, QuotaLimits } from './quota.ts';
import type { Execute, Request } from '../generated/client_pb.ts';
import { plainView } from '../grpc/frame-writer.ts';
import { failCall, type Call } from '../grpc/listener.ts';
import type { MessageReader } from '../grpc/message-reader.ts';
import type { RawStream } from '../grpc/served-connection.ts';
import { noMemoryFor, type ClientMemory } from '../memory/client-memory.ts';
import { COSTS } from '../memory/connection-memory.ts';
import { FREE_REQUEST_BYTES, Intake } from '../memory/intake.ts';
import { Room } from '../memory/response-room.ts';
import { SocketHolder } from '../memory/socket-holder.ts';
import { encodeCommitted, encodeValues } from '../rpc/fast-codec.ts';
import { encodeKeyChanges } from '../rpc/fast-list-codec.ts';
import { serveMechanismState } from './mechanism-state.ts';
import { divideFrame, releaseParts, type FramePart, type OpenRequest } from './open-request.ts';
import { sendReceipts } from './receipts.ts';
import { applied, executed, json, limitReached, orRejection, rejection, tooLarge, verdicts } from './replies.ts';
import { ReplyQueue } from './reply-queue.ts';
import { InputError, readFrames } from './request-frames.ts';
import { errorForClient } from '../rpc/codec.ts';

/** Limits for one client, across all its connections. */
export interface ClientLimits extends QuotaLimits {
  readonly proposalsPerSecond: number;
}

/** What a session takes from its listener, for one authenticated client. */
export interface SessionDeps {
  readonly handler: ClientHandler;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
  readonly quota: Quota;
  readonly proposals: TokenBucket;
  readonly memory: ClientMemory;
  readonly socket: Socket;
  readonly transport: RawStream;
  /** Called when the client violates the protocol (HS-2207) or stops reading replies (HS-2212). */
  readonly refused: (code: typeof codes.protocolViolation | typeof codes.inFlightLimitReached, what: string) => void;
}

const STATUS = permissionsFor('cluster:read');
const ADMINISTRATION = permissionsFor('cluster:admin');

/** While a stream has fewer open requests than this, a tiny request such as a lease renewal needs no admission. */
const FREE_REQUESTS = 8;
/** Number of requests after which the session yields to the event loop, so that heartbeats are not delayed. */
const YIELD_AFTER = 1024;

/** One stream of one client. Requests run concurrently and are answered as they complete. */
export class ClientSession implements Reader {
  readonly #deps: SessionDeps;
  readonly #intake: Intake;
  readonly #reader: MessageReader;
  readonly #noteFrame: () => void;
  readonly #replies: ReplyQueue;
  readonly #maxReplyBytes: number;
  #sinceYield = 0;
  readonly #open = new Map<number, OpenRequest>();
  #idle: (() => void) | null = null;
  /** Whether the client has sent its last request. */
  #isHalfClosed = false;
  /** Whether the stream is closed, so that replies are discarded. */
  #isClosed = false;
  readonly #closed: Promise<void>;
  /** Resolves when every watch that has an event waiting has sent it. */
  #watchTurn: Promise<unknown> = Promise.resolve();
  /** The size of the last event of a watch, while that may still be queued. */
  #eventBytes = 0;
  /** Ends the notices of new epochs. Null unless the client has asked for them. */
  #unsubscribe: (() => void) | null = null;

  constructor(call: Call, deps: SessionDeps) {
    this.#deps = deps;
    this.#intake = new Intake(deps.memory, deps.client.name);
    const minOverhead = (): number => (this.#open.size < FREE_REQUESTS ? 0 : FREE_REQUEST_BYTES);
    this.#reader = readFrames(deps.transport, this.#intake, minOverhead);
    this.#noteFrame = sendReceipts(call, deps.socket, this.#intake);
    this.#replies = new ReplyQueue(call, new SocketHolder(deps.socket, () => this.disconnect()));
    this.#maxReplyBytes = Math.min(MAX_REPLY_BYTES, declaredFrameBytes(call.metadata, UNDECLARED_REPLY_BYTES));
    this.#closed = new Promise((resolve) => call.once('close', resolve));
    void this.#closed.then(() => {
      this.#isClosed = true;
      this.#reader.discard();
      for (const { stop, room } of this.#open.values()) {
        stop?.();
        room?.close();
      }
      this.#unsubscribe?.();
      this.#replies.abandon();
      deps.quota.remove(this);
    });
    this.#readAll().catch((thrown: unknown) => {
      this.#reader.discard();
      if (thrown instanceof InputError) failCall(call, thrown.status, thrown.message);
      else failCall(call, status.UNAVAILABLE, errorForClient(thrown).message);
    });
  }

  /** The bytes that the client has not read. A queued watch event does not count, because watches have backpressure. */
  get unread(): number {
    return this.#isClosed ? 0 : Math.max(0, this.#replies.writer.size - this.#eventBytes);
  }

  disconnect(): void {
    this.#refuse(codes.inFlightLimitReached, 'is not reading its replies');
  }

  /**
   * Ends watches, rejects new requests, and closes the stream once the rest are answered. Resolves when it is closed.
   */
  async end(): Promise<void> {
    if (this.#idle !== null) return this.#closed;
    const idle = new Promise<void>((resolve) => (this.#idle = resolve));
    for (const { stop } of this.#open.values()) stop?.();
    if (this.#open.size > 0) await idle;
    this.#replies.writer.end();
    await this.#closed;
  }

  async #readAll(): Promise<void> {
    while (!this.#isClosed && !this.#isHalfClosed) {
      if (this.#replies.unboundedBytes > this.#deps.memory.window) await this.#replies.writer.drained();
      await this.#reader.next(MAX_REQUEST_BYTES).then(this.#read);
    }
    this.#endIfAnswered();
  }

  readonly #read = (frame: Buffer | null): Promise<void> | void => {
    if (frame === null) return void (this.#isHalfClosed = true);
    this.#noteFrame();
    let requests: readonly Request[];
    try {
      requests = decodeRequests(plainView(frame));
    } catch {
      // Decoding works on memory alone, so any error means that the frame is malformed.
      return this.#refuse(codes.protocolViolation, 'sent a malformed request frame');
    }
    return this.#take(requests, divideFrame(frame.length, requests.length, this.#intake.take()));
  };

  #take(requests: readonly Request[], part: FramePart): Promise<void> | void {
    for (const [at, request] of requests.entries()) {
      if (this.#isClosed) return releaseParts(part, requests.length - at);
      if (this.#sinceYield++ === YIELD_AFTER) return this.#takeLater(requests.slice(at), part);
      const open = this.#open.get(request.id);
      const isUnwatch = request.ask.case === 'unwatch';
      if (isUnwatch || open !== undefined) releaseParts(part);
      if (isUnwatch) open?.stop?.();
      else if (open === undefined) this.#serve(request, part);
      else this.#refuse(codes.protocolViolation, 'reused the ID of a request in flight');
    }
  }

  async #takeLater(requests: readonly Request[], part: FramePart): Promise<void> {
    await endOfTurn();
    this.#sinceYield = 0;
    return this.#take(requests, part);
  }

  /** Ends a half-closed stream once every request has had its last answer. */
  #endIfAnswered(): void {
    if (this.#isHalfClosed && this.#open.size === 0) this.#replies.writer.end();
  }

  /**
   * Starts a request. This path avoids async functions, because each would retain its stack frame and the request in it
   * while thousands of proposals are pending.
   */
  #serve(request: Request, part: FramePart): void {
    const { id } = request;
    const { client, quota } = this.#deps;
    if (!quota.open(part.bytes)) {
      releaseParts(part);
      const why = `client "${client.name}" cannot open more requests`;
      return this.#answer(id, rejection(id, limitReached(why)));
    }
    const open: OpenRequest = { id, part, room: null, stop: null };
    this.#open.set(id, open);
    try {
      this.#dispatch(request, open);
    } catch (thrown) {
      this.#close(open, rejection(id, thrown));
    }
  }

  #dispatch({ ask }: Request, open: OpenRequest): void {
    const { handler, client, guard } = this.#deps;
    if (this.#idle !== null) throw new HyperSyncError(codes.connectionLost, 'The node is closing this connection.');
    switch (ask.case) {
      case 'propose': {
        const request = proposeRequest(ask.value);
        const committed = guard.perform(permissionsOf(request), (reauthorize) => {
          this.#admitProposal();
          return handler.propose(request, client, reauthorize, isComparison(request) ? this.#roomOf(open) : undefined);
        });
        return this.#reply(open, committed, encodeCommitted);
      }
      case 'read': {
        const request = readRequest(ask.value);
        const values = guard.perform([{ action: 'keys:read', keys: request.key }], (reauthorize) =>
          handler.read(request, client, reauthorize, this.#roomOf(open)),
        );
        return this.#reply(open, values, encodeValues);
      }
      case 'watch':
        return this.#watch(
          open,
          DECISIONS,
          () => handler.watch(watchedFrom(ask.value), client, () => guard.seesReserved()),
          (watchId, event) => encodeAnswer(watchId, watchEventOutcome(event)),
        );
      case 'execute': {
        const request = decodeStoreRequest(ask.value);
        return this.#reply(
          open,
          this.#execute(request, ask.value, this.#roomOf(open)),
          isStoreQuery(request) ? executed : this.#applied,
        );
      }
      case 'watchKeys': {
        const request = decodeKeyWatch(ask.value);
        const start = () => handler.watchKeys?.(request, client) ?? noStore();
        return this.#watch(open, permissionsFor('keys:watch', request), start, encodeKeyChanges);
      }
      case 'personalData': {
        const outcome = servePersonalData(ask.value, this.#deps, this.#roomOf(open), () => this.#admitProposal());
        return this.#reply(open, outcome, encodeAnswer);
      }
      case 'operations':
      case 'call':
      case 'snapshotPart': {
        const result = serveMechanismState(ask, this.#deps, this.#roomOf(open), () => this.#admitProposal());
        return this.#reply(open, result, json);
      }
      case 'describeEpoch':
        return this.#reply(open, this.#describeEpoch(), json);
      case 'confirm':
        return this.#reply(open, serveClaims(ask.value.claims, this.#deps), verdicts);
      case 'status':
        guard.require(STATUS);
        return this.#reply(open, handler.status(client), json);
      case 'admin': {
        guard.require(ADMINISTRATION);
        const { command, body } = ask.value;
        const limits = { maxBytes: LIMITS.configBytes, maxDepth: 32, source: command };
        return this.#reply(open, handler.admin(command, parseJson(toUtf8(body), limits), client), json);
      }
      case 'unwatch':
      case undefined:
        throw new HyperSyncError(
          codes.protocolViolation,
          'This node does not support the request type; the client may be newer than the node.',
        );
    }
  }

  async #describeEpoch(): Promise<object> {
    const epochs = epochsOf(this.#deps.handler);
    this.#unsubscribe ??= epochs.onChange(() => this.#answer(NOTICE_ID, json(NOTICE_ID, null)));
    return epochs.viewFor(this.#deps.client);
  }

  #execute(request: StoreRequest, message: Execute, room: Room): Promise<StoreResponse> {
    const { handler, client, guard } = this.#deps;
    return guard.execute(request, {
      run: (actor, reauthorize) => {
        if (!isStoreQuery(request)) this.#admitProposal();
        return handler.execute?.(request, decodeExecuteOptions(message), client, actor, reauthorize, room) ?? noStore();
      },
      query: (query, actor) => handler.execute?.(query, {}, client, actor) ?? noStore(),
    });
  }

  readonly #applied = (id: number, response: StoreResponse): Uint8Array => applied(id, response, this.#maxReplyBytes);

  #roomOf(open: OpenRequest): Room {
    open.room ??= new Room(this.#deps.memory.responses, this.#deps.client.name);
    return open.room;
  }

  /** @throws HS-2212 if the client exceeds its rate. */
  #admitProposal(): void {
    const { client, proposals } = this.#deps;
    if (!proposals.take()) throw limitReached(`client "${client.name}" exceeded its proposals per second`);
  }

  #reply<T>(open: OpenRequest, result: Promise<T>, encode: (id: number, result: T) => Uint8Array | null): void {
    result.then(
      (value) => this.#finish(open, orRejection(encode, open.id, value)),
      (thrown: unknown) => this.#finish(open, rejection(open.id, thrown)),
    );
  }

  /** Completes a request from a later task. No frame is half processed then, so the stream may end if it is idle. */
  #finish(open: OpenRequest, answer: Uint8Array | null): void {
    this.#close(open, answer);
    this.#endIfAnswered();
  }

  /** Completes a request with its final reply. A watch cancelled by the client has none. */
  #close(open: OpenRequest, answer: Uint8Array | null): void {
    if (answer !== null) this.#answer(open.id, answer, open.room);
    open.room?.close();
    releaseParts(open.part);
    this.#open.delete(open.id);
    this.#deps.quota.close(open.part.bytes);
    if (this.#open.size === 0) this.#idle?.();
  }

  /** Opens a watch, which ends with HS-2211 as soon as the policy no longer allows it. */
  #watch<T>(
    open: OpenRequest,
    permissions: readonly Permission[],
    start: () => AsyncIterable<T>,
    encode: (id: number, event: T) => Uint8Array,
  ): void {
    const { guard, client, memory } = this.#deps;
    guard.require(permissions);
    const events = start()[Symbol.asyncIterator]();
    const cost = COSTS.watch + Math.ceil(open.part.bytes);
    if (!memory.connections.take(client.name, cost, 'lasting')) {
      void events.return?.();
      throw noMemoryFor('another watch');
    }
    releaseParts(open.part);
    open.part = { ...open.part, claim: null };

    const revocation = new AbortController();
    const release = guard.monitor(permissions, (error) => {
      revocation.abort(error);
      void events.return?.();
    });
    const streamed = this.#stream(open, events, encode, revocation.signal).finally(() => {
      release();
      memory.connections.free(client.name, cost);
    });
    this.#reply(open, streamed, () => null);
  }

  /** Streams a watch with backpressure. The watches of a stream take turns, and each waits until the queue has room. */
  async #stream<T>(
    open: OpenRequest,
    events: AsyncIterator<T>,
    encode: (id: number, event: T) => Uint8Array,
    revoked: AbortSignal,
  ): Promise<void> {
    let stopped = false;
    open.stop = () => {
      stopped = true;
      void events.return?.();
    };
    const room = this.#roomOf(open);
    const source = paced(events);
    const sendNext = async (): Promise<void> => {
      await this.#replies.writer.drained();
      this.#eventBytes = 0;
      const event = stopped || revoked.aborted ? null : await pollWithin(room, source);
      if (event === null) return room.release();
      revoked.throwIfAborted();
      const answer = encode(open.id, event);
      this.#eventBytes = answer.length;
      this.#answer(open.id, answer, room);
    };
    while (await source.ready()) {
      const sent = this.#watchTurn.then(sendNext);
      // The `await` below gets the error. The other watches only need their turn.
      this.#watchTurn = sent.catch(() => {});
      await sent;
    }
    if (stopped && this.#idle === null) return;
    revoked.throwIfAborted();
    throw new HyperSyncError(
      codes.connectionLost,
      'The watch ended because its node stopped or closed the connection.',
    );
  }

  #answer(id: number, answer: Uint8Array, room: Room | null = null): void {
    if (this.#isClosed) return;
    // An oversized reply would close the connection, failing every other request on it, each time it was requested.
    const fits = answer.length <= this.#maxReplyBytes;
    this.#replies.add(fits ? answer : rejection(id, tooLarge(answer, this.#maxReplyBytes)), room);
    this.#deps.memory.sendQueues.noteOutput(answer.length);
    this.#deps.quota.onReply(this);
  }

  #refuse(code: typeof codes.protocolViolation | typeof codes.inFlightLimitReached, what: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#deps.refused(code, `client "${this.#deps.client.name}" ${what}`);
    this.#deps.memory.sendQueues.reset(this.#deps.socket);
  }
}

const isComparison = ({ kind }: ProposeRequest): boolean => kind === 'compare' || kind === 'compare-delete';

function permissionsOf(request: ProposeRequest): readonly Permission[] {
  const { key, kind, value } = request;
  if (key === undefined || kind === 'publish' || kind === 'input') return permissionsForValue(decodeWrite(value)?.key);
  if (kind === 'mutate') return permissionsForMutation(key, value);
  const deletes = kind === 'delete' || kind === 'compare-delete';
  return permissionsForProposal(key, deletes, isComparison(request));
}

function noStore(): never {
  throw new HyperSyncError(codes.unsupportedOperation, 'This service does not offer the built-in store.');
}
