/**
 * @file Reads packuments and publishes packages with npm-registry-fetch, npm's own client.
 *
 * On its own, that library keeps the token on redirects to other ports or to plain HTTP, has no idle limit, and reads
 * and decompresses bodies without a size limit. It has no options for these, so the agent that it is given applies our
 * policy to each of its requests. Given an agent, it also ignores the proxy variables.
 */
import { LIMITS } from '@hypersync/base';
import type { Agent, ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { MAX_TIMER_MS } from '@hypersync/base/duration';
import { hostOf } from './http/address.ts';
import { withLoginFallback } from './http/credentials.ts';
import { COMMON_HEADERS, startExchange, type Exchange, type RequestPolicy } from './http/exchange.ts';
import { failureFrom, interrupted } from './http/failures.ts';
import { checkRedirect, redirectOf } from './http/redirects.ts';
import { limitingSink } from './http/sink.ts';
import { Upload } from './http/upload.ts';

interface NpmRequest {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  /** A JSON document. */
  readonly body?: Uint8Array;
}

/**
 * Sends one request, following redirects but not retrying. Returns the body, of at most `LIMITS.packumentBytes`.
 * @throws HS-14xx on failure.
 */
export function npmFetch(policy: RequestPolicy, url: URL, request: NpmRequest): Promise<Uint8Array> {
  return withLoginFallback(policy.token, (token) => send({ ...policy, token }, url, request));
}

async function send(
  policy: RequestPolicy,
  url: URL,
  { method, headers, body: upload }: NpmRequest,
): Promise<Uint8Array> {
  // The library is slow to import, and a host that uses a HyperSync registry never needs it.
  const { default: registryFetch } = await import('npm-registry-fetch');
  const guard = createGuard(policy, url, method);
  const content = upload && { 'content-type': 'application/json', 'content-length': String(upload.length) };
  const options = {
    registry: policy.base.href,
    method,
    headers: { accept: 'application/json', ...headers, ...COMMON_HEADERS, ...content },
    body: upload && new Upload(upload, guard.active),
    // The library also accepts a function, which it calls for each redirect. Its type declarations omit that.
    agent: guard.agentFor as unknown as Agent,
    signal: guard.signal,
    // The caller retries, and the guard limits the time. The library's own time limit cannot be turned off.
    retry: { retries: 0 },
    timeout: MAX_TIMER_MS,
    cache: undefined,
  };
  try {
    const body = await (await registryFetch(url.href, options)).buffer();
    await guard.throwIfFailed();
    return guard.decode(body);
  } catch (thrown) {
    // The library's errors lose the cause and the body as it was sent, so the guard's error takes precedence.
    await guard.throwIfFailed();
    throw failureFrom(thrown, url);
  }
}

/** Applies the policy to the requests that the library sends for one call. */
interface Guard {
  readonly agentFor: (url: URL) => Agent;
  /** Aborts when a request fails or violates the policy. */
  readonly signal: AbortSignal;
  /** Records that an upload has made progress. */
  readonly active: () => void;
  /** Waits for the end of the latest request, and throws if any has failed. */
  throwIfFailed(): Promise<void>;
  /** Removes the content encoding from the final response's body. */
  decode(body: Uint8Array): Uint8Array;
}

function createGuard(policy: RequestPolicy, first: URL, method: NpmRequest['method']): Guard {
  const failed = new AbortController();
  const sink = limitingSink(LIMITS.packumentBytes, first);
  let latest: Exchange | undefined;
  let followed = 0;

  // This runs before the library sees the response, so a refused redirect is never followed.
  const inspect = (response: IncomingMessage, url: URL): void => {
    const redirect = redirectOf(response);
    // The library must not decompress the body, because it cannot limit the result.
    response.headers = { ...response.headers, 'content-encoding': 'identity' };
    try {
      if (redirect !== null) checkRedirect(url, redirect, followed++, method);
    } catch (error) {
      failed.abort(error);
    }
  };

  return {
    agentFor(url) {
      if (policy.signal?.aborted === true) throw interrupted(url, policy.signal.reason);
      return observedAgent(policy.agents.for(url), url, (request) => {
        latest = startExchange(request, url, sink, policy);
        latest.done.catch((error: unknown) => failed.abort(error));
        request.on('response', (response) => inspect(response, url));
      });
    },
    signal: failed.signal,
    active: () => latest?.active(),
    async throwIfFailed() {
      await Promise.allSettled([latest?.done]);
      failed.signal.throwIfAborted();
    },
    decode: (body) => sink.decode(body),
  };
}

/** Node.js calls this method for every new request, before its headers are sent. */
interface RequestQueue {
  addRequest(request: ClientRequest, options: RequestOptions): void;
}

/** Returns an agent that shares the connections of `agent`, and passes each request to `onRequest` first. */
function observedAgent(agent: Agent, url: URL, onRequest: (request: ClientRequest) => void): Agent {
  const queue: RequestQueue = {
    addRequest(request, options) {
      onRequest(request);
      // The library leaves the brackets around an IPv6 address, which would then be looked up as a name.
      (agent as Agent & RequestQueue).addRequest(request, { ...options, host: hostOf(url) });
    },
  };
  return Object.setPrototypeOf(queue, agent) as Agent;
}
