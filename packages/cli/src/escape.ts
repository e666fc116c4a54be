/** @file Shows keys and values as text that can neither control a terminal nor pass for other output. */
import { isUtf8 } from 'node:buffer';

/** Characters that move the cursor, break the line or reorder the text around them. */
const UNSAFE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;
const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

function escapeCharacter(character: string): string {
  const code = character.codePointAt(0)!;
  const numeric =
    code <= 0xff ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`;
  return SHORT_ESCAPES[character] ?? numeric;
}

/** Escapes control characters, including line breaks. */
export function oneLine(text: string): string {
  return text.replaceAll(UNSAFE, escapeCharacter);
}

/** Decodes bytes and applies `escape`. If they are not UTF-8, every byte outside ASCII is shown as `\xNN`. */
function decode(bytes: Uint8Array, escape: (text: string) => string): string {
  if (isUtf8(bytes)) return escape(Buffer.from(bytes).toString());
  return escape(Buffer.from(bytes).toString('latin1')).replaceAll(/[\x80-\xff]/g, escapeCharacter);
}

/** Formats a value for a terminal. Line feeds and tabs are kept. */
export function forTerminal(bytes: Uint8Array): string {
  return decode(bytes, (text) => text.replaceAll(/[^\n\t]+/g, oneLine));
}

/** Formats bytes as a quoted string on one line. */
export function quoted(bytes: Uint8Array): string {
  return `"${decode(bytes, (text) => oneLine(text.replaceAll(/["\\]/g, '\\$&')))}"`;
}

/** Formats a key for a line of output. It is quoted unless it is one word that cannot be taken for an event name. */
export function keyInLine(key: string): string {
  return /^[^\s"=]*[^\s"=:]$/.test(key) && oneLine(key) === key ? key : quoted(Buffer.from(key));
}

/** Formats a value for the end of a line. It is quoted unless it is plain text that cannot be taken for a remark. */
export function valueInLine(bytes: Uint8Array): string {
  const text = Buffer.from(bytes).toString();
  const isPlain = isUtf8(bytes) && oneLine(text) === text && !/^$|^["\s]|[)\s]$/.test(text);
  return isPlain ? text : quoted(bytes);
}
