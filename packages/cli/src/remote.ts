import { request as plainRequest, type ClientRequest, type IncomingMessage, type RequestOptions } from 'node:http';
import { request as tlsRequest } from 'node:https';
import type { SecureContextOptions } from 'node:tls';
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
import type { ClientCredentials } from '@hypersync/network';
import { allOf, linesOf } from './read-stream.ts';

export interface RemoteOptions {
  /** `http://127.0.0.1:8080`. */
  readonly api: string;
  readonly token: string | null;
  /** Whom to believe, and as whom to come, where it speaks TLS; null: the authorities that Node knows. */
  readonly credentials: ClientCredentials | null;
  readonly interrupted: AbortSignal;
  /** Milliseconds that a caller has for a node that says nothing; default: as long as it usually needs at most. */
  readonly patienceMs?: number;
}

/** Milliseconds without a byte after which nothing more is to be expected: of what a node knows by itself ... */
const KNOWN_MS = 10_000;
/** ... and of what it has to ask the others: a migration takes half a minute at most, and the look at every member before. */
const ASKED_MS = 60_000;

/** The REST API of a node. A refusal comes back as the error that it was there, with the same code. */
export class Remote {
  readonly #options: RemoteOptions;

  constructor(options: RemoteOptions) {
    this.#options = options;
  }

  get address(): string {
    return this.#options.api;
  }

  /** The same node, for who has no more time than this for its silence. */
  within(patienceMs: number): Remote {
    return new Remote({ ...this.#options, patienceMs });
  }

  /** Throws HS-2213 where no node answers, or one falls silent. */
  async ask<T>(method: 'GET' | 'POST' | 'PUT', path: string, body?: object): Promise<T> {
    const patience = this.#patience(method === 'GET' ? KNOWN_MS : ASKED_MS);
    return (await this.#json(await this.#send(method, path, patience, body), path, patience)) as T;
  }

  /** An answer that is text, line by line, as it comes. */
  async *lines(path: string): AsyncGenerator<string> {
    const patience = this.#patience(ASKED_MS);
    const answer = await this.#send('GET', path, patience);
    if ((answer.statusCode ?? 500) >= 400) await this.#json(answer, path, patience);
    yield* linesOf(chunksOf(answer, patience), this.address);
  }

  #patience(usualMs: number): Patience {
    const { api, patienceMs = usualMs } = this.#options;
    return new Patience(api, Math.ceil(Math.min(usualMs, patienceMs)));
  }

  async #json(answer: IncomingMessage, path: string, patience: Patience): Promise<JsonValue> {
    const source = `${this.address}${path}`;
    const bytes = await allOf(chunksOf(answer, patience), LIMITS.answerBytes, source);
    const value = parseJson(bytes, { maxBytes: LIMITS.answerBytes, maxDepth: 32, source });
    if ((answer.statusCode ?? 500) < 400) return value;
    throw problemFrom(value, source);
  }

  #send(method: string, path: string, patience: Patience, body?: object): Promise<IncomingMessage> {
    const { api, token, credentials, interrupted } = this.#options;
    const text = body === undefined ? null : JSON.stringify(body);
    const options: RequestOptions = {
      method,
      signal: interrupted,
      headers: {
        ...(token === null ? {} : { authorization: `Bearer ${token}` }),
        ...(text === null ? {} : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) }),
      },
    };
    const url = new URL(path, api);
    const sent =
      url.protocol === 'https:'
        ? tlsRequest(url, { ...options, minVersion: 'TLSv1.3', ...tlsOf(credentials) })
        : plainRequest(url, options);
    const answered = new Promise<IncomingMessage>((resolve, reject) => {
      sent.once('response', resolve).on('error', reject);
    });
    sent.end(text ?? undefined);
    return patience.with(answered, sent);
  }
}

/** Waits for a node, but not for ever: a process that is frozen still has its connections. */
class Patience {
  readonly #api: string;
  readonly #ms: number;

  constructor(api: string, ms: number) {
    this.#api = api;
    this.#ms = ms;
  }

  /** What comes next from `source`. Throws HS-2213 where it fails, or has nothing in time, and then ends it. */
  async with<T>(next: Promise<T>, source: ClientRequest | IncomingMessage): Promise<T> {
    const timer = setTimeout(() => source.destroy(silent(this.#api, this.#ms)), this.#ms);
    try {
      return await next;
    } catch (thrown) {
      throw unreachable(this.#api, thrown);
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Time counts only while the node is waited for, not what its reader does in between. */
async function* chunksOf(answer: IncomingMessage, patience: Patience): AsyncGenerator<Buffer> {
  const chunks = (answer as AsyncIterable<Buffer>)[Symbol.asyncIterator]();
  try {
    for (;;) {
      const { done, value } = await patience.with(chunks.next(), answer);
      if (done === true) return;
      yield value;
    }
  } finally {
    await chunks.return?.();
  }
}

function tlsOf(credentials: ClientCredentials | null): SecureContextOptions {
  if (credentials === null) return {};
  const { ca } = credentials;
  return 'key' in credentials ? { ca, cert: credentials.certificate, key: credentials.key } : { ca };
}

function silent(api: string, ms: number): HyperSyncError {
  return new HyperSyncError(codes.connectionLost, `${api} says nothing for ${ms / 1000} s.`, {
    hint: 'Its process may be frozen or its machine overloaded: look at its log, and restart it if it stays so. --api URL asks another node. What was to be changed may still come.',
  });
}

function unreachable(api: string, thrown: unknown): HyperSyncError {
  if (isHyperSyncError(thrown)) return thrown;
  const { message, code = '' } = thrown as NodeJS.ErrnoException;
  return new HyperSyncError(codes.connectionLost, `${api} does not answer: ${message || code}.`, {
    cause: thrown,
    hint: 'Is the node running (hypersync serve), and is this its api_address? --api URL asks another one.',
  });
}

/** RFC 9457, with a code of ours; anything else comes from a program that is no node. */
function problemFrom(value: JsonValue, source: string): HyperSyncError {
  const { code, detail, hint, details } = Object(value) as Readonly<Record<string, unknown>>;
  if (typeof code !== 'string' || describeError(code) === null || typeof detail !== 'string')
    return new HyperSyncError(codes.connectionLost, `${source} answers like no node of HyperSync.`);
  return new HyperSyncError(code as ErrorCode, detail, {
    ...(typeof hint === 'string' ? { hint } : {}),
    ...(typeof details === 'object' && details !== null ? { details: details as Record<string, unknown> } : {}),
  });
}
