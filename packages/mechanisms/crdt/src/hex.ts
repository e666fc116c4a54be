const DIGITS = '0123456789abcdef';

/** Encodes bytes as lowercase hex. The shared helper's module needs `TextEncoder`, which the sandbox lacks. */
export function toHex(bytes: Uint8Array): string {
  let text = '';
  for (const byte of bytes) text += DIGITS[byte >> 4]! + DIGITS[byte & 15]!;
  return text;
}
