import { describe, expect, it } from 'vitest';
import { invariant, InvariantError } from '../src/index.ts';

describe('invariant', () => {
  it('throws only if the rule is broken', () => {
    expect(() => invariant(true, 'the term never falls')).not.toThrow();
    expect(() => invariant(false, 'the term never falls')).toThrow(InvariantError);
  });

  it('reports the rule and the values', () => {
    expect(() => invariant(false, 'the term never falls')).toThrow(
      'The invariant "the term never falls" does not hold.',
    );
    expect(() => invariant(false, 'no gaps', { next: NaN, frozen: true, vector: [1, 2] })).toThrow(
      'The invariant "no gaps" does not hold (next=NaN, frozen=true, vector=[1 2]).',
    );
  });

  it.each([
    [{ key: 'secret' }, 'key=<string>'],
    [{ value: Uint8Array.of(7, 7) }, 'value=<object>'],
    [{ entry: { key: 'secret' }, keys: ['secret'] }, 'entry=<object>, keys=<object>'],
    [{ leader: null, term: undefined }, 'leader=null, term=undefined'],
    ['secret', 'values=<string>'],
    [Uint8Array.of(7, 7), 'values=<object>'],
    [null, 'values=null'],
  ])('reports the broken rule without the data in %o', (values, shown) => {
    expect(() => invariant(false, 'no gaps', values as never)).toThrow(`"no gaps" does not hold (${shown}).`);
  });
});
