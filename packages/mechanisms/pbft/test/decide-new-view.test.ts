import { describe, expect, it } from 'vitest';
import { hashKey, WeightTable } from '@hypersync/consensus-kit';
import { NULL_DIGEST } from '../src/wire/batch.ts';
import { makeCertificate, type Claim } from '../src/wire/statements.ts';
import { chooseChanges, decideNewView, makeViewChange, type ViewChange } from '../src/views/view-change.ts';

const table = new WeightTable(['a', 'b', 'c', 'd'].map((id) => ({ id, weight: 1 })));

function digest(fill: number): Uint8Array {
  return new Uint8Array(32).fill(fill);
}

/** Number, view, fill of the digest. */
type Row = readonly [number, number, number];

function claims(rows: readonly Row[]): Claim[] {
  return rows.map(([number, view, fill]) => ({ number, view, digest: digest(fill), key: hashKey(digest(fill)) }));
}

function change(sender: string, p: readonly Row[], q: readonly Row[] = p, stable = 0): ViewChange {
  const checkpoint = makeCertificate({ t: 'CHECKPOINT', number: stable, digest: digest(99) }, new Map());
  return makeViewChange({ sender, view: 9, stable: checkpoint, prepared: claims(p), prePrepared: claims(q) });
}

function decided(...changes: ViewChange[]): { stable: number; fills: (number | null)[] } | null {
  const plan = decideNewView(changes, table);
  if (plan === null) return null;
  return {
    stable: plan.stable.statement.number,
    fills: plan.digests.map((one) => (hashKey(one) === hashKey(NULL_DIGEST) ? null : one[0]!)),
  };
}

describe('the decision of a new primary', () => {
  it('needs view changes from more than two thirds of the weight', () => {
    expect(decided(change('a', []), change('b', []))).toBeNull();
    expect(decided(change('a', []), change('b', []), change('c', []))).toEqual({ stable: 0, fills: [] });
  });

  it('keeps a request that an honest replica may have committed', () => {
    const kept = decided(change('a', [[1, 0, 7]]), change('b', [], [[1, 0, 7]]), change('c', []));
    expect(kept).toEqual({ stable: 0, fills: [7] });
  });

  it('ignores a prepared request that only one replica vouches for', () => {
    const forged = change('d', [[1, 3, 66]]);
    const honest = ['a', 'b', 'c'].map((id) => change(id, [[1, 0, 7]]));
    expect(decided(forged, ...honest)).toEqual({ stable: 0, fills: [7] });
    expect(decided(forged, change('a', []), change('b', []))).toBeNull(); // may be true: wait for more
    expect(decided(forged, change('a', []), change('b', []), change('c', []))).toEqual({ stable: 0, fills: [] });
  });

  it('prefers the later view', () => {
    const both: Row[] = [
      [1, 0, 5],
      [1, 2, 7],
    ];
    const plan = decided(change('a', [[1, 0, 5]]), change('b', [[1, 2, 7]], both), change('c', [], [[1, 2, 7]]));
    expect(plan).toEqual({ stable: 0, fills: [7] });
  });

  it('does not count a pre-prepare of an earlier view as support for a later one', () => {
    const lie = change('d', [[1, 2, 5]]);
    const others = [
      change('a', [[1, 1, 7]]),
      change('b', [[1, 1, 7]]),
      change(
        'c',
        [[1, 1, 7]],
        [
          [1, 0, 5],
          [1, 1, 7],
        ],
      ),
    ];
    expect(decided(lie, ...others)).toEqual({ stable: 0, fills: [7] });
  });

  it('fills gaps with null requests, up to the highest prepared sequence number', () => {
    const p: Row[] = [[3, 0, 7]];
    const lie = change('d', [[8, 0, 9]]);
    expect(decided(change('a', p), change('b', p), change('c', p), lie)).toEqual({ stable: 0, fills: [null, null, 7] });
  });

  it('keeps a prepared null request, even in the last position', () => {
    const p: Row[] = [[1, 1, 0]];
    expect(decided(change('a', p), change('b', p), change('c', p))).toEqual({ stable: 0, fills: [null] });
  });

  it('starts at the highest stable checkpoint', () => {
    const low = change('a', [
      [1, 0, 5],
      [5, 0, 7],
    ]);
    const high = change('b', [[5, 0, 7]], [[5, 0, 7]], 4);
    expect(decided(low, high, change('c', []))).toEqual({ stable: 4, fills: [7] });
  });
});

describe('the choice of view changes', () => {
  const chosen = (...changes: ViewChange[]): string[] | undefined =>
    chooseChanges(changes, table)?.changes.map(({ sender }) => sender);
  const honest = ['b', 'c', 'd'].map((id) => change(id, [[1, 0, 7]]));

  it('uses as few as suffice, the smallest first', () => {
    const inventions: Row[] = [2, 3, 4].map((number) => [number, 0, 66]);
    expect(chosen(change('a', [], inventions), ...honest)).toEqual(['b', 'c', 'd']);
    expect(chosen(change('a', []), ...honest)).toEqual(['a', 'b', 'c']);
  });

  it('waits for more view changes while the available ones do not fit into one message', () => {
    const inventions = Array.from({ length: 150_000 }, (_, i): Row => [i + 2, 0, 66]);
    const adversary = change('a', [], inventions);
    expect(chosen(adversary, ...honest.slice(1))).toBeUndefined();
    expect(chosen(adversary, ...honest)).toEqual(['b', 'c', 'd']);
  });
});
