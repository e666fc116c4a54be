import type { SecureContextOptions } from 'node:tls';
import { fromBinary } from '@bufbuild/protobuf';
import { codes, HyperSyncError, LIMITS, type JsonValue, type Random } from '@hypersync/base';
import * as codec from '../rpc/codec.ts';
import { ClientLink } from './link.ts';
import type {
  ClientWatchEvent,
  CommittedAnswer,
  ResumePosition,
  ProposeRequest,
  ReadRequest,
  ValuesAnswer,
} from '../rpc/messages.ts';
import { ClientWatch } from './watch.ts';
import { AnswersSchema, type Answer } from '../generated/client_pb.ts';
import { tlsOptions, type ClientCredentials } from '../tls/credentials.ts';
import { PendingCalls } from '../primitives/pending-calls.ts';
import { encodeProposal, encodeRead } from '../rpc/fast-codec.ts';
import type { TransportTime } from '../primitives/time.ts';

export interface ClientOptions {
  /** `host:port` of the client service of one or more nodes, tried in this order. */
  readonly addresses: readonly string[];
  readonly credentials?: ClientCredentials;
  /** Use plaintext instead of `credentials`. Allowed on loopback only. */
  readonly insecure?: true;
  readonly token?: string;
  readonly time?: TransportTime;
  readonly random?: Random;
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
  /** Drops this node and moves on to the next address. Requests in flight fail with HS-2213. */
  leave(): void;
  /** Closes the connection. Requests in flight fail with HS-2213. */
  close(): void;
}

/** A client connection that also reports which node it has authenticated. */
export interface NodeConnection extends ClientConnection {
  /** Node ID in the most recent server certificate; null for plaintext or a certificate without one. */
  readonly node: string | null;
}

/**
 * Opens a connection to the client service of a cluster.
 * @throws HS-1007 for an empty address list or a malformed token.
 * @throws HS-2202 for invalid credentials, HS-2203 if there are neither credentials nor `insecure`.
 */
export function connectClient(options: ClientOptions): NodeConnection {
  const { credentials, addresses } = options;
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
  if (credentials === undefined && options.insecure !== true) {
    throw new HyperSyncError(
      codes.plaintextRejected,
      'No TLS credentials were given, and plaintext was not enabled with `insecure`.',
    );
  }
  return new Connection(
    { ...options, ...(token === undefined ? {} : { token }) },
    credentials === undefined ? null : tlsOptions(credentials),
  );
}

/** Error for a connection that its owner has closed. Retrying is pointless. */
const closedError = (): HyperSyncError =>
  new HyperSyncError(codes.connectionLost, 'This client was closed.', {
    hint: 'Create a new client; a closed client cannot be reused.',
    details: { closed: true },
  });

const LARGEST_ID = 0xffff_ffff;

/** Receives the replies to a request (a watch has many), or the error that ended it. */
type ReplyHandler = (answer: Answer | HyperSyncError) => void;

/** Encodes a request once it has an ID. */
type Encode = (id: number) => Uint8Array;

function encoderOf(ask: codec.Ask): Encode {
  return (id) => codec.encodeRequest(id, ask);
}

class Connection implements NodeConnection {
  readonly #link: ClientLink;
  readonly #pending = new PendingCalls<ReplyHandler>();
  /** Encoded requests that are waiting for a connection. */
  readonly #unsent = new Map<number, Uint8Array>();
  #lastId = 0;
  #closed = false;

  constructor(options: ClientOptions, tls: SecureContextOptions | null) {
    this.#link = new ClientLink(options, tls, {
      opened: () => {
        for (const request of this.#unsent.values()) this.#link.writer?.add(request);
        this.#unsent.clear();
      },
      received: (frame) => {
        for (const answer of fromBinary(AnswersSchema, frame).answers) this.#pending.get(answer.id)?.(answer);
      },
      lost: ({ code, message }) => {
        const error = new HyperSyncError(code, message, { details: { sent: true } });
        this.#fail((id) => !this.#unsent.has(id), error);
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

  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#request(
      encoderOf({ case: 'admin', value: { command, body: JSON.stringify(body) } }),
      codec.jsonAnswer,
    );
  }

  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent> {
    const watch = new ClientWatch(() => {
      this.#pending.take(id);
      if (!this.#unsent.delete(id)) this.#link.writer?.add(codec.encodeRequest(id, { case: 'unwatch', value: {} }));
    });
    const value =
      from === undefined
        ? {}
        : { fromEpoch: BigInt(from.epoch), fromIndex: BigInt(from.index), checksum: from.checksum ?? '' };
    const id = this.#send(encoderOf({ case: 'watch', value }), (answer) => {
      const event = take(answer, codec.watchEvent);
      if (!(event instanceof HyperSyncError)) return watch.push(event);
      this.#pending.take(id);
      watch.fail(event);
    });
    return watch;
  }

  leave(): void {
    this.#link.leave();
  }

  close(): void {
    this.#closed = true;
    this.#link.close();
    this.#fail(() => true, closedError());
  }

  #request<T>(encode: Encode, read: (answer: Answer) => T | undefined): Promise<T> {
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
        ? closedError()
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
    if (this.#link.writer === null) this.#unsent.set(id, request.slice());
    else this.#link.writer.add(request);
    return id;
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
function take<T>(answer: Answer | HyperSyncError, read: (answer: Answer) => T | undefined): T | HyperSyncError {
  if (answer instanceof HyperSyncError) return answer;
  if (answer.outcome.case === 'rejected') return codec.rejectionOf(answer.outcome.value);
  try {
    const value = read(answer);
    if (value !== undefined) return value;
  } catch {
    // Invalid JSON is reported below.
  }
  return new HyperSyncError(
    codes.protocolViolation,
    'The reply from the node is malformed or does not match the request.',
  );
}
