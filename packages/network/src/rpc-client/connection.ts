import type { SecureContextOptions } from 'node:tls';
import { fromBinary } from '@bufbuild/protobuf';
import { codes, HyperSyncError, LIMITS, type JsonValue, type Random } from '@hypersync/base';
import * as codec from '../rpc/codec.ts';
import { ClientLink } from './link.ts';
import type { ClientNews, CommittedAnswer, Place, ProposeRequest, ReadRequest, ValuesAnswer } from '../rpc/messages.ts';
import { ClientWatch } from './watch.ts';
import { AnswersSchema, type Answer } from '../generated/client_pb.ts';
import { tlsOptions, type ClientCredentials } from '../tls/credentials.ts';
import { OpenCalls } from '../primitives/pending-calls.ts';
import { encodeProposal, encodeRead } from '../rpc/fast-codec.ts';
import type { TransportTime } from '../primitives/time.ts';

export interface ClientOptions {
  /** `host:port` of the clients' service of one node or several; tried in this order. */
  readonly addresses: readonly string[];
  readonly credentials?: ClientCredentials;
  /** Instead of credentials: plain text, on loopback only. */
  readonly insecure?: true;
  readonly token?: string;
  readonly time?: TransportTime;
  readonly random?: Random;
}

/**
 * A connection to one node of a cluster at a time; another is dialled when it is lost. Requests wait until there is one. Each
 * throws what the node answered (`details.retryable`), HS-2213 when no node can be reached or the connection
 * ended before the answer (then with `details.sent`), and HS-2212 when too many are open. Nothing is repeated here.
 */
export interface ClientConnection {
  /** Whom it talks to; null while it is not connected. */
  readonly address: string | null;
  propose(request: ProposeRequest): Promise<CommittedAnswer>;
  read(request: ReadRequest): Promise<ValuesAnswer>;
  /** Decisions from `from` on, as far as the node still has them, or from now on; and other events. */
  watch(from?: Place): AsyncIterableIterator<ClientNews>;
  status(): Promise<JsonValue>;
  admin(command: string, body: JsonValue): Promise<JsonValue>;
  /** This node is of no use: on to the next one. What is open fails with HS-2213. */
  leave(): void;
  /** What is open fails with HS-2213. */
  close(): void;
}

export interface NodeConnection extends ClientConnection {
  /** Who the other side has last proved to be; null in plain text, and for a certificate that names no node. */
  readonly node: string | null;
}

/** Throws HS-1007 for no address and for a token that is none, HS-2202, and HS-2203 for plain text that was not asked for. */
export function connectClient(options: ClientOptions): NodeConnection {
  const { credentials, addresses } = options;
  // Out of a file it ends with a line break.
  const token = options.token?.trim();
  if (addresses.length === 0)
    throw new HyperSyncError(codes.invalidConfiguration, 'addresses: name the client_address of one node at least.');
  if (token !== undefined && !/^[!-~]+$/.test(token))
    throw new HyperSyncError(codes.invalidConfiguration, 'token: it has characters that no token has, or none at all.');
  if (credentials === undefined && options.insecure !== true) {
    throw new HyperSyncError(codes.plaintextRejected, 'There are no credentials, and plain text was not asked for.');
  }
  return new Connection(
    { ...options, ...(token === undefined ? {} : { token }) },
    credentials === undefined ? null : tlsOptions(credentials),
  );
}

/** By its owner: no use to ask again. */
const closedError = (): HyperSyncError =>
  new HyperSyncError(codes.connectionLost, 'This client was closed.', {
    hint: 'Connect again: a closed client stays closed.',
    details: { closed: true },
  });

const LARGEST_ID = 0xffff_ffff;

/** Takes the answers to a request, of which a watch has many, or why there is none. */
type Taker = (answer: Answer | HyperSyncError) => void;

/** The bytes of a request, once it has its number. */
type Encode = (id: number) => Uint8Array;

function asking(ask: codec.Ask): Encode {
  return (id) => codec.encodeRequest(id, ask);
}

class Connection implements NodeConnection {
  readonly #link: ClientLink;
  readonly #takers = new OpenCalls<Taker>();
  /** Requests that wait for a connection. */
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
        for (const answer of fromBinary(AnswersSchema, frame).answers) this.#takers.get(answer.id)?.(answer);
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
    return this.#ask((id) => encodeProposal(id, request), codec.committedAnswer);
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    return this.#ask((id) => encodeRead(id, request), codec.valuesAnswer);
  }

  status(): Promise<JsonValue> {
    return this.#ask(asking({ case: 'status', value: {} }), codec.jsonAnswer);
  }

  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#ask(asking({ case: 'admin', value: { command, body: JSON.stringify(body) } }), codec.jsonAnswer);
  }

  watch(from?: Place): AsyncIterableIterator<ClientNews> {
    const watch = new ClientWatch(() => {
      this.#takers.take(id);
      if (!this.#unsent.delete(id)) this.#link.writer?.add(codec.encodeRequest(id, { case: 'unwatch', value: {} }));
    });
    const value = from === undefined ? {} : { fromEpoch: BigInt(from.epoch), fromIndex: BigInt(from.index) };
    const id = this.#send(asking({ case: 'watch', value }), (answer) => {
      const news = take(answer, codec.clientNews);
      if (!(news instanceof HyperSyncError)) return watch.push(news);
      this.#takers.take(id);
      watch.fail(news);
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

  #ask<T>(encode: Encode, read: (answer: Answer) => T | undefined): Promise<T> {
    return new Promise((resolve, reject) => {
      const id = this.#send(encode, (answer) => {
        this.#takers.take(id);
        const value = take(answer, read);
        if (value instanceof HyperSyncError) reject(value);
        else resolve(value);
      });
    });
  }

  /** The number of the request, free among the open ones. */
  #send(encode: Encode, taker: Taker): number {
    const open = this.#takers.size;
    if (this.#closed || open >= LIMITS.clientRequests) {
      const error = this.#closed
        ? closedError()
        : new HyperSyncError(codes.inFlightLimitReached, `Too much at once: ${open} requests are open.`);
      queueMicrotask(() => taker(error));
      return 0;
    }
    do this.#lastId = this.#lastId === LARGEST_ID ? 1 : this.#lastId + 1;
    while (this.#takers.get(this.#lastId) !== undefined);
    const id = this.#lastId;
    const request = encode(id);
    this.#takers.set(id, taker);
    if (this.#link.writer === null) this.#unsent.set(id, request.slice());
    else this.#link.writer.add(request);
    return id;
  }

  #fail(which: (id: number) => boolean, error: HyperSyncError): void {
    for (const id of this.#takers.ids()) {
      if (!which(id)) continue;
      this.#unsent.delete(id);
      this.#takers.get(id)?.(error);
    }
  }
}

/** The value of an answer, or why there is none. */
function take<T>(answer: Answer | HyperSyncError, read: (answer: Answer) => T | undefined): T | HyperSyncError {
  if (answer instanceof HyperSyncError) return answer;
  if (answer.outcome.case === 'rejected') return codec.rejectionOf(answer.outcome.value);
  try {
    const value = read(answer);
    if (value !== undefined) return value;
  } catch {
    // JSON that is none
  }
  return new HyperSyncError(codes.protocolViolation, 'The node answered something else than it was asked.');
}
