import { codes, HyperSyncError } from '@hypersync/base';

/**
 * Returns the base URL of a forge, without a trailing slash. `dominion://host[:port][/path]` stands for
 * `https://host[:port][/path]`, and HTTP(S) URLs stand for themselves.
 * @throws HS-2508 for anything else. The message omits the address, which may contain a password.
 */
export function forgeUrl(address: string): string {
  const text = address.trim().replace(/^dominion:\/\//i, 'https://');
  const url = /^https?:\/\/[^/]/i.test(text) ? URL.parse(text) : null;
  if (url === null) {
    const message = "The forge's address is not a valid dominion://, https:// or http:// URL.";
    throw new HyperSyncError(codes.forgeAddressInvalid, message);
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    const message = `The address of the forge at ${url.host} must not have credentials, a query or a fragment.`;
    throw new HyperSyncError(codes.forgeAddressInvalid, message);
  }
  return url.origin + url.pathname.replace(/\/+$/, '');
}
