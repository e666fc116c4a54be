/** @file Posts to a URL that is itself a credential, with the same proxy and certificate settings as for a registry. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { createConnection } from './connection.ts';
import { isLoopback } from './http/address.ts';
import type { Environment } from './http/proxy.ts';
import type { Secret } from './http/secret.ts';
import type { Sink } from './http/sink.ts';

/** The options of {@link postWebhook}. */
export interface WebhookOptions {
  readonly environment: Environment;
  /** The time limit for the whole request. */
  readonly timeoutMs: number;
}

const DISCARD: Sink = { begin: () => {}, write: () => {} };

/** Checks that a secret is one URL with HTTPS, or with plain HTTP to loopback. */
export function isWebhookUrl(secret: Secret): boolean {
  const url = URL.parse(secret.reveal());
  if (url === null || /\s/.test(secret.reveal())) return false;
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url.hostname));
}

/**
 * Posts a JSON document once, to a URL that {@link isWebhookUrl} accepts.
 * @throws HS-14xx unless the status is 2xx. The error quotes neither the URL nor the response, which may repeat it.
 */
export async function postWebhook(secret: Secret, body: Uint8Array, options: WebhookOptions): Promise<void> {
  const { environment, timeoutMs } = options;
  const url = new URL(secret.reveal());
  const signal = AbortSignal.timeout(timeoutMs);
  const { transport } = createConnection({ address: url.origin, token: null, environment, signal });
  try {
    await transport.send(url, { accept: '*/*', body, sink: DISCARD });
  } catch (thrown) {
    if (signal.aborted)
      throw new HyperSyncError(codes.registryTimeout, `The webhook did not answer within ${timeoutMs / 1000} s.`);
    const { code, details } = errorFrom(thrown);
    const { status, reason } = details;
    if (typeof status === 'number') {
      // The transport takes a web page for a login portal, but a webhook may answer with one.
      if (status >= 200 && status < 300) return;
      throw new HyperSyncError(code, `The webhook or its proxy answered with status ${status}.`);
    }
    const isErrorName = typeof reason === 'string' && /^[A-Z_]+$/.test(reason);
    throw new HyperSyncError(code, `The request to the webhook failed (${isErrorName ? reason : code}).`);
  } finally {
    transport.close();
  }
}
