import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import type { Decision } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import { ApproximateOracle } from '../../src/oracles/approximate.ts';
import { vectorSpace } from '../../src/oracles/approximate-space.ts';
import { hullDistance } from '../../src/oracles/hull.ts';
import { oracleFor } from '../../src/oracles/index.ts';
import type { Operation } from '../../src/simulator/operations.ts';
import type { ViolationKind } from '../../src/simulator/failures/violation.ts';
import { broken, makeWorld } from '../fixtures/observed-world.ts';

type G = 'approximate';

const PLANE = { dimension: 2, epsilon: 0.1, low: 1, high: 3, extreme: 100, tolerance: 1e-9 } as const;

describe('the oracle of approximate agreement', () => {
  let w: ReturnType<typeof makeWorld<G>>;
  let oracle: ApproximateOracle;
  const position = (round: number, epsilon = 0.1) => ({ class: 'approximate', epoch: 1, round, epsilon }) as const;
  const bytes = (...vector: number[]) => {
    const view = new DataView(new ArrayBuffer(8 * vector.length));
    for (const [i, value] of vector.entries()) view.setFloat64(8 * i, value);
    return new Uint8Array(view.buffer);
  };
  const output = (round: number, ...vector: number[]): Decision<G> => ({
    position: position(round),
    proposer: 'a',
    session: 0,
    sequence: 0,
    key: '',
    value: bytes(...vector),
    certificate: new Uint8Array(0),
  });
  const input = (node: 'a' | 'b', ...vector: number[]): Operation<G> => {
    const operation = w.newOperation(oracle, { node });
    operation.op = { kind: 'input', value: vector };
    return operation;
  };
  const start = (validity: 'hull' | 'box', epsilon = 0.1) => {
    w = makeWorld<G>();
    (w.world as { space: unknown }).space = vectorSpace({ ...PLANE, epsilon, validity });
    oracle = new ApproximateOracle(w.world);
  };
  beforeEach(() => start('hull'));

  it('accepts a correct history, even if a node skips an agreement or repeats its last one after a crash', () => {
    const [one, two] = [input('a', 1, 1), input('b', 3, 1)];
    oracle.deliver(w.a, output(1, 2, 1));
    oracle.committed(one, w.a, position(1));
    oracle.deliver(w.b, output(1, 2.05, 1));
    oracle.committed(two, w.b, position(1));
    oracle.crashed(w.a);
    oracle.deliver(w.a, output(1, 2, 1));
    oracle.deliver(w.b, output(2, 1.5, 1));
    expect(oracle.unsettled()).toBeNull();
    (w.world as { now: number }).now += 1_000_000;
    expect(oracle.unsettled()).toBe('Node "a" has not delivered agreement 2 or a later one.');
    oracle.deliver(w.b, output(3, 1.5, 1));
    oracle.deliver(w.a, output(3, 1.5, 1));
    const read = w.newOperation(oracle, { kind: 'read', level: 'eventual' });
    expect(oracle.values(read, w.a, position(3), [bytes(1.5, 1)])).toBe(true);
    oracle.finish();
    expect(oracle.decisions).toBe(3);
  });

  it('assumes no input for a member without a reading', () => {
    broken('validity', () => oracle.deliver(w.a, output(1, 0, 0)));
    input('a', 1, 1);
    broken('validity', () => oracle.deliver(w.a, output(2, 0.5, 0.5)));
  });

  it.each<[string, ViolationKind, () => void]>([
    [
      'outputs too far apart',
      'agreement',
      () => {
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.deliver(w.b, output(1, 0.08, 0.08));
      },
    ],
    [
      'outputs that differ where they must be equal',
      'agreement',
      () => {
        start('hull', 0);
        input('b', 0, 0);
        const at = { ...output(1, 0, 0), position: position(1, 0) };
        oracle.deliver(w.a, at);
        oracle.deliver(w.b, { ...at, value: bytes(-0, 0) });
      },
    ],
    [
      'an output outside the hull',
      'validity',
      () => {
        input('a', 2, 2);
        oracle.deliver(w.a, output(1, 0.5, 1.5));
      },
    ],
    [
      'an output outside the box',
      'validity',
      () => {
        start('box');
        input('b', 0, 0);
        input('a', 2, 2);
        oracle.deliver(w.a, output(1, 0.5, 1.97));
        oracle.deliver(w.b, output(1, 0.5, 2.01));
      },
    ],
    ['an output that is not a number', 'validity', () => oracle.deliver(w.a, output(1, Number.NaN, 0))],
    ['an output of another dimension', 'validity', () => oracle.deliver(w.a, output(1, 0, 0, 0))],
    [
      'a second output of one node in one agreement',
      'agreement',
      () => {
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.crashed(w.a);
        input('a', 1, 1);
        oracle.deliver(w.a, output(1, 0.01, 0.01));
      },
    ],
    [
      'an agreement delivered twice',
      'order',
      () => {
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.deliver(w.a, output(1, 0, 0));
      },
    ],
    [
      'an earlier agreement after a crash',
      'order',
      () => {
        oracle.deliver(w.a, output(2, 0, 0));
        oracle.crashed(w.a);
        oracle.deliver(w.a, output(1, 0, 0));
      },
    ],
    ['agreement number zero', 'contract', () => oracle.deliver(w.a, output(0, 0, 0))],
    [
      'a larger tolerance than configured',
      'contract',
      () => oracle.deliver(w.a, { ...output(1, 0, 0), position: position(1, 5) }),
    ],
    ['an installed state', 'contract', () => oracle.install(w.a)],
    ['an acknowledgement without output', 'ticket', () => oracle.committed(input('a', 1, 1), w.a, position(1))],
    [
      'an acknowledgement in an agreement that had already ended',
      'ticket',
      () => {
        oracle.deliver(w.a, output(1, 0, 0));
        w.tick();
        oracle.committed(input('a', 1, 1), w.a, position(1));
      },
    ],
    [
      'two readings in one agreement',
      'ticket',
      () => {
        const [one, two] = [input('a', 1, 1), input('a', 1, 1)];
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.committed(one, w.a, position(1));
        oracle.committed(two, w.a, position(1));
      },
    ],
    [
      'a reading that should have been refused',
      'validity',
      () => {
        const one = input('a', Number.NaN, 1);
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.committed(one, w.a, position(1));
      },
    ],
    [
      'a rejected reading that was used',
      'ticket',
      () => {
        const one = input('a', 1, 1);
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.committed(one, w.a, position(1));
        one.failed = true;
        oracle.finish();
      },
    ],
    [
      'a read that does not return the last output',
      'order',
      () => {
        oracle.deliver(w.a, output(1, 0, 0));
        oracle.values(w.newOperation(oracle, { kind: 'read' }), w.a, position(1), [bytes(0, 1)]);
      },
    ],
  ])('detects %s', (_what, kind, run) => {
    input('b', 0, 0);
    broken(kind, run);
  });

  it('cannot be created without a space', () => {
    const descriptor = { guarantee: 'approximate' } as Parameters<typeof oracleFor<G>>[0];
    expect(() => oracleFor<G>(descriptor, makeWorld<G>().world)).toThrow(/space/);
  });
});

describe('a space of vectors', () => {
  it('generates mostly valid readings, and Byzantine readings that pass validation', () => {
    const space = vectorSpace({ ...PLANE, validity: 'box' });
    const random = new Prng(3);
    const drawn = Array.from({ length: 500 }, () => space.accepts(space.draw(random)));
    expect(drawn.filter((accepted) => !accepted).length).toBeGreaterThan(5);
    expect(drawn.filter((accepted) => accepted).length).toBeGreaterThan(450);
    expect(space.accepts(space.hostile(random))).toBe(true);
  });
});

describe('hullDistance', () => {
  it('computes distances to triangles', () => {
    const triangle = [
      [0, 0],
      [4, 0],
      [0, 3],
    ];
    expect(hullDistance(triangle, [1, 1])).toBeCloseTo(0, 9);
    expect(hullDistance(triangle, [4, 3])).toBeCloseTo(12 / 5, 9);
    expect(hullDistance(triangle, [-1, -1])).toBeCloseTo(Math.SQRT2, 9);
    expect(hullDistance([[5, 5]], [5, 8])).toBe(3);
  });

  it('places convex combinations inside the hull, and points beyond a supporting plane outside', async () => {
    const vectors = (d: number) =>
      fc.array(fc.array(fc.integer({ min: -50, max: 50 }), { minLength: d, maxLength: d }), {
        minLength: 1,
        maxLength: 12,
      });
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5 }).chain(vectors), fc.nat(), (points, seed) => {
        const random = new Prng(seed);
        const weights = points.map(() => random.nextInt(100) + 1);
        const total = weights.reduce((a, b) => a + b, 0);
        const inside = points[0]!.map((_, i) => points.reduce((sum, p, k) => sum + p[i]! * weights[k]!, 0) / total);
        expect(hullDistance(points, inside)).toBeLessThan(1e-5);
        const direction = points[0]!.map(() => random.nextInt(7) - 3);
        const length = Math.hypot(...direction);
        if (length === 0) return;
        const along = (p: readonly number[]) => p.reduce((sum, value, i) => sum + value * direction[i]!, 0) / length;
        const far = Math.max(...points.map(along));
        const top = points.find((point) => along(point) === far)!;
        const outside = top.map((value, i) => value + (2 * direction[i]!) / length);
        expect(hullDistance(points, outside)).toBeCloseTo(2, 5);
      }),
      { numRuns: 300 },
    );
  });
});
