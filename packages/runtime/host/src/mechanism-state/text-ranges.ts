/** @file Converts ranges of bytes, whose bounds need not be UTF-8, to ranges of the text keys of a mechanism. */
import { isUtf8 } from 'node:buffer';
import type { ScanRequest } from '@hypersync/interface';
import { aroundReserved, keyAfter, type KeyRange } from '@hypersync/kv-model';

export type TextRange = Pick<ScanRequest, 'from' | 'to'>;

const FIRST_SURROGATE = 0xd800;
const SURROGATES = 0x800;
const CHARACTERS = 0x11_0000 - SURROGATES;

/** Returns the ranges, in order, that hold the same text keys. They skip the reserved keys as the store does. */
export function textRangesOf(range: KeyRange): readonly TextRange[] {
  return (aroundReserved(range) ?? [range]).flatMap(({ key, end = keyAfter(key) }) => {
    if (end.length > 0 && Buffer.compare(key, end) >= 0) return [];
    const from = ceilingOf(key);
    const to = end.length === 0 ? null : ceilingOf(end);
    return from === null || from === to ? [] : [{ from, to }];
  });
}

/** Returns the first text whose encoding is not below the bytes, or null if there is none. */
function ceilingOf(bytes: Uint8Array): string | null {
  if (isUtf8(bytes)) return Buffer.from(bytes).toString();
  for (let length = bytes.length - 1; length >= 0; length--) {
    const prefix = bytes.subarray(0, length);
    const next = isUtf8(prefix) ? characterAbove(bytes.subarray(length)) : null;
    if (next !== null) return Buffer.from(prefix).toString() + next;
  }
  return null;
}

/** Returns the first character whose encoding sorts after these bytes, or null if there is none. */
function characterAbove(bytes: Uint8Array): string | null {
  let low = 0;
  let high = CHARACTERS;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (Buffer.from(characterAt(middle)).compare(bytes) > 0) high = middle;
    else low = middle + 1;
  }
  return low === CHARACTERS ? null : characterAt(low);
}

function characterAt(index: number): string {
  return String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATES);
}
