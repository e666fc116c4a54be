import http, { type IncomingHttpHeaders } from 'node:http';
import https from 'node:https';
import { getCACertificates } from 'node:tls';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { LIMITS } from '@hypersync/base';

/** The TLS, proxy and timeout settings of an HTTP client. */
export interface HttpOptions {
  /** PEM certificates to trust in addition to Node's own, which include those of `NODE_EXTRA_CA_CERTS`. */
  readonly ca?: string | undefined;
  /** The source of `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. Loopback is never proxied. @default process.env */
  readonly env?: Readonly<Record<string, string | undefined>> | undefined;
  /** The limit for one request, from connecting to the last byte of the answer, in ms. @default 5000 */
  readonly timeoutMs?: number | undefined;
}

export interface HttpRequest {
  readonly method: 'GET' | 'POST';
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export interface HttpAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Uint8Array;
}

const DEFAULT_TIMEOUT_MS = 5000;
const LOOPBACK = /^(localhost|127(\.\d+){3}|\[::1\])$/;

/** Sends requests to one origin over kept-alive connections. It follows no redirects. */
export class HttpClient {
  readonly #transport: typeof http | typeof https;
  readonly #agent: http.Agent;
  readonly #timeoutMs: number;

  constructor(origin: string, { ca, env = process.env, timeoutMs = DEFAULT_TIMEOUT_MS }: HttpOptions) {
    const { protocol, hostname } = new URL(origin);
    this.#transport = protocol === 'https:' ? https : http;
    this.#timeoutMs = timeoutMs;
    this.#agent = new this.#transport.Agent({
      keepAlive: true,
      checkServerIdentity: checkHostOrAddress,
      // Shorter than the forge's keep-alive timeout, so that no request is sent on a connection that is being closed.
      timeout: Math.max(30_000, timeoutMs),
      ...(LOOPBACK.test(hostname) ? {} : { proxyEnv: env }),
      ...(ca === undefined ? {} : { ca: [...getCACertificates(), ca] }),
    });
  }

  /** @throws Error if no complete answer arrives in time. */
  send({ method, url, headers, body }: HttpRequest): Promise<HttpAnswer> {
    const { promise, resolve, reject } = Promise.withResolvers<HttpAnswer>();
    const request = this.#transport.request(url, { method, headers, agent: this.#agent }, (response) => {
      const chunks: Buffer[] = [];
      let bytes = 0;
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length;
        if (bytes > LIMITS.answerBytes) fail(new Error(`the answer exceeds ${LIMITS.answerBytes} bytes`));
        else chunks.push(chunk);
      });
      response.on('error', reject);
      response.on('end', () => {
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) });
      });
    });
    const fail = (error: Error): void => {
      reject(error);
      request.destroy();
    };
    const timer = setTimeout(() => fail(new Error(`no answer within ${this.#timeoutMs} ms`)), this.#timeoutMs);
    request.on('error', reject);
    request.end(body.length === 0 ? undefined : body);
    return promise.finally(() => clearTimeout(timer));
  }

  /** Closes all connections, which fails the requests in progress. */
  close(): void {
    this.#agent.destroy();
  }
}

/** Describes a failed connection. An error for several addresses has a code but no message. */
export function describeFailure(thrown: unknown): string {
  const { message, code } = thrown as NodeJS.ErrnoException;
  return (message.trim() || code) ?? 'the connection failed';
}
