import { setTimeout as delay } from 'node:timers/promises';
import {
  codes,
  errorFrom,
  HyperSyncError,
  LIMITS,
  type ErrorDetails,
  type JsonValue,
  type Random,
} from '@hypersync/base';
import * as codec from '../rpc/codec.ts';
import { ClientLink } from './link.ts';
import { MAX_REQUEST_BYTES, NOTICE_ID } from '../rpc/messages.ts';
import type {
  ClientWatchEvent,
  CommittedAnswer,
  ExecuteOptions,
  ResumePosition,
  ProposeRequest,
  ReadRequest,
  ValuesAnswer,
} from '../rpc/messages.ts';
import { personalDataAsk, personalResult } from '../rpc/personal-data.ts';
import { callAsk, executeAsk, watchKeysAsk } from '../rpc/store-requests.ts';
import { keyWatchBatch, storeResponse } from '../rpc/store-responses.ts';
import type {
  KeyWatchBatch,
  KeyWatchRequest,
  OperationAnswer,
  OperationCall,
  OperationList,
  PersonalDataRequest,
  PersonalDataResult,
  SnapshotPart,
  SnapshotReceipt,
  StoreRequest,
  StoreResponse,
} from '@hypersync/kv-model';
import type { Verdict } from '@hypersync/kv-model/claims';
import { ClientWatch, sizeOfBatch, sizeOfEvent } from './watch.ts';
import type { Answer } from '../generated/client_pb.ts';
import { readClientCredentials, type PemCredentials } from '../tls/client-credentials.ts';
import { followCredentialFiles, type CredentialFiles, type CredentialSource } from '../tls/credential-source.ts';
import { plaintextNotEnabled, tlsOptions } from '../tls/credentials.ts';
import { PendingCalls } from '../primitives/pending-calls.ts';
import { encodeProposal, encodeRead } from '../rpc/fast-codec.ts';
import { encodeExecute } from '../rpc/fast-store-codec.ts';
import type { TransportTime } from '../primitives/time.ts';

/** Options for {@link connectClient}. */
export interface ClientOptions {
  /** `host:port` of the client service of one or more nodes, tried in this order. */
  readonly addresses: readonly string[];
  readonly credentials?: PemCredentials;
  /**
   * In place of `credentials`: a directory with `ca.crt`, `client.crt` and `client.key`, or the path of each file. A
   * directory may have `token` in place of the last two. The client picks up renewed files by itself.
   */
  readonly credentialFiles?: CredentialFiles;
  /** @internal Follows `credentialFiles` for all connections of one client. */
  readonly credentialSource?: CredentialSource;
  /** Use plaintext instead of `credentials`. Allowed on loopback only. */
  readonly insecure?: true;
  readonly token?: string;
  /** @internal */
  readonly time?: TransportTime;
  /** @internal */
  readonly random?: Random;
  /** Called about twice a second while a large request or reply is crossing a slow link. */
  readonly onProgress?: () => void;
}

/**
 * Connection to one node at a time, which fails over to the next address when it is lost. Requests wait for a
 * connection and are never retried at this layer.
 * A request rejects with the node's error (see `details.retryable`), with HS-2212 if too many requests are in flight,
 * or with HS-2213 if no node is reachable or the connection ends before the reply (then `details.sent` is true).
 */
export interface ClientConnection {
  /** Address of the connected node; null while disconnected. */
  readonly address: string | null;
  propose(request: ProposeRequest): Promise<CommittedAnswer>;
  read(request: ReadRequest): Promise<ValuesAnswer>;
  /** Streams node events and decisions, starting now or at `from` as far as the node still retains them. */
  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent>;
  status(): Promise<JsonValue>;
  admin(command: string, body: JsonValue): Promise<JsonValue>;
  /**
   * Drops this node and moves on to the next address. Requests in flight fail with HS-2213, or with the `cause` if that
   * is the node's loss of its quorum.
   */
  leave(cause?: HyperSyncError): void;
  /** Closes the connection. Requests in flight fail with HS-2213. */
  close(): void;
}

/**
 * A client connection that also carries requests to the built-in store. The caller validates them first, with
 * `checkStoreRequest` or `checkKeyWatch`. A node of version 0.1 rejects them with HS-2019.
 */
export interface StoreConnection extends ClientConnection {
  execute(request: StoreRequest, options?: ExecuteOptions): Promise<StoreResponse>;
  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch>;
  /** Validate the request first, with `checkPersonalInput`. A node before version 0.3 rejects it with HS-2019. */
  personalData(request: PersonalDataRequest): Promise<PersonalDataResult>;
  /** A node before version 0.4 rejects this request and the next two with HS-2019. */
  operations(): Promise<OperationList>;
  call(call: OperationCall, options: ExecuteOptions): Promise<OperationAnswer>;
  restore(part: SnapshotPart): Promise<SnapshotReceipt>;
}

/** A client connection that also reports which node it has authenticated. */
export interface NodeConnection extends ClientConnection {
  /** Node ID in the most recent server certificate; null for plaintext or a certificate without one. */
  readonly node: string | null;
  /**
   * Returns the node's view of its epoch. A node before version 0.6 rejects it with HS-2019 or HS-2207.
   *
   * @param outdated Called whenever the node enters another epoch or the connection ends. It replaces the one before.
   */
  describeEpoch(outdated?: () => void): Promise<JsonValue>;
  /** Returns the members' verdicts on encoded claims. */
  confirm(claims: Uint8Array): Promise<readonly Verdict[]>;
  /** Closes a connection of a client that goes on. Requests and watches fail as after a loss, so they are repeated. */
  release(): void;
}

/**
 * Opens a connection to the client service of a cluster.
 * @throws HS-1007 for an empty address list or a malformed token.
 * @throws HS-2202 for invalid credentials, HS-2203 if there are neither credentials nor `insecure`.
 */
export function connectClient(options: ClientOptions): NodeConnection & StoreConnection {
  const { addresses } = options;
  // A token read from a file ends with a newline.
  const token = options.token?.trim();
  if (addresses.length === 0)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      'addresses: the list must contain the client_address of at least one node.',
    );
  if (token !== undefined && !/^[!-~]+$/.test(token))
    throw new HyperSyncError(
      codes.invalidConfiguration,
      'token: the value is empty or contains spaces, control characters or non-ASCII characters.',
    );
  const tls = credentialSourceOf(options);
  if (tls === null && options.insecure !== true) throw plaintextNotEnabled();
  return new Connection({ ...options, ...(token === undefined ? {} : { token }) }, tls);
}

function credentialSourceOf({
  credentials,
  credentialFiles,
  credentialSource,
}: ClientOptions): CredentialSource | null {
  if (credentials === undefined)
    return credentialFiles === undefined ? null : (credentialSource ?? followCredentialFiles(credentialFiles));
  if (credentialFiles !== undefined)
    throw new HyperSyncError(codes.invalidConfiguration, 'credentialFiles: give either this option or credentials.');
  const tls = tlsOptions(readClientCredentials(credentials));
  return () => tls;
}

/** Error for a connection that its owner has closed. Retrying is pointless. */
const closedError = (details: ErrorDetails = {}): HyperSyncError =>
  new HyperSyncError(codes.connectionLost, 'This client was closed.', {
    hint: 'Create a new client; a closed client cannot be reused.',
    details: { ...details, closed: true },
  });

const releasedError = (details: ErrorDetails = {}): HyperSyncError =>
  new HyperSyncError(codes.connectionLost, 'The client has turned to another node.', { details });

const LARGEST_ID = 0xffff_ffff;
/** How long new requests are held back, so that those in flight can finish before a change of certificate. */
const DRAIN = { polls: 200, pollMs: 5 } as const;

/** Receives the replies to a request (a watch has many), or the error that ended it. */
type ReplyHandler = (answer: Answer | HyperSyncError) => void;

/** Encodes a request once it has an ID. */
type Encode = (id: number) => Uint8Array;

function encoderOf(ask: codec.Ask): Encode {
  return (id) => codec.encodeRequest(id, ask);
}

/** Returns the error for a request on which a node would close the connection, failing all others in flight. */
function sizeError(request: Uint8Array, maxBytes: number): HyperSyncError | null {
  if (request.length > maxBytes) {
    const message = `The request is ${request.length} bytes long; the node accepts ${maxBytes}.`;
    const hint = request.length > MAX_REQUEST_BYTES ? 'Send less in one request.' : 'Upgrade every member.';
    return new HyperSyncError(codes.limitExceeded, message, { hint });
  }

  try {
    codec.checkMessageCount(request);
    return null;
  } catch (cause) {
    const message = 'The transaction has too many operations and comparisons for one request.';
    return new HyperSyncError(codes.limitExceeded, message, { cause, hint: 'Split the transaction.' });
  }
}

/** Decodes a reply. Returns undefined, or throws, if it does not match the request. */
type Decode<T> = (answer: Answer) => T | undefined;

class Connection implements NodeConnection, StoreConnection {
  readonly #link: ClientLink;
  readonly #pending = new PendingCalls<ReplyHandler>();
  /** Encoded requests that are waiting for a connection. */
  readonly #unsent = new Map<number, Uint8Array>();
  readonly #connectTo: (address: string) => Connection;
  /** A second connection to the same node, on which lease renewals overtake large messages. It ends with the first. */
  #leaseLane: Connection | null = null;
  readonly #watchIds = new Set<number>();
  #onOutdated: (() => void) | undefined;
  #isDraining = false;
  #lastId = 0;
  #closed = false;
  #closedError = closedError;

  constructor(options: ClientOptions, tls: CredentialSource | null) {
    this.#connectTo = (address) => new Connection({ ...options, addresses: [address] }, tls);
    this.#link = new ClientLink(options, tls, {
      opened: () => this.#sendUnsent(),
      renewed: () => void this.#reconnectWhenIdle(),
      received: (frame) => {
        for (const answer of codec.decodeAnswers(frame)) {
          if (answer.id === NOTICE_ID) this.#onOutdated?.();
          else this.#pending.get(answer.id)?.(answer);
        }
      },
      lost: ({ code, message }) => {
        this.#onOutdated?.();
        const error = new HyperSyncError(code, message, { details: { sent: true } });
        this.#fail((id) => !this.#unsent.has(id), error);
        this.#closeLeaseLane(error);
      },
      unreachable: (error) => this.#fail(() => true, error),
    });
  }

  get node(): string | null {
    return this.#link.node;
  }

  get address(): string | null {
    return this.#link.address;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    return this.#request((id) => encodeProposal(id, request), codec.committedAnswer);
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    return this.#request((id) => encodeRead(id, request), codec.valuesAnswer);
  }

  status(): Promise<JsonValue> {
    return this.#request(encoderOf({ case: 'status', value: {} }), codec.jsonAnswer);
  }

  describeEpoch(outdated?: () => void): Promise<JsonValue> {
    this.#onOutdated = outdated ?? this.#onOutdated;
    return this.#request(encoderOf({ case: 'describeEpoch', value: {} }), codec.jsonAnswer);
  }

  confirm(claims: Uint8Array): Promise<readonly Verdict[]> {
    return this.#request(encoderOf({ case: 'confirm', value: { claims } }), ({ outcome }) =>
      outcome.case === 'verdicts' ? outcome.value.verdicts : undefined,
    );
  }

  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#request(
      encoderOf({ case: 'admin', value: { command, body: JSON.stringify(body) } }),
      codec.jsonAnswer,
    );
  }

  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent> {
    const value =
      from === undefined
        ? {}
        : { fromEpoch: BigInt(from.epoch), fromIndex: BigInt(from.index), checksum: from.checksum ?? '' };
    return this.#watch({ case: 'watch', value }, codec.watchEvent, sizeOfEvent);
  }

  execute(request: StoreRequest, options: ExecuteOptions = {}): Promise<StoreResponse> {
    const lane = request.type === 'keep-alive' || request.type === 'grant' ? this.#openLeaseLane() : null;
    if (lane === null) return this.#execute(request, options);
    return lane.#execute(request, options).catch((error: unknown) => {
      const { code, details } = errorFrom(error);
      if (code !== codes.connectionLost || details['sent'] === true) throw error;
      // The node may have no room for another connection.
      return this.#execute(request, options);
    });
  }

  #execute(request: StoreRequest, options: ExecuteOptions): Promise<StoreResponse> {
    return this.#request(
      (id) => encodeExecute(id, request, options) ?? codec.encodeRequest(id, executeAsk(request, options)),
      (answer) => {
        const response = storeResponse(answer);
        return response?.type === request.type ? response : undefined;
      },
    );
  }

  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch> {
    return this.#watch(watchKeysAsk(request), keyWatchBatch, sizeOfBatch);
  }

  personalData(request: PersonalDataRequest): Promise<PersonalDataResult> {
    return this.#request(encoderOf(personalDataAsk(request)), personalResult);
  }

  operations(): Promise<OperationList> {
    return this.#askMechanism({ case: 'operations', value: {} });
  }

  async call(call: OperationCall, options: ExecuteOptions): Promise<OperationAnswer> {
    return this.#askMechanism(callAsk(call, options));
  }

  restore(part: SnapshotPart): Promise<SnapshotReceipt> {
    return this.#askMechanism({ case: 'snapshotPart', value: { ...part, offset: BigInt(part.offset) } });
  }

  leave(cause?: HyperSyncError): void {
    this.#link.leave(cause);
  }

  release(): void {
    this.#closedError = releasedError;
    this.close();
  }

  close(): void {
    this.#closed = true;
    this.#link.close();
    const interrupted = this.#closedError({ sent: true });
    this.#fail((id) => !this.#unsent.has(id), interrupted);
    this.#fail(() => true, this.#closedError());
    this.#closeLeaseLane(interrupted);
  }

  #sendUnsent(): void {
    this.#isDraining = false;
    for (const [id, request] of this.#unsent) this.#write(id, request);
    this.#unsent.clear();
  }

  /**
   * Reconnects once no request is in flight, or stays connected if that takes too long. Watches never finish, so they
   * are resumed as after any reconnection.
   */
  async #reconnectWhenIdle(): Promise<void> {
    const { writer } = this.#link;
    this.#isDraining = true;
    for (let poll = 0; poll < DRAIN.polls; poll++) {
      if (this.#pending.ids().every((id) => this.#unsent.has(id) || this.#watchIds.has(id)))
        return this.#link.reconnect();
      await delay(DRAIN.pollMs);
      if (this.#closed || this.#link.writer !== writer) return;
    }
    this.#sendUnsent();
  }

  /** Returns the connection for lease renewals, or null if the main connection has not been congested yet. */
  #openLeaseLane(): Connection | null {
    const { address, isCongested } = this.#link;
    if (address !== null && isCongested && !this.#closed) this.#leaseLane ??= this.#connectTo(address);
    return this.#leaseLane;
  }

  #closeLeaseLane(error: HyperSyncError): void {
    if (this.#leaseLane === null) return;
    this.#leaseLane.#fail(() => true, error);
    this.#leaseLane.close();
    this.#leaseLane = null;
  }

  #askMechanism<T>(ask: codec.Ask): Promise<T> {
    return this.#request(encoderOf(ask), codec.jsonAnswer) as Promise<T>;
  }

  #watch<T>(ask: codec.Ask, read: Decode<T>, sizeOf: (event: T) => number): ClientWatch<T> {
    const watch = new ClientWatch(() => {
      this.#pending.take(id);
      this.#watchIds.delete(id);
      if (!this.#unsent.delete(id)) this.#link.writer?.add(codec.encodeRequest(id, { case: 'unwatch', value: {} }));
    }, sizeOf);
    const id = this.#send(encoderOf(ask), (answer) => {
      const event = take(answer, read);
      if (!(event instanceof HyperSyncError)) return watch.push(event);
      this.#pending.take(id);
      this.#watchIds.delete(id);
      watch.fail(event);
    });
    this.#watchIds.add(id);
    return watch;
  }

  #request<T>(encode: Encode, read: Decode<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const id = this.#send(encode, (answer) => {
        this.#pending.take(id);
        const value = take(answer, read);
        if (value instanceof HyperSyncError) reject(value);
        else resolve(value);
      });
    });
  }

  /** Sends or queues a request, and returns its ID, which is unique among those in flight. */
  #send(encode: Encode, handler: ReplyHandler): number {
    const open = this.#pending.size;
    if (this.#closed || open >= LIMITS.clientRequests) {
      const error = this.#closed
        ? this.#closedError()
        : new HyperSyncError(
            codes.inFlightLimitReached,
            `In-flight limit reached: this client has ${open} open requests.`,
          );
      queueMicrotask(() => handler(error));
      return 0;
    }
    do this.#lastId = this.#lastId === LARGEST_ID ? 1 : this.#lastId + 1;
    while (this.#pending.get(this.#lastId) !== undefined);
    const id = this.#lastId;
    const request = encode(id);
    this.#pending.set(id, handler);
    if (this.#link.writer === null || this.#isDraining) this.#unsent.set(id, request.slice());
    else this.#write(id, request);
    return id;
  }

  #write(id: number, request: Uint8Array): void {
    const error = sizeError(request, this.#link.maxRequestBytes);
    if (error === null) this.#link.writer?.add(request);
    else queueMicrotask(() => this.#pending.get(id)?.(error));
  }

  #fail(which: (id: number) => boolean, error: HyperSyncError): void {
    for (const id of this.#pending.ids()) {
      if (!which(id)) continue;
      this.#unsent.delete(id);
      this.#pending.get(id)?.(error);
    }
  }
}

/** Decodes a reply into its value or an error. */
function take<T>(answer: Answer | HyperSyncError, read: Decode<T>): T | HyperSyncError {
  if (answer instanceof HyperSyncError) return answer;
  if (answer.outcome.case === 'rejected') return codec.rejectionOf(answer.outcome.value);
  try {
    const value = read(answer);
    if (value !== undefined) return value;
  } catch {
    // A malformed reply is reported below.
  }
  return new HyperSyncError(
    codes.protocolViolation,
    'The reply from the node is malformed or does not match the request.',
  );
}
