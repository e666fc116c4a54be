import { LIMITS } from '@hypersync/base';

/** How much is shown of the start and of the end of a key that is too long. */
const SHOWN = { start: 200, end: 40 };

/**
 * Returns a key in printable ASCII, with `\xNN` for a quote, a backslash and every other byte. `…` replaces the middle
 * of a key that is too long for the store.
 */
export function printableKey(key: Uint8Array): string {
  if (key.length <= LIMITS.storeKeyBytes) return escaped(key);
  return `${escaped(key.subarray(0, SHOWN.start))}…${escaped(key.subarray(-SHOWN.end))}`;
}

function escaped(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString('latin1')
    .replaceAll(/[^ -~]|["\\]/g, (one) => `\\x${one.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
