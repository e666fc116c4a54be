/**
 * @file The result of a put that returns no previous entry, in the format of `encodeResult`. It is by far the most
 * frequent result, and going through JSON costs about as much as the put itself. A test compares the two.
 */

const OPEN = '['.charCodeAt(0);
const ZERO = '0'.charCodeAt(0);
/** What follows the revision. */
const SUFFIX = new TextEncoder().encode(',{"type":"put"}]');

/** Encodes the result of a put at this revision. */
export function encodePlainPut(revision: number): Uint8Array {
  const digits = String(revision);
  const encoded = new Uint8Array(1 + digits.length + SUFFIX.length);
  encoded[0] = OPEN;
  for (let i = 0; i < digits.length; i++) encoded[1 + i] = digits.charCodeAt(i);
  encoded.set(SUFFIX, 1 + digits.length);
  return encoded;
}

/** Returns the revision of such a result, or null for any other result. */
export function decodePlainPut(encoded: Uint8Array | null): number | null {
  if (encoded?.[0] !== OPEN) return null;
  const end = encoded.length - SUFFIX.length;
  if (end < 2) return null;
  for (let i = 0; i < SUFFIX.length; i++) if (encoded[end + i] !== SUFFIX[i]) return null;
  let revision = 0;
  for (let i = 1; i < end; i++) {
    const digit = (encoded[i] ?? 0) - ZERO;
    if (digit < 0 || digit > 9) return null;
    revision = 10 * revision + digit;
  }
  return revision;
}
