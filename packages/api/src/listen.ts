import { BlockList, isIP } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';

export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/** `host:port`, `[::1]:port`. Throws HS-1007. */
function parseListen(text: string): ListenAddress {
  const [, v6, name, digits] = /^(?:\[([0-9a-f:.]+)\]|([^\s:/[\]]+)):(\d{1,5})$/i.exec(text) ?? [];
  const host = v6 ?? name;
  if (host === undefined || Number(digits) > 65_535)
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The API cannot listen on ${JSON.stringify(text.slice(0, 300))}: write host:port.`,
    );
  return { host, port: Number(digits) };
}

const loopback = new BlockList();
loopback.addSubnet('127.0.0.0', 8, 'ipv4');
loopback.addAddress('::1', 'ipv6');

/** Whether nothing sent there leaves the machine. */
export function isLoopback(host: string): boolean {
  const family = isIP(host);
  return family === 0 ? host === 'localhost' : loopback.check(host, family === 6 ? 'ipv6' : 'ipv4');
}

/** Whether others can reach an API that listens there. Throws HS-1007. */
export function isBeyondLoopback(text: string): boolean {
  return !isLoopback(parseListen(text).host);
}

/** Where the API may listen. Throws HS-1007, and HS-2312 where others could reach it without tokens or listen in. */
export function safeListenAddress(
  text: string,
  { hasTokens, hasTls }: { readonly hasTokens: boolean; readonly hasTls: boolean },
): ListenAddress {
  const address = parseListen(text);
  if (isLoopback(address.host) || (hasTokens && hasTls)) return address;
  throw new HyperSyncError(
    codes.apiUnprotected,
    `The API was to listen on ${text} without ${hasTokens ? 'a certificate' : 'tokens'}.`,
  );
}

/**
 * Whether a request was made to this machine by a name that only this machine has. A page of the web can point its own name
 * at 127.0.0.1 and would then be answered as if it were ours.
 */
export function namesLoopback(hostHeader: string | undefined): boolean {
  const name = /^(?:\[([0-9a-f:.]+)\]|([^:[\]]+))(?::\d+)?$/i.exec(hostHeader ?? '');
  return name !== null && isLoopback((name[1] ?? name[2]!).toLowerCase());
}
