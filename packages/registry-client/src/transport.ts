import { codes, HyperSyncError } from '@hypersync/base';
import type { ClientRequest } from 'node:http';
import { isLoopback } from './address.ts';
import { readyEvent, type Agents } from './agents.ts';
import { authorizationOf } from './credentials.ts';
import { displayUrl, failureFrom, interrupted } from './failures.ts';
import { http, https } from './node-http.ts';
import { readResponse, type Redirect } from './response.ts';
import type { Secret } from './secret.ts';
import type { Sink } from './sink.ts';
import { watchTransfer, type TransferTimeouts, type TransferWatch } from './transfer-watch.ts';

interface HttpRequest {
  readonly accept: string;
  readonly rangeFrom?: number;
  /** A JSON document to send with PUT. Without it, the method is GET. */
  readonly upload?: Uint8Array;
  readonly sink: Sink;
}

export interface Transport {
  /**
   * Sends one request, following redirects but not retrying. Resolves when the sink has the whole body.
   * @throws HS-14xx on failure.
   */
  send(url: URL, request: HttpRequest): Promise<void>;
  close(): void;
}

interface TransportOptions {
  readonly base: URL;
  readonly token: Secret | null;
  readonly agents: Agents;
  readonly timeouts: TransferTimeouts;
  readonly signal: AbortSignal | undefined;
}

/** Gateways that authenticate with redirects need several. This is npm's limit. */
const MAX_REDIRECTS = 20;
const UPLOAD_CHUNK_BYTES = 64 * 1024;

export function createTransport(options: TransportOptions): Transport {
  return {
    async send(url, request) {
      let at = url;
      for (let hop = 0; ; hop++) {
        const redirect = await exchange(at, request, options);
        if (redirect === null) return;
        if (hop === MAX_REDIRECTS) throw refuseRedirect(at, `${MAX_REDIRECTS + 1} times in a row`);
        const to = checkRedirect(at, redirect.location);
        if (request.upload !== undefined && (to.origin !== at.origin || redirect.status === 303))
          throw refuseRedirect(at, `an upload to ${displayUrl(to)}`);
        at = to;
      }
    },
    close: () => options.agents.close(),
  };
}

/** Validates a redirect target. HTTPS may not be downgraded, and plain HTTP is allowed only for loopback. */
function checkRedirect(from: URL, location: string): URL {
  const to = URL.parse(location, from.href);
  if (to === null || (to.protocol !== 'https:' && to.protocol !== 'http:'))
    throw refuseRedirect(from, 'to a location that is not an HTTP(S) URL');
  if (to.protocol === 'http:' && (from.protocol === 'https:' || !isLoopback(to.hostname))) {
    throw refuseRedirect(from, `to plain HTTP at ${to.host}`);
  }
  if (to.username !== '' || to.password !== '') throw refuseRedirect(from, 'to a URL that contains credentials');
  return to;
}

function refuseRedirect(from: URL, what: string): HyperSyncError {
  return new HyperSyncError(codes.redirectRejected, `${displayUrl(from)} redirects ${what}.`, {
    details: { url: displayUrl(from) },
  });
}

function headersOf({ accept, rangeFrom, upload }: HttpRequest, token: Secret | null): Record<string, string> {
  return {
    accept,
    'accept-encoding': 'identity',
    'user-agent': 'hypersync',
    ...(rangeFrom === undefined ? {} : { range: `bytes=${rangeFrom}-` }),
    ...(upload === undefined ? {} : { 'content-type': 'application/json', 'content-length': String(upload.length) }),
    ...(token === null ? {} : { authorization: authorizationOf(token) }),
  };
}

/** Sends one request. Resolves to its redirect, or to null once the sink has the whole body. */
function exchange(url: URL, wanted: HttpRequest, options: TransportOptions): Promise<Redirect | null> {
  const { base, token, agents, timeouts, signal } = options;
  const { upload, sink } = wanted;
  const foreign = url.origin !== base.origin;
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) throw interrupted(url, signal.reason);
    const request = (url.protocol === 'https:' ? https() : http).request(url, {
      method: upload === undefined ? 'GET' : 'PUT',
      // Send the credential only to the registry's own origin, never to a redirect target (attack N25).
      headers: headersOf(wanted, foreign ? null : token),
      agent: agents.for(url),
    });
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
    if (upload === undefined) request.end();
    else sendInChunks(request, upload, watch);
  });
}

/** Uploads a body chunk by chunk, so that a slow upload that makes progress is not taken for an idle connection. */
function sendInChunks(request: ClientRequest, rest: Uint8Array, watch: TransferWatch): void {
  watch.active();
  if (rest.length === 0) request.end();
  else {
    request.write(rest.subarray(0, UPLOAD_CHUNK_BYTES), (error) => {
      if (!error) sendInChunks(request, rest.subarray(UPLOAD_CHUNK_BYTES), watch);
    });
  }
}
