import { withLoginFallback } from './credentials.ts';
import { COMMON_HEADERS, startExchange, type RequestPolicy } from './exchange.ts';
import { interrupted } from './failures.ts';
import { http, https } from './node-http.ts';
import { checkRedirect } from './redirects.ts';
import type { Sink } from './sink.ts';

interface HttpRequest {
  readonly accept: string;
  readonly rangeFrom?: number;
  /** A JSON document to post. */
  readonly body?: Uint8Array;
  readonly sink: Sink;
}

/** Downloads files: tarballs, and everything from a HyperSync registry. */
export interface Transport {
  /**
   * Sends one GET or POST request, following redirects but not retrying. Resolves when the sink has the whole body.
   * @throws HS-14xx on failure.
   */
  send(url: URL, request: HttpRequest): Promise<void>;
  close(): void;
}

/** Creates a transport that applies `policy` to every request. */
export function createTransport(policy: RequestPolicy): Transport {
  return {
    send: (url, request) => withLoginFallback(policy.token, (token) => send({ ...policy, token }, url, request)),
    close: () => policy.agents.close(),
  };
}

async function send(policy: RequestPolicy, first: URL, { accept, rangeFrom, body, sink }: HttpRequest): Promise<void> {
  const { agents, signal } = policy;
  const range = rangeFrom === undefined ? {} : { range: `bytes=${rangeFrom}-` };
  const method = body === undefined ? 'GET' : 'POST';
  const content = body === undefined ? {} : { 'content-type': 'application/json', 'content-length': body.length };
  const headers = { accept, ...COMMON_HEADERS, ...range, ...content };
  for (let url = first, followed = 0; ; followed++) {
    if (signal?.aborted === true) throw interrupted(url, signal.reason);
    const request = (url.protocol === 'https:' ? https() : http).request(url, {
      method,
      headers,
      agent: agents.for(url),
    });
    const { done } = startExchange(request, url, sink, policy);
    request.end(body);
    const redirect = await done;
    if (redirect === null) return;
    url = checkRedirect(url, redirect, followed, method);
  }
}
