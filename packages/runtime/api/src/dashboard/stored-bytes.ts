/** @file Shows keys and values, which any writer controls. They only ever become text nodes. */
import { h, type ComponentChild } from 'preact';
import type { Value } from '../rest.ts';

/** Characters that are invisible or reorder the text around them. Tabs and line feeds are left to the caller. */
const HIDDEN = /([^\P{C}\t\n]|[\u2028\u2029])/u;
const HIDDEN_IN_KEY = /([\p{C}\u2028\u2029])/u;
/** The most bytes of a value that the page shows. */
export const SHOWN_BYTES = 16 * 1024;
const BYTES_PER_LINE = 16;

export function bytesOf(value: Value): Uint8Array {
  if (typeof value === 'string') return new TextEncoder().encode(value);
  return Uint8Array.from(atob(value.base64), (character) => character.charCodeAt(0));
}

export function base64Of(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

export function base64UrlOf(value: Value): string {
  return base64Of(bytesOf(value)).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

/** A value in the form in which a text area can hold it. A text area knows only LF, and hides control characters. */
export interface Typed {
  readonly text: string;
  readonly isBase64: boolean;
  /** Whether each line feed of the text stands for CRLF. */
  readonly isCrlf: boolean;
}

/** Returns the most readable form of a value from which `valueOf` restores every byte. */
export function typedOf(value: Value): Typed {
  if (typeof value === 'string') {
    const typed = { text: value.replaceAll('\r\n', '\n'), isBase64: false, isCrlf: value.includes('\r') };
    if (!/[^\P{Cc}\t\n]/u.test(typed.text) && valueOf(typed) === value) return typed;
  }
  return { text: base64Of(bytesOf(value)), isBase64: true, isCrlf: false };
}

export function valueOf({ text, isBase64, isCrlf }: Typed): Value {
  if (isBase64) return { base64: text.replaceAll(/\s/g, '') };
  return isCrlf ? text.replaceAll('\n', '\r\n') : text;
}

/** Shows a key on one line. In a key that is not UTF-8, bytes other than printable ASCII appear as `\xNN`. */
export function keyText(key: Value): ComponentChild {
  if (key === '') return escape('(empty key)');
  if (typeof key === 'string') return escaped(key, HIDDEN_IN_KEY);
  return [...bytesOf(key)].map((byte) => (isPrintable(byte) ? String.fromCharCode(byte) : escape(`\\x${hex(byte)}`)));
}

/** Shows the start of a value: as text if it is UTF-8, and otherwise as a hex dump. */
export function valueText(value: Value): ComponentChild {
  const bytes = bytesOf(value).subarray(0, SHOWN_BYTES);
  // In streaming mode, the decoder holds back a character that was cut.
  if (typeof value === 'string')
    return escaped(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes, { stream: true }), HIDDEN);
  const lines = Array.from({ length: Math.ceil(bytes.length / BYTES_PER_LINE) }, (_, i) => {
    const line = [...bytes.subarray(i * BYTES_PER_LINE, (i + 1) * BYTES_PER_LINE)];
    const text = line.map((byte) => (isPrintable(byte) ? String.fromCharCode(byte) : '.')).join('');
    return `${line
      .map(hex)
      .join(' ')
      .padEnd(3 * BYTES_PER_LINE)} ${text}`;
  });
  return lines.join('\n');
}

function escaped(text: string, hidden: RegExp): ComponentChild {
  return text.split(hidden).map((part, i) => (i % 2 === 0 ? part : escape(`\\u{${hex(part.codePointAt(0)!)}}`)));
}

/** An escape has its own color, so that it differs from a backslash in the data. */
const escape = (text: string): ComponentChild => h('span', { class: 'escape' }, text);
const hex = (number: number): string => number.toString(16).padStart(2, '0');
const isPrintable = (byte: number): boolean => byte >= 0x20 && byte < 0x7f;
