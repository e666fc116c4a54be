import { describe, expect, it } from 'vitest';
import { array, assert, integer, property } from 'fast-check';
import { RecentKeys } from '../src/recent-keys.ts';

const keys = array(integer({ min: 0, max: 12 }).map(String), { maxLength: 60 });

describe('RecentKeys', () => {
  it('behaves like a Set that evicts its oldest keys, for any sequence of operations', async () => {
    await assert(
      property(keys, integer({ min: 1, max: 8 }), (stream, most) => {
        const recent = new RecentKeys(most);
        const plain = new Set<string>();
        for (const key of stream) {
          recent.add(key);
          plain.add(key);
          for (const oldest of plain) if (plain.size > most) plain.delete(oldest);
        }
        expect(recent.keys()).toEqual([...plain]);
        expect(stream.filter((key) => recent.has(key))).toEqual(stream.filter((key) => plain.has(key)));
      }),
    );
  });

  it('has independent clones', () => {
    const recent = new RecentKeys(2);
    recent.add('a');
    const copy = recent.clone();
    copy.add('b');
    copy.add('c');
    expect(recent.keys()).toEqual(['a']);
    expect(copy.keys()).toEqual(['b', 'c']);
    expect([recent.has('a'), recent.has('b'), copy.has('a')]).toEqual([true, false, false]);
  });
});
