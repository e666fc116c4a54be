import { toUtf8 } from '@hypersync/base';
import { prefixRange, rangeContains, RESERVED_PREFIX, type KeyRange } from '@hypersync/kv-model';
import { expect, it } from 'vitest';
import { textRangesOf } from '../../src/mechanism-state/text-ranges.ts';

const EDGES = [
  '',
  '\0',
  '\x7f',
  '\x80',
  'ÿ',
  '\u07ff',
  '\u0800',
  '\ud7ff',
  '\ue000',
  '\uffff',
  '\u{10000}',
  '\u{10ffff}',
];
const KEYS = EDGES.flatMap((first) => EDGES.map((second) => Buffer.from(first + second)));

function selected(range: KeyRange, keys: readonly Buffer[]): string[] {
  const ranges = textRangesOf(range).map(({ from, to }) => ({ key: toUtf8(from), end: toUtf8(to ?? '') }));
  return keys.filter((key) => ranges.some((one) => rangeContains(one, key))).map(String);
}

it('a range of bytes selects the same keys as text, even if its bounds are not UTF-8', () => {
  for (const prefix of KEYS.flatMap((key) => [key, key.subarray(0, -1), Buffer.from([...key, 0xff])])) {
    const range = prefixRange(prefix);
    expect(selected(range, KEYS)).toEqual(KEYS.filter((key) => rangeContains(range, key)).map(String));
  }
});

it('a range skips the reserved keys unless it lies among them', () => {
  const keys = ['a', `${RESERVED_PREFIX}x`, 'z'].map((key) => Buffer.from(key));
  expect(selected(prefixRange(toUtf8('')), keys)).toEqual(['a', 'z']);
  expect(selected(prefixRange(toUtf8(RESERVED_PREFIX)), keys)).toEqual([`${RESERVED_PREFIX}x`]);
});
