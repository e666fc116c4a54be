/** @file Keeps web pages from using an HTTP listener with the rights of the browser's machine or certificate. */
import { codes, HyperSyncError } from '@hypersync/base';
import { isLoopback } from './address.ts';

/**
 * Refuses a cross-site request. A browser on this machine, or one with a client certificate, sends requests for any
 * open page, but names that page in Origin.
 * @throws HS-2314 if it names another host than the Host header does.
 */
export function requireSameOrigin(origin: string | undefined, host: string | undefined): void {
  if (origin !== undefined && URL.parse(origin)?.host !== host)
    throw new HyperSyncError(
      codes.originNotAllowed,
      'Cross-origin requests are not allowed: the Origin header does not match the Host header.',
    );
}

/**
 * Prevents DNS rebinding, in which a web page points its own host name at 127.0.0.1.
 * @throws HS-2314 unless the Host header names loopback.
 */
export function requireLoopbackHost(host: string | undefined): void {
  const name = /^(?:\[([0-9a-f:.]+)\]|([^:[\]]+))(?::\d+)?$/i.exec(host ?? '');
  if (name === null || !isLoopback((name[1] ?? name[2]!).toLowerCase()))
    throw new HyperSyncError(codes.originNotAllowed, 'The Host header must be localhost or a loopback address.');
}
