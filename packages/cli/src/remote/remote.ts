import { request as plainRequest, type IncomingMessage, type RequestOptions } from 'node:http';
import { Agent, request as tlsRequest } from 'node:https';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { httpRequestOf, type CallArguments, type HttpRequest, type Results } from '@hypersync/api/rest';
import {
  codes,
  describeError,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  parseJson,
  type ErrorCode,
  type JsonValue,
} from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import {
  checkNodeIdentity,
  findMisconfiguration,
  misconfigurationError,
  probeMisconfiguration,
  tlsOptions,
  wrongPort,
  type ClientCredentials,
} from '@hypersync/network';
import { tryHandshake, type Handshake } from './present-certificate.ts';
import { allOf, linesOf } from './read-stream.ts';

export interface RemoteOptions {
  /** Base URL, such as `http://127.0.0.1:8080`. */
  readonly api: string;
  readonly token: string | null;
  /** CA and client certificate for TLS. Null uses the default CAs of Node.js. */
  readonly credentials: ClientCredentials | null;
  /** The certificate of the local node, which is trusted under any host name. */
  readonly nodeCertificate?: string | undefined;
  /** Whether the user has named the certificate. It is then presented to an `http:` URL too. */
  readonly namesCertificate?: boolean;
  readonly interrupted: AbortSignal;
  /** Lowers the idle timeout to this many ms. */
  readonly timeoutMs?: number;
  /** How much longer than usual the node may take to answer. */
  readonly extraMs?: number;
  /** Called when the idle timeout expires. The timeout restarts if the node is known to be working on the request. */
  readonly isWorking?: () => boolean;
  /** Makes the TLS connections. Without it, each request has its own. */
  readonly agent?: Agent;
}

/** Idle timeout for requests that a node answers locally. */
const LOCAL_TIMEOUT_MS = 10_000;
/**
 * Idle timeout for requests that involve other members. A migration takes up to 30 s, after the readiness check of
 * every member.
 */
const CLUSTER_TIMEOUT_MS = 60_000;

/** Every error response of a node is a JSON object. */
const OPENING_BRACE = 0x7b;

/** Client for a node's REST API. An error response is thrown as an error with the same code. */
export class Remote {
  readonly #options: RemoteOptions;

  constructor(options: RemoteOptions) {
    this.#options = options;
  }

  get address(): string {
    return this.#options.api;
  }

  /** Returns a client for the same node with a shorter idle timeout. */
  withTimeout(timeoutMs: number): Remote {
    return new Remote({ ...this.#options, timeoutMs });
  }

  /** Returns a client for the same node that waits longer, for an operation that is known to be slow. */
  withExtraTime(extraMs: number): Remote {
    return new Remote({ ...this.#options, extraMs });
  }

  /** Returns a client for the same node whose requests do not time out while `isWorking` holds. */
  waitingWhile(isWorking: () => boolean): Remote {
    return new Remote({ ...this.#options, isWorking });
  }

  /** Calls `use` with a client for the same node whose consecutive requests share one TLS connection. */
  async withConnection<T>(use: (api: Remote) => Promise<T>): Promise<T> {
    const agent = new Agent({ keepAlive: true, minVersion: 'TLSv1.3', ...tlsOf(this.#options) });
    try {
      return await use(new Remote({ ...this.#options, agent }));
    } finally {
      agent.destroy();
    }
  }

  /**
   * Returns a client for the host of a peer address, by default at the same port. Returns null unless that host
   * would have to show a certificate of the cluster's CA, because the token must not reach another server.
   */
  onHostOf(peerAddress: string, port?: number): Remote | null {
    const { api, credentials } = this.#options;
    const url = new URL(api);
    const peer = URL.parse(`https://${peerAddress}`);
    if (url.protocol !== 'https:' || credentials === null || peer === null) return null;
    url.hostname = peer.hostname;
    if (port !== undefined) url.port = String(port);
    return new Remote({ ...this.#options, api: url.origin, nodeCertificate: undefined });
  }

  /**
   * Calls an operation of the REST contract, and returns its JSON response.
   * @throws HS-2213 if the node is unreachable or stops responding.
   */
  async call<Id extends keyof Results>(id: Id, ...request: CallArguments<Id>): Promise<Results[Id]> {
    const http = httpRequestOf(id, ...request);
    const { extraMs = 0 } = this.#options;
    const timeout = this.#timeout(extraMs + (http.method === 'GET' ? LOCAL_TIMEOUT_MS : CLUSTER_TIMEOUT_MS));
    return (await this.#json(await this.#send(http, timeout), http.path, timeout)) as Results[Id];
  }

  /** Calls an operation that responds with text, and streams the response line by line. */
  async *lines<Id extends 'getSnapshot' | 'getMetrics'>(id: Id, ...request: CallArguments<Id>): AsyncGenerator<string> {
    const http = httpRequestOf(id, ...request);
    const timeout = this.#timeout(CLUSTER_TIMEOUT_MS);
    const answer = await this.#send(http, timeout);
    if ((answer.statusCode ?? 500) >= 400) await this.#json(answer, http.path, timeout);
    yield* linesOf(chunksOf(answer, timeout), this.address);
  }

  #timeout(defaultMs: number): IdleTimeout {
    const { api, timeoutMs = defaultMs, isWorking = () => false } = this.#options;
    return new IdleTimeout(api, Math.ceil(Math.min(defaultMs, timeoutMs)), isWorking);
  }

  async #json(answer: IncomingMessage, path: string, timeout: IdleTimeout): Promise<JsonValue> {
    const source = `${this.address}${path}`;
    const bytes = await allOf(chunksOf(answer, timeout), LIMITS.answerBytes, source);
    const { statusCode = 500, headers } = answer;
    if (statusCode >= 300 && bytes[0] !== OPENING_BRACE) throw foreignResponse(source, statusCode);
    if (headers['content-type']?.startsWith('text/html') === true) throw foreignResponse(source, statusCode);
    const value = parseJson(bytes, { maxBytes: LIMITS.answerBytes, maxDepth: 32, source });
    if (statusCode < 400) return value;
    throw problemFrom(value, source);
  }

  async #send({ method, path, headers, body }: HttpRequest, timeout: IdleTimeout): Promise<IncomingMessage> {
    const { api, token, namesCertificate, interrupted, agent } = this.#options;
    const url = new URL(path, api);
    const triesTls = url.protocol === 'http:' && namesCertificate === true && token === null;
    const socket = triesTls ? await this.#presentCertificate(url, timeout) : null;
    const options: RequestOptions = {
      method,
      signal: interrupted,
      ...(socket !== null && { createConnection: () => socket }),
      headers: {
        ...headers,
        ...(token === null ? {} : { authorization: `Bearer ${token}` }),
        ...(body === null ? {} : { 'content-length': Buffer.byteLength(body) }),
      },
    };
    const sent =
      url.protocol === 'https:'
        ? tlsRequest(url, { ...options, minVersion: 'TLSv1.3', ...(agent ? { agent } : tlsOf(this.#options)) })
        : plainRequest(url, options);
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      sent.once('response', resolve).on('error', reject);
    });
    sent.end(body ?? undefined);
    return timeout
      .with(answered, sent)
      .catch((error: HyperSyncError) =>
        rethrowWithCause(error, url, url.protocol === 'http:' && socket === null && !sent.reusedSocket),
      );
  }

  /**
   * Returns a TLS connection to a plain API.
   * @throws HS-2301 if the handshake fails, because the request would otherwise run as the administrator `local`.
   */
  async #presentCertificate(url: URL, timeout: IdleTimeout): Promise<TLSSocket> {
    const options = { ...tlsOf(this.#options), signal: this.#options.interrupted };
    const handshake: Handshake = await tryHandshake(url, options, (next, socket) => timeout.with(next, socket));
    if ('socket' in handshake) return handshake.socket;
    throw new HyperSyncError(
      codes.apiUnauthenticated,
      `The client certificate cannot be presented to the API at ${this.address}, because ${handshake.problem}.`,
      { hint: "Pass the cluster's CA with --ca. For a node without TLS, leave out --cert and --key." },
    );
  }
}

/** Idle timeout for a node. A frozen process keeps its connections open, so they would never fail on their own. */
class IdleTimeout {
  readonly #api: string;
  readonly #ms: number;
  readonly #isWorking: () => boolean;

  constructor(api: string, ms: number, isWorking: () => boolean) {
    this.#api = api;
    this.#ms = ms;
    this.#isWorking = isWorking;
  }

  /**
   * Awaits the next result from `source`, and destroys `source` on timeout.
   * @throws HS-2213 on failure or timeout.
   */
  async with<T>(next: Promise<T>, source: { destroy(error: Error): unknown }): Promise<T> {
    const timer = setTimeout(() => {
      if (this.#isWorking()) timer.refresh();
      else source.destroy(timedOut(this.#api, this.#ms));
    }, this.#ms);
    try {
      return await next;
    } catch (thrown) {
      throw unreachable(this.#api, thrown);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Yields the chunks of a response. Only time spent waiting for the node counts toward the timeout. */
async function* chunksOf(answer: IncomingMessage, timeout: IdleTimeout): AsyncGenerator<Buffer> {
  const chunks = (answer as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  try {
    for (;;) {
      const { done, value } = await timeout.with(chunks.next(), answer);
      if (done === true) return;
      yield value;
    }
  } finally {
    await chunks.return?.();
  }
}

function tlsOf({ credentials, nodeCertificate }: RemoteOptions): ConnectionOptions {
  if (credentials === null) return {};
  const own = nodeCertificate ?? ('key' in credentials ? credentials.certificate : undefined);
  return { ...tlsOptions(credentials), checkServerIdentity: (host, shown) => checkNodeIdentity(host, shown, own) };
}

function timedOut(api: string, ms: number): HyperSyncError {
  return new HyperSyncError(codes.connectionLost, `The node at ${api} has not responded for ${ms / 1000} s.`, {
    hint: 'Its process may be frozen or its machine overloaded. Check its log, and restart it if the problem persists, or use --api URL to reach another node. A requested change may still take effect.',
  });
}

function unreachable(api: string, thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { message, code = '' } = thrown as NodeJS.ErrnoException;
  return new HyperSyncError(codes.connectionLost, `The node at ${api} is unreachable: ${message || code}.`, {
    cause: thrown,
    hint: `Check that this is the node's api_address, and ${steps().inspect}. Or use --api URL to reach another node.`,
  });
}

/** Rethrows the failure of a request. If the URL or the CA is wrong, the error says so. */
async function rethrowWithCause(error: HyperSyncError, url: URL, mayNeedTls: boolean): Promise<never> {
  const address = { host: url.hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(url.port || 80) };
  const mistake = mayNeedTls
    ? await probeMisconfiguration(error.message, 'api_address', address)
    : findMisconfiguration(error.message, 'api_address');
  throw mistake === null ? error : misconfigurationError(url.origin, mistake);
}

function foreignResponse(source: string, status: number): HyperSyncError {
  const evidence = `It has answered with status ${status} and without JSON.`;
  // A proxy responds with such a status while its node is down.
  if (status >= 500)
    return new HyperSyncError(
      codes.connectionLost,
      `The response from ${source} is not from a HyperSync node. ${evidence}`,
    );
  return misconfigurationError(source, wrongPort('api_address', evidence));
}

/** Converts an RFC 9457 problem to an error. A response without a known code is not from a node. */
function problemFrom(value: JsonValue, source: string): HyperSyncError {
  const { code, detail, hint, details } = Object(value) as Readonly<Record<string, unknown>>;
  if (typeof code !== 'string' || describeError(code) === null || typeof detail !== 'string')
    return new HyperSyncError(codes.connectionLost, `The response from ${source} is not from a HyperSync node.`);
  return new HyperSyncError(code as ErrorCode, detail, {
    ...(typeof hint === 'string' ? { hint } : {}),
    ...(typeof details === 'object' && details !== null ? { details: details as Record<string, unknown> } : {}),
  });
}
