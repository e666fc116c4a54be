/** @file Formats entries as JSON, and as lines that no key or value can forge. */
import { isUtf8 } from 'node:buffer';
import { bytesToJson } from '@hypersync/base';
import type { Entry } from '@hypersync/client';
import { keyInLine, quoted, valueInLine } from '../../escape.ts';

export function keyText(key: Uint8Array): string {
  return isUtf8(key) ? keyInLine(Buffer.from(key).toString()) : quoted(key);
}

export function entryLine(key: Uint8Array, value: Uint8Array): string {
  return `${keyText(key)} = ${valueInLine(value)}`;
}

export function entryJson({ key, value, ...numbers }: Entry, keysOnly = false): object {
  return { key: bytesToJson(key.bytes), ...(!keysOnly && { value: bytesToJson(value.bytes) }), ...numbers };
}

export const keysCounted = (count: number): string => `${count} ${count === 1 ? 'key' : 'keys'}`;
