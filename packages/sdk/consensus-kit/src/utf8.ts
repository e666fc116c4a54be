/**
 * Encodes a string as WTF-8 (Sapin 2016), which is UTF-8 extended to lone surrogates. Every JavaScript string has
 * exactly one encoding, so this never throws and `decodeUtf8` is its exact inverse. Use it instead of `TextEncoder`,
 * which the sandbox does not provide.
 */
export function encodeUtf8(text: string): Uint8Array {
  const out = new Uint8Array(text.length * 3);
  let n = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.codePointAt(i)!;
    if (code < 0x80) out[n++] = code;
    else if (code < 0x800) {
      out[n++] = 0xc0 | (code >> 6);
      out[n++] = 0x80 | (code & 0x3f);
    } else if (code < 0x10000) {
      out[n++] = 0xe0 | (code >> 12);
      out[n++] = 0x80 | ((code >> 6) & 0x3f);
      out[n++] = 0x80 | (code & 0x3f);
    } else {
      i++; // a surrogate pair: two UTF-16 code units, four bytes
      out[n++] = 0xf0 | (code >> 18);
      out[n++] = 0x80 | ((code >> 12) & 0x3f);
      out[n++] = 0x80 | ((code >> 6) & 0x3f);
      out[n++] = 0x80 | (code & 0x3f);
    }
  }
  return out.slice(0, n);
}

const SMALLEST = [0, 0, 0x80, 0x800, 0x10000] as const;
/** Strings are decoded in chunks of this length, because appending single characters takes 32 bytes for each. */
const CHUNK_UNITS = 4096;

/**
 * Decodes WTF-8. Returns null for invalid input, including overlong forms, separately encoded surrogate pairs and code
 * points above U+10FFFF.
 */
export function decodeUtf8(bytes: Uint8Array): string | null {
  // Fast path: names and keys are almost always short and ASCII.
  if (bytes.length <= 256 && bytes.every((byte) => byte < 0x80)) return String.fromCharCode(...bytes);
  const chunks: string[] = [];
  const units: number[] = [];
  let afterHighSurrogate = false;
  for (let i = 0; i < bytes.length;) {
    const lead = bytes[i]!;
    const size = sizeOf(lead);
    if (size === 0 || i + size > bytes.length) return null;
    let code = size === 1 ? lead : lead & (0x7f >> size);
    for (let k = 1; k < size; k++) {
      const next = bytes[i + k]!;
      if ((next & 0xc0) !== 0x80) return null;
      code = (code << 6) | (next & 0x3f);
    }
    if (code < SMALLEST[size] || code > 0x10ffff) return null;
    if (afterHighSurrogate && code >= 0xdc00 && code <= 0xdfff) return null;
    afterHighSurrogate = code >= 0xd800 && code <= 0xdbff;
    if (code < 0x10000) units.push(code);
    else units.push(0xd7c0 + (code >> 10), 0xdc00 | (code & 0x3ff));
    if (units.length >= CHUNK_UNITS) chunks.push(String.fromCharCode(...units.splice(0)));
    i += size;
  }
  return [...chunks, String.fromCharCode(...units)].join('');
}

function sizeOf(lead: number): 0 | 1 | 2 | 3 | 4 {
  if (lead < 0x80) return 1;
  if (lead >= 0xc0 && lead < 0xe0) return 2;
  if (lead >= 0xe0 && lead < 0xf0) return 3;
  return lead >= 0xf0 && lead < 0xf8 ? 4 : 0;
}

export function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) >= 0x80) return false;
  return true;
}
