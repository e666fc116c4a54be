import { codes, concatBytes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { IncomingMessage } from 'node:http';
import type { Agents } from './agents.ts';
import { isLoopback } from './address.ts';
import { failureFrom, failureOf, interrupted, displayUrl } from './failures.ts';
import { http, https } from './node-http.ts';
import type { Secret } from './secret.ts';

/** The idle timeout and minimum rate of a transfer. */
export interface TransferTimeouts {
  readonly idleMs: number;
  readonly minBytesPerSecond: number;
  /** The time after which the minimum rate is enforced. */
  readonly graceMs: number;
}

export const DEFAULT_TIMEOUTS: TransferTimeouts = {
  idleMs: LIMITS.downloadIdleMs,
  minBytesPerSecond: LIMITS.downloadMinBytesPerSecond,
  graceMs: 5000,
};

/** Receives the body of a successful response. If either method throws, the connection is closed. */
export interface Sink {
  begin(response: IncomingMessage): void;
  write(chunk: Uint8Array): void;
}

export interface Transport {
  /**
   * Sends one GET, following redirects but not retrying. Resolves when the sink has the whole body.
   * @throws HS-14xx on failure.
   */
  get(url: URL, request: { accept: string; rangeFrom?: number; sink: Sink }): Promise<void>;
  close(): void;
}

const MAX_REDIRECTS = 3;
const ERROR_BODY_BYTES = 64 * 1024;

export function createTransport(options: {
  base: URL;
  token: Secret | null;
  agents: Agents;
  timeouts: TransferTimeouts;
  signal?: AbortSignal | undefined;
}): Transport {
  const { base, token, agents, timeouts: patience, signal } = options;
  return {
    async get(url, { accept, rangeFrom, sink }) {
      let at = url;
      for (let hop = 0; ; hop++) {
        const headers: Record<string, string> = { accept, 'accept-encoding': 'identity', 'user-agent': 'hypersync' };
        if (rangeFrom !== undefined) headers['range'] = `bytes=${rangeFrom}-`;
        // Send the license only to the registry's own origin, never to a redirect target (attack N25).
        if (token !== null && at.origin === base.origin) headers['authorization'] = `Bearer ${token.reveal()}`;
        const next = await exchange(at, headers, { agents, timeouts: patience, signal, sink });
        if (next === null) return;
        if (hop === MAX_REDIRECTS) throw refuseRedirect(at, `${MAX_REDIRECTS + 1} times in a row`);
        at = checkRedirect(at, next);
      }
    },
    close: () => agents.close(),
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

interface Exchange {
  readonly agents: Agents;
  readonly timeouts: TransferTimeouts;
  readonly signal: AbortSignal | undefined;
  readonly sink: Sink;
}

/** Sends one request. Resolves to the Location of a redirect, or to null once the sink has the whole body. */
function exchange(
  url: URL,
  headers: Record<string, string>,
  { agents, timeouts: patience, signal, sink }: Exchange,
): Promise<string | null> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) throw interrupted(url, signal.reason);
    const client = url.protocol === 'https:' ? https() : http;
    const request = client.request(url, { headers, agent: agents.for(url) });
    const watch = watchRate(patience, url, () => request.destroy());
    const finish = (): void => {
      watch.stop();
      signal?.removeEventListener('abort', stop);
    };
    const fail = (thrown: unknown): void => {
      finish();
      request.destroy();
      // Closing the connection surfaces as a reset, so report the reason why we closed it instead.
      const reason: unknown = watch.timeoutError() ?? (signal?.aborted === true ? signal.reason : thrown);
      reject(signal?.aborted === true ? interrupted(url, reason) : failureFrom(reason, url));
    };
    const stop = (): void => fail(signal?.reason);
    signal?.addEventListener('abort', stop, { once: true });
    // Start timing once a socket is assigned, so that waiting for the pool does not count.
    request.on('socket', () => watch.start());
    request.on('error', fail);
    request.on('response', (response) => {
      watch.received(0);
      readResponse(response, url, sink, watch).then((location) => {
        finish();
        resolve(location);
      }, fail);
    });
    request.end();
  });
}

async function readResponse(response: IncomingMessage, url: URL, sink: Sink, watch: RateWatch): Promise<string | null> {
  const status = response.statusCode ?? 0;
  if ([301, 302, 303, 307, 308].includes(status) && response.headers.location !== undefined) {
    // Drain a short body so that the connection can be reused. Otherwise close the connection.
    if (Number(response.headers['content-length'] ?? Number.NaN) <= ERROR_BODY_BYTES) response.resume();
    else response.destroy();
    return response.headers.location;
  }
  if (status !== 200 && status !== 206) {
    const body = memorySink(ERROR_BODY_BYTES, url);
    // Ignore an oversized or broken error page; the status is enough.
    await streamBody(response, url, body, watch).catch(() => undefined);
    throw failureOf(status, body.bytes(), response.headers, url);
  }
  const encoding = response.headers['content-encoding'] ?? 'identity';
  if (encoding !== 'identity') throw broken(url, `it has the unrequested encoding ${encoding.slice(0, 20)}`);
  sink.begin(response);
  await streamBody(response, url, sink, watch);
  return null;
}

/** Streams a response body into a sink. It uses events because async iteration is measurably slower. */
function streamBody(response: IncomingMessage, url: URL, sink: Pick<Sink, 'write'>, watch: RateWatch): Promise<void> {
  const announced = response.headers['content-length'];
  let received = 0;
  return new Promise((resolve, reject) => {
    const endedEarly = (): void => reject(broken(url, early(received, announced)));
    response.on('data', (chunk: Uint8Array) => {
      received += chunk.length;
      watch.received(chunk.length);
      try {
        sink.write(chunk);
      } catch (thrown) {
        reject(thrown);
        response.destroy();
      }
    });
    response.on('end', () => {
      const whole = response.complete && (announced === undefined || Number(announced) === received);
      if (whole) resolve();
      else endedEarly();
    });
    // Node.js reports a truncated body as ECONNRESET ("aborted"). A timeout has its own error.
    response.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNRESET') endedEarly();
      else reject(error);
    });
    response.on('close', () => {
      if (!response.readableEnded) endedEarly();
    });
  });
}

const early = (received: number, announced: string | undefined): string =>
  `it ended after ${received} bytes${announced === undefined ? '' : ` of ${announced}`}`;

export function broken(url: URL, what: string): HyperSyncError {
  return new HyperSyncError(codes.brokenResponse, `The response from ${displayUrl(url)} is broken: ${what}.`, {
    details: { url: displayUrl(url) },
  });
}

interface RateWatch {
  start(): void;
  received(bytes: number): void;
  stop(): void;
  /** The timeout that aborted the transfer, if any. */
  timeoutError(): HyperSyncError | null;
}

/** A monotonic clock. It avoids the global `performance`, which would load another Node.js module at startup. */
const milliseconds = (): number => process.uptime() * 1000;

/** Aborts a transfer that is idle for too long or is slower than the minimum rate (attack T25). */
function watchRate(timeouts: TransferTimeouts, url: URL, cut: () => void): RateWatch {
  let started = 0;
  let last = 0;
  let total = 0;
  let timer: NodeJS.Timeout | undefined;
  let timeoutError: HyperSyncError | null = null;
  const tooSlow = (what: string): void => {
    timeoutError ??= new HyperSyncError(codes.registryTimeout, `${displayUrl(url)}: ${what}.`, {
      details: { url: displayUrl(url), received: total },
    });
    cut();
  };
  const check = (): void => {
    const now = milliseconds();
    if (now - last > timeouts.idleMs) tooSlow(`no data arrived for ${timeouts.idleMs} ms`);
    else if (
      now - started > timeouts.graceMs &&
      total > 0 &&
      (total * 1000) / (now - started) < timeouts.minBytesPerSecond
    ) {
      tooSlow(`the transfer is slower than ${timeouts.minBytesPerSecond} bytes per second`);
    }
  };
  return {
    start() {
      started = last = milliseconds();
      timer = setInterval(check, Math.max(10, Math.min(1000, timeouts.idleMs / 4, timeouts.graceMs / 2)));
    },
    received(bytes) {
      last = milliseconds();
      total += bytes;
    },
    stop: () => clearInterval(timer),
    timeoutError: () => timeoutError,
  };
}

/** Creates a sink that buffers the body. It throws HS-1008 as soon as Content-Length or the data exceeds `maxBytes`. */
export function memorySink(maxBytes: number, url: URL): Sink & { bytes(): Uint8Array } {
  let chunks: Uint8Array[] = [];
  let length = 0;
  const refuse = (): never => {
    throw new HyperSyncError(codes.limitExceeded, `${displayUrl(url)} is larger than ${maxBytes} bytes.`, {
      details: { url: displayUrl(url), maxBytes },
    });
  };
  return {
    begin(response) {
      chunks = [];
      length = 0;
      if (Number(response.headers['content-length'] ?? 0) > maxBytes) refuse();
    },
    write(chunk) {
      length += chunk.length;
      if (length > maxBytes) refuse();
      chunks.push(chunk);
    },
    bytes: () => concatBytes(chunks),
  };
}
