import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NAME_BYTES } from '../src/address.ts';
import { PAYLOAD_BYTES } from '../src/entry.ts';
import { CrdtDocument, type Mutation } from '../src/index.ts';

const insert = (index: number, text: string): Mutation => ({ type: 'text', action: 'insert', index, text });
const cut = (index: number, length: number): Mutation => ({ type: 'text', action: 'delete', index, length });
const at = (field: string, mutation: Mutation): Mutation => ({ type: 'or-map', action: 'update', field, mutation });

const textOf = (document: CrdtDocument): string => {
  const [value] = document.read('t');
  return value?.type === 'text' ? value.text : '';
};

function pair(): [CrdtDocument, CrdtDocument] {
  return [new CrdtDocument(0, 2), new CrdtDocument(1, 2)];
}

function meet(a: CrdtDocument, b: CrdtDocument): void {
  expect(b.apply(a.missing(b.vector))).toBe('joined');
  expect(a.apply(b.missing(a.vector))).toBe('joined');
  expect(a.root()).toBe(b.root());
}

describe('a text', () => {
  it('does not interleave concurrent insertions at one position, forwards or backwards', () => {
    const [a, b] = pair();
    b.apply(a.mutate('t', insert(0, '()')));
    for (const [i, unit] of ['a', 'b', 'c'].entries()) a.mutate('t', insert(1 + i, unit));
    for (const unit of ['z', 'y', 'x']) b.mutate('t', insert(1, unit));
    meet(a, b);
    expect(textOf(a)).toBe('(abcxyz)');
  });

  it('inserts next to deleted characters without restoring them', () => {
    const [a, b] = pair();
    b.apply(a.mutate('t', insert(0, 'hello world')));
    a.mutate('t', cut(0, 6));
    b.mutate('t', insert(5, ' new'));
    meet(a, b);
    expect(textOf(a)).toBe(' newworld');
  });

  it('stores sequential typing in few runs, whichever member typed it', () => {
    const [a, b] = pair();
    for (let i = 0; i < 1_000; i++) b.apply(a.mutate('t', insert(i, 'x')));
    for (const document of [a, b]) expect(document.save().length).toBeLessThan(1_100);
  });

  it('can be edited after it is saved and loaded', () => {
    const [a, b] = pair();
    b.apply(a.mutate('t', insert(0, 'one two three')));
    b.mutate('t', cut(3, 4));
    const again = CrdtDocument.load(b.save(), 1, 2)!;
    expect([textOf(again), again.root()]).toEqual(['one three', b.root()]);
    a.mutate('t', insert(7, '!'));
    meet(a, again);
    expect(textOf(a)).toBe('one! three');
  });

  it('preserves element positions when loaded, so that replicas order later insertions identically', async () => {
    const which = fc.constantFrom(0 as const, 1 as const);
    const step = fc.record({ at: which, position: fc.nat(99), after: fc.constantFrom('', 'cut', 'reload', 'meet') });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
        const both = pair();
        for (const { at: i, position, after } of steps) {
          both[i].mutate(
            't',
            insert(position % (textOf(both[i]).length + 1), String.fromCharCode(97 + (position % 26))),
          );
          if (after === 'cut') both[i].mutate('t', cut(position % textOf(both[i]).length, 1));
          if (after === 'reload') both[i] = CrdtDocument.load(both[i].save(), i, 2)!;
          if (after !== 'meet') continue;
          meet(...both);
          for (const document of both) document.compact([document.vector, document.vector]);
        }
        meet(...both);
        expect(textOf(both[0])).toBe(textOf(both[1]));
      }),
      { numRuns: 300 },
    );
  });

  it('drops tombstones once all members have seen the deletions', () => {
    const [a, b] = pair();
    for (let i = 0; i < 400; i++) {
      b.apply(a.mutate('t', insert((i * 7) % (10 * i + 1), `${i}`.padEnd(10, '.'))));
    }
    const full = a.save().length;
    for (let left = 4_000; left > 40; left -= 40) a.apply(b.mutate('t', cut((left * 13) % (left - 40), 40)));
    const before = a.save().length;
    for (const document of [a, b]) document.compact([a.vector, b.vector]);
    const after = a.save().length;
    expect(full).toBeGreaterThan(4_000);
    expect(before).toBeGreaterThan(10 * after);
    expect(after).toBeLessThan(250);
    expect(textOf(CrdtDocument.load(a.save(), 0, 2)!)).toBe(textOf(b));
  });

  it.each(['text', 'list'] as const)('ignores a %s delete of length 0, even on an unused name', (type) => {
    const [a, b] = pair();
    const nothing: Mutation = { type, action: 'delete', index: 0, length: 0 };
    for (const mutation of [nothing, at('f', nothing)]) expect(b.apply(a.mutate('t', mutation))).toBe('joined');
    expect([a.names(), b.names()]).toEqual([[], []]);
    expect(() => a.mutate('t', { type, action: 'delete', index: 1, length: 0 })).toThrow(RangeError);
  });

  it('rejects positions out of range', () => {
    const [a] = pair();
    a.mutate('t', insert(0, 'abc'));
    expect(() => a.mutate('t', insert(4, 'x'))).toThrow(RangeError);
    expect(() => a.mutate('t', cut(1, 3))).toThrow(RangeError);
    expect(() => a.mutate('t', { type: 'list', action: 'clear' })).toThrow(RangeError); // it is a text
  });
});

describe('nested maps', () => {
  const add = (element: string): Mutation => ({ type: 'or-set', action: 'add', element });

  it('are removed recursively, except for concurrent additions', () => {
    const [a, b] = pair();
    a.mutate('m', at('shop', at('fruit', add('apple'))));
    a.mutate('m', at('shop', at('note', insert(0, 'ripe'))));
    meet(a, b);
    a.mutate('m', { type: 'or-map', action: 'remove', field: 'shop' });
    b.mutate('m', at('shop', at('fruit', add('pear'))));
    b.mutate('m', at('shop', at('note', insert(4, '!'))));
    meet(a, b);
    const fruit = { type: 'or-set', elements: ['pear'] };
    const note = { type: 'text', text: '!' };
    const shop = {
      type: 'or-map',
      fields: [
        ['fruit', [fruit]],
        ['note', [note]],
      ],
    };
    expect(a.read('m')).toEqual([{ type: 'or-map', fields: [['shop', [shop]]] }]);
  });

  it('reject a type conflict that is visible locally, and nesting deeper than 16', () => {
    const [a] = pair();
    a.mutate('m', at('x', at('y', add('e'))));
    expect(() => a.mutate('m', at('x', add('e')))).toThrow(RangeError);
    expect(() => a.mutate('m', at('x', at('y', insert(0, 'e'))))).toThrow(RangeError);
    const nested = (depth: number): Mutation => (depth === 0 ? add('e') : at('d', nested(depth - 1)));
    a.mutate('n', nested(16));
    expect(() => a.mutate('n', nested(17))).toThrow(RangeError);
  });
});

describe('a mutation', () => {
  const grow = (amount: number): Mutation => ({ type: 'g-counter', action: 'add', amount });
  const tooLarge = new Uint8Array(2 * PAYLOAD_BYTES);

  it.each<[string, string, Mutation]>([
    ['a negative amount for a new g-counter', 'k', grow(-1)],
    ['a negative amount for an existing g-counter', 'g', grow(-1)],
    ['a negative amount for a nested g-counter', 'k', at('f', grow(-1))],
    ['a name that is too long', 'k'.repeat(NAME_BYTES + 1), grow(1)],
    ['a name with half of a surrogate pair', '\ud83d', grow(1)],
    ['a field that is too long', 'k', at('é'.repeat(513), grow(1))],
    ['an element that is too long', 'k', { type: 'or-set', action: 'add', element: 'é'.repeat(513) }],
    ['a register value that is too large', 'k', { type: 'lww-register', action: 'set', value: tooLarge }],
    ['a list value that is too large', 'k', { type: 'list', action: 'insert', index: 0, values: [tooLarge] }],
    ['a negative index', 't', insert(-1, 'x')],
    ['a fractional index', 't', insert(1.5, 'x')],
    ['an index that is NaN', 't', cut(Number.NaN, 1)],
    ['a negative length', 't', cut(1, -1)],
    ['a fractional length', 't', cut(0, 1.5)],
  ])('throws a RangeError and changes nothing if it has %s', (_, name, mutation) => {
    const [a, b] = pair();
    a.mutate('g', grow(5));
    a.mutate('t', insert(0, 'abc'));
    const before = a.save();
    expect(() => a.mutate(name, mutation)).toThrow(RangeError);
    expect(a.save()).toEqual(before);
    meet(a, b);
  });

  it('leaves the values as they are if it inserts nothing', () => {
    const [a, b] = pair();
    b.apply(a.mutate('t', insert(0, 'abc')));
    expect(b.apply(a.mutate('t', insert(1, '')))).toBe('joined');
    expect(b.apply(a.mutate('k', insert(0, '')))).toBe('joined');
    expect(b.apply(a.mutate('k', { type: 'list', action: 'insert', index: 0, values: [] }))).toBe('joined');
    for (const document of [a, b, CrdtDocument.load(a.save(), 0, 2)!])
      expect([document.names(), textOf(document)]).toEqual([['t'], 'abc']);
    expect(() => a.mutate('t', insert(4, ''))).toThrow(RangeError);
  });

  it('may insert a text that is larger than a proposal', () => {
    const [a, b] = pair();
    expect(b.apply(a.mutate('t', insert(0, 'x'.repeat(PAYLOAD_BYTES + 1))))).toBe('joined');
  });
});

describe('an incoming delta', () => {
  it('is deferred if its base is missing, and rejected if it is malformed', () => {
    const [a, b] = pair();
    const first = a.mutate('t', insert(0, 'a'));
    const second = a.mutate('t', insert(1, 'b'));
    expect([b.apply(second), b.apply(first), b.apply(second)]).toEqual(['early', 'joined', 'joined']);
    expect(b.apply(new Uint8Array([1, 2, 3]))).toBe('bad');
    expect(CrdtDocument.load(second, 0, 2)).toBeNull();
  });
});
