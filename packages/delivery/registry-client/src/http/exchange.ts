import type { ClientRequest } from 'node:http';
import { readyEvent, type Agents } from './agents.ts';
import { authorizationOf } from './credentials.ts';
import { failureFrom, interrupted } from './failures.ts';
import type { Redirect } from './redirects.ts';
import { readResponse } from './response.ts';
import type { Secret } from './secret.ts';
import type { Sink } from './sink.ts';
import { watchTransfer, type TransferTimeouts } from './transfer-watch.ts';

/** What applies to every request to a registry, whichever client sends it. */
export interface RequestPolicy {
  readonly base: URL;
  readonly token: Secret | null;
  readonly agents: Agents;
  readonly timeouts: TransferTimeouts;
  readonly signal: AbortSignal | undefined;
}

/** One request and its response. */
export interface Exchange {
  /** Resolves to the response's redirect, or to null once the sink has the whole body. Rejects with HS-14xx. */
  readonly done: Promise<Redirect | null>;
  /** Records that an upload has made progress, so that the connection is not taken for idle. */
  active(): void;
}

/** The headers of every request to a registry. */
export const COMMON_HEADERS = { 'accept-encoding': 'identity', 'user-agent': 'hypersync' } as const;

/** Applies the policy to a request whose headers are not yet sent: the credential, the limits and the abort signal. */
export function startExchange(request: ClientRequest, url: URL, sink: Sink, policy: RequestPolicy): Exchange {
  const { base, token, timeouts, signal } = policy;
  const foreign = url.origin !== base.origin;
  // Send the credential only to the registry's own origin, never to a redirect target (attack N25).
  if (token !== null && !foreign) request.setHeader('authorization', authorizationOf(token));
  const { promise: done, resolve, reject } = Promise.withResolvers<Redirect | null>();
  const finish = (): void => {
    watch.stop();
    signal?.removeEventListener('abort', fail);
  };
  const fail = (thrown: unknown): void => {
    finish();
    reject(signal?.aborted === true ? interrupted(url, signal.reason) : failureFrom(thrown, url));
    request.destroy();
  };
  const watch = watchTransfer(timeouts, url, fail);
  signal?.addEventListener('abort', fail, { once: true });
  // Waiting for the pool does not count as idle time, and the agent has its own limit for connecting.
  request.on('socket', (socket) => {
    if (socket.connecting) socket.once(readyEvent(url), () => watch.start());
    else watch.start();
  });
  request.on('error', fail);
  request.on('response', (response) => {
    watch.active();
    readResponse(response, { url, foreign, sink, watch }).then((redirect) => {
      finish();
      resolve(redirect);
    }, fail);
  });
  return { done, active: () => watch.active() };
}
