import { extendLineage, startLineage, type Json, type ScanRequest } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { bytesFromJson, bytesToJson, fromBase64, scanKeys, SortedKeys, toBase64, Writers } from '../src/index.ts';

function sorted(keys: readonly string[]): SortedKeys {
  const set = new SortedKeys();
  for (const key of keys) set.add(key);
  return set;
}

describe('SortedKeys', () => {
  it('yields each key once, in the order of UTF-8 bytes', () => {
    expect([...sorted(['\u{1f600}', 'b', '\uff5e', 'b', 'a']).from('a\0')]).toEqual(['b', '\uff5e', '\u{1f600}']);
  });

  it('stays sorted when chunks split and empty, without affecting a clone', () => {
    const keys = Array.from({ length: 1500 }, (_, i) => String((i * 7) % 1500));
    const set = sorted(keys);
    const copy = set.clone();
    keys.sort();
    for (const key of [...keys.slice(100, 1400), 'absent']) set.delete(key);
    expect([...set.from('')]).toEqual(keys.toSpliced(100, 1300));
    expect([...copy.from(keys[700]!)]).toEqual(keys.slice(700));
  });
});

it.each<[string, Partial<ScanRequest>, string, boolean]>([
  ['returns a half-open range', { from: 'b', to: 'c' }, 'b', false],
  ['stops at the limit', { limit: 2 }, 'ab', true],
  ['reports no more after a full last page', { limit: 3 }, 'abc', false],
  ['counts keys, values and saved bytes', { maxBytes: 14 }, 'ab', true],
  ['returns at least one entry', { maxBytes: 0, limit: 0 }, 'a', true],
  ['leaves out the values in the form keys', { form: 'keys', maxBytes: 3 }, 'abc', false],
])('scanKeys %s', (_, options, keys, more) => {
  const all = { type: 'scan', from: '', to: null, limit: 9, maxBytes: 99, form: 'saved', level: 'eventual' } as const;
  const values = [{ value: new Uint8Array(2), saved: new Uint8Array(2) }];
  const page = scanKeys(sorted(['a', 'b', 'c']), { ...all, ...options }, () => values);
  expect([page.entries.map(({ key }) => key).join(''), page.more]).toEqual([keys, more]);
});

describe('bytes in JSON', () => {
  it.each([0, 1, 2, 3, 7000])('use standard base64 for %d bytes, with optional padding', (length) => {
    const bytes = Uint8Array.from({ length }, (_, i) => 255 - 37 * i);
    const text = Buffer.from(bytes).toString('base64');
    expect(toBase64(bytes)).toBe(text);
    for (const form of [text, text.replaceAll('=', '')]) expect(fromBase64(form)?.join()).toBe(bytes.join());
  });

  it.each([
    [Uint8Array.of(0xc3, 0xa9), 'é'],
    [Uint8Array.of(0xff), { base64: '/w==' }],
    [Uint8Array.of(0xed, 0xa0, 0x80), { base64: '7aCA' }],
  ])('are text only if they are UTF-8: %s', (bytes, json) => {
    expect(bytesToJson(bytes)).toEqual(json);
    expect(bytesFromJson(json)).toEqual(bytes);
  });

  it('are refused in any other form', () => {
    const forms: Json[] = [null, 1, [], '\ud800', { base64: 'A' }, { base64: 'A=AA' }, { base64: '', more: 1 }];
    for (const json of forms) expect(bytesFromJson(json)).toBeNull();
  });
});

describe('Writers', () => {
  const members = ['a', 'b'].map((id) => ({ id, weight: 1 }));
  const lineage = extendLineage(extendLineage(startLineage(1, ['a', 'b', 'c']), 2, ['a']), 3, ['a', 'b']);
  const writers = new Writers({ self: 'b', members, epoch: 3, lineage });

  it('are the members in the first epoch', () => {
    expect(new Writers({ self: 'b', members, epoch: 3 })).toMatchObject({ ids: ['a', 'b'], isContinued: false });
  });

  it('treat a member that was added again as a new writer', () => {
    expect(writers).toMatchObject({ ids: ['a', 'b', 'c', 'b@3'], self: 3, peers: [0], retired: [1, 2] });
    expect(writers.indexOf('c')).toBe(-1);
  });

  it('continue only the state of their own lineage', () => {
    expect(writers.continues(1, ['a', 'b', 'c'])).toBe(true);
    expect(writers.continues(2, ['a', 'b', 'c'])).toBe(false);
    expect(writers.continues(1, ['a', 'c'])).toBe(false);
    expect(writers.padded([4, 5, 6])).toEqual([4, 5, 6, 0]);
  });
});
