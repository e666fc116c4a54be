/** @file Bytes in the input and output of a mechanism's own operations, in the form that the REST API uses. */
import type { Json } from '@hypersync/interface';
import { decodeUtf8, encodeUtf8 } from '../utf8.ts';

const ALPHABET = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const PAD = 0x3d;
const CHUNK = 8192;

/** The JSON Schema of such a field. `bytesFromJson` checks the rest. */
export const BYTES_SCHEMA = {
  type: ['string', 'object'],
  description: 'Text, or any bytes as {"base64": "..."}.',
} as const;

/** Returns the bytes as text if they are UTF-8, and otherwise as `{ base64 }`. */
export function bytesToJson(bytes: Uint8Array): string | { readonly base64: string } {
  const text = decodeUtf8(bytes);
  return text?.isWellFormed() === true ? text : { base64: toBase64(bytes) };
}

/** Reverses `bytesToJson`. Returns null for any other value. */
export function bytesFromJson(value: Json | undefined): Uint8Array | null {
  if (typeof value === 'string') return value.isWellFormed() ? encodeUtf8(value) : null;
  if (typeof value !== 'object' || value === null || !('base64' in value)) return null;
  const { base64, ...others } = value;
  return typeof base64 === 'string' && Object.keys(others).length === 0 ? fromBase64(base64) : null;
}

export function toBase64(bytes: Uint8Array): string {
  const codes = new Uint8Array(4 * Math.ceil(bytes.length / 3)).fill(PAD);
  for (let bit = 0; bit < 8 * bytes.length; bit += 6) {
    const pair = (bytes[bit >>> 3]! << 8) | (bytes[(bit >>> 3) + 1] ?? 0);
    codes[bit / 6] = ALPHABET.charCodeAt((pair >>> (10 - (bit & 7))) & 63);
  }
  let text = '';
  for (let at = 0; at < codes.length; at += CHUNK) text += String.fromCharCode(...codes.subarray(at, at + CHUNK));
  return text;
}

/** Decodes base64, with or without padding. Returns null if it is malformed. */
export function fromBase64(text: string): Uint8Array | null {
  const digits = text.length % 4 === 0 ? text.replace(/==?$/, '') : text;
  if (digits.length % 4 === 1 || /[^A-Za-z0-9+/]/.test(digits)) return null;
  const bytes = new Uint8Array(Math.floor((3 * digits.length) / 4));
  for (let i = 0; i < bytes.length; i++) {
    const at = Math.floor((4 * i) / 3);
    const pair = (ALPHABET.indexOf(digits[at]!) << 6) | ALPHABET.indexOf(digits[at + 1]!);
    bytes[i] = pair >>> (4 - 2 * (i % 3));
  }
  return bytes;
}
