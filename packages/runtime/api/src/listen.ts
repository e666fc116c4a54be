import { codes, HyperSyncError } from '@hypersync/base';
import { bindableHost, isLoopback, splitAddress } from '@hypersync/network';

/** The host and port on which the API listens. */
export interface ListenAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * Parses `host:port` or `[::1]:port`.
 * @throws HS-1007 for any other form.
 */
function parseListen(text: string): ListenAddress {
  const address = splitAddress(text);
  if (address !== null) return { ...address, host: bindableHost(address.host) };
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The API address ${JSON.stringify(text.slice(0, 300))} is not of the form host:port.`,
  );
}

/**
 * Parses the API's listen address and checks that it is safe to use.
 * @throws HS-1007 for an invalid address, HS-2312 for a non-loopback address without both tokens and TLS.
 */
export function safeListenAddress(
  text: string,
  { hasTokens, hasTls }: { readonly hasTokens: boolean; readonly hasTls: boolean },
): ListenAddress {
  const address = parseListen(text);
  if (isLoopback(address.host) || (hasTokens && hasTls)) return address;
  throw new HyperSyncError(
    codes.apiUnprotected,
    `The API cannot listen on the non-loopback address ${text} without ${hasTokens ? 'a TLS certificate' : 'tokens'}.`,
  );
}
