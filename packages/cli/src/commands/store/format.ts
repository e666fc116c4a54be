/** @file Formats entries as JSON, and as lines that no key or value can forge. */
import { isUtf8 } from 'node:buffer';
import { bytesToJson } from '@hypersync/base';
import type { Entry, TypedValue } from '@hypersync/client';
import { keyInLine, quoted, valueInLine } from '../../escape.ts';

/** Formats a key for one line of text. A key that is not valid UTF-8 is quoted. */
export function keyText(key: Uint8Array): string {
  return isUtf8(key) ? keyInLine(Buffer.from(key).toString()) : quoted(key);
}

/** Formats a key and its value as `key = value`. */
export function entryLine(key: Uint8Array, value: Uint8Array): string {
  return `${keyText(key)} = ${valueInLine(value)}`;
}

/** Returns a line for each value of an entry. The remark is outside the value, which is then always quoted. */
export function entryLines({ key, value, type, siblings = [] }: Entry): string {
  if (type === undefined && siblings.length === 0) return entryLine(key.bytes, value.bytes);
  const lines = [...siblings, { type, value }].map((one, i, all) => {
    const remarks = [one.type && keyInLine(one.type), all.length > 1 && `sibling ${i + 1} of ${all.length}`];
    return `${keyText(key.bytes)} = ${quoted(one.value.bytes)} (${remarks.filter(Boolean).join(', ')})`;
  });
  return lines.join('\n');
}

/** Converts a value and its type for `--output json`. */
export function typedJson({ type, value }: TypedValue): object {
  return { type, value: bytesToJson(value.bytes) };
}

/** Converts an entry for `--output json`. */
export function entryJson({ key, value, siblings, ...others }: Entry, keysOnly = false): object {
  return {
    key: bytesToJson(key.bytes),
    ...(!keysOnly && { value: bytesToJson(value.bytes) }),
    ...others,
    ...(siblings && { siblings: siblings.map(typedJson) }),
  };
}

/** Formats a number of keys, such as `1 key` or `2 keys`. */
export const keysCounted = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`;
