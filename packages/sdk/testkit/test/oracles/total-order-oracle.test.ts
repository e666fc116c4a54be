import { beforeEach, describe, expect, it } from 'vitest';
import type { Decision, Position } from '@hypersync/interface';
import { TotalOrderOracle } from '../../src/oracles/total-order.ts';
import type { SimNode } from '../../src/simulator/node.ts';
import type { Operation } from '../../src/simulator/operations.ts';
import type { ViolationKind } from '../../src/simulator/failures/violation.ts';
import { broken, decision, makeWorld } from '../fixtures/observed-world.ts';

type G = 'total-order';

let w: ReturnType<typeof makeWorld<G>>;
let oracle: TotalOrderOracle;
let compacted: { node: SimNode<G>; index: number; state: Uint8Array }[];

const at = (index: number): Position<G> => ({ class: 'total-order', epoch: 1, index });
const write = (fields: Partial<Operation<G>> = {}) => w.newOperation(oracle, fields);
const decide = (node: SimNode<G>, operation: Operation<G> | null, index: number, more: Partial<Decision<G>> = {}) =>
  oracle.deliver(node, decision(operation, at(index), more));
const acknowledge = (operation: Operation<G>, index: number) => {
  oracle.committed(operation, w.a, at(index));
  Object.assign(operation, { return: w.tick(), position: at(index) });
};
const read = (node: SimNode<G>, index: number): Operation<G> => {
  const operation = w.newOperation(oracle, { kind: 'read', level: 'linearizable' });
  oracle.values(operation, node, at(index));
  return operation;
};

beforeEach(() => {
  w = makeWorld<G>();
  compacted = [];
  Object.assign(w.world, {
    compact: (node: SimNode<G>, index: number, state: Uint8Array) => compacted.push({ node, index, state }),
  });
  oracle = new TotalOrderOracle(w.world, true);
});

it('accepts one log, consistent reads, and a retried operation that was decided twice', () => {
  const [one, two] = [write(), write({ attempts: 2 })];
  for (const node of [w.a, w.b]) {
    decide(node, one, 1);
    decide(node, two, 2);
    decide(node, two, 3);
  }
  acknowledge(one, 1);
  acknowledge(two, 3);
  expect(read(w.b, 3).values).toEqual([String(two.id)]);
  expect(oracle.unsettled()).toBeNull();
  oracle.finish();
  expect(oracle.decisions).toBe(3);
});

it('a read waits for its position and sees the state at that position', () => {
  const [one, two] = [write(), write()];
  const early = read(w.a, 2);
  decide(w.a, one, 1);
  expect(early.return).toBeNull();
  decide(w.a, two, 2);
  expect(early.values).toEqual([String(two.id)]);
});

it('a read ordered in the log sees all earlier entries', () => {
  const [one, through] = [write(), w.newOperation(oracle, { kind: 'read', level: null })];
  expect(through.op).toMatchObject({ kind: 'append' });
  decide(w.a, one, 1);
  decide(w.a, through, 2);
  acknowledge(through, 2);
  oracle.finish();
  expect(through.values).toEqual([String(one.id)]);
});

describe('the total-order oracle rejects', () => {
  it.each<[string, ViolationKind, () => void]>([
    ['a gap', 'order', () => decide(w.a, write(), 2)],
    [
      'a duplicate delivery',
      'order',
      () => {
        const one = write();
        decide(w.a, one, 1);
        decide(w.a, one, 1);
      },
    ],
    [
      'diverging logs',
      'agreement',
      () => {
        decide(w.a, write(), 1);
        decide(w.b, write(), 1);
      },
    ],
    ['a value that nobody proposed', 'validity', () => decide(w.a, null, 1)],
    ['a value attributed to the wrong proposer', 'validity', () => decide(w.a, write(), 1, { sequence: 77 })],
    [
      'an operation tried once and decided twice',
      'order',
      () => {
        const one = write();
        decide(w.a, one, 1);
        decide(w.a, one, 2);
      },
    ],
    ['a rejected operation that is decided', 'ticket', () => decide(w.a, write({ failed: true }), 1)],
    [
      'an operation rejected after it was decided',
      'ticket',
      () => {
        const one = write();
        decide(w.a, one, 1);
        one.failed = true;
        oracle.finish();
      },
    ],
    [
      'an acknowledgement with the index of another operation',
      'durability',
      () => {
        decide(w.a, write(), 1);
        oracle.committed(write(), w.a, at(1));
      },
    ],
    [
      'an acknowledged index that is later decided for another operation',
      'durability',
      () => {
        oracle.committed(write(), w.a, at(1));
        decide(w.a, write(), 1);
      },
    ],
    [
      'one index acknowledged for two operations',
      'agreement',
      () => {
        oracle.committed(write(), w.a, at(1));
        oracle.committed(write(), w.b, at(1));
      },
    ],
    [
      'an acknowledged operation that never appears',
      'durability',
      () => {
        oracle.committed(write(), w.a, at(1));
        oracle.finish();
      },
    ],
    ['an invalid index', 'contract', () => oracle.committed(write(), w.a, at(0))],
    ['a read at a wrong position', 'contract', () => oracle.values(write(), w.a, { class: 'register' } as never)],
    [
      'a read that misses an earlier acknowledged write',
      'linearizability',
      () => {
        const one = write();
        decide(w.a, one, 1);
        acknowledge(one, 1);
        read(w.b, 0);
        oracle.finish();
      },
    ],
    [
      'an operation ordered before one that was acknowledged earlier',
      'linearizability',
      () => {
        const one = write();
        oracle.committed(one, w.a, at(2));
        Object.assign(one, { return: w.tick(), position: at(2) });
        const two = write();
        decide(w.a, two, 1);
        decide(w.a, one, 2);
        acknowledge(two, 1);
        oracle.finish();
      },
    ],
  ])('%s', (_, kind, run) => broken(kind, run));

  it('does not report values proposed in the name of an attacker', () => {
    decide(w.a, null, 1, { proposer: 'x' });
    decide(w.a, write(), 2, { proposer: 'x', sequence: 5 });
  });
});

describe('snapshots', () => {
  const fill = (node: SimNode<G>, operations: readonly Operation<G>[]) =>
    operations.forEach((one, i) => decide(node, one, i + 1));

  it('are taken at the same indexes everywhere and can be installed', () => {
    const operations = Array.from({ length: 20 }, () => write());
    fill(w.a, operations);
    expect(compacted.map(({ index }) => index)).toEqual([8, 17]);
    expect(oracle.unsettled()).toMatch(/Of 20 decisions, node "b" applied 0/);
    oracle.install(w.b, { index: 17, state: compacted[1]!.state });
    expect(w.b.applied).toBe(17);
  });

  it.each<[string, ViolationKind, () => void]>([
    ['of the past', 'order', () => oracle.install(w.a, { index: 8, state: compacted[0]!.state })],
    ['of the future', 'agreement', () => oracle.install(w.b, { index: 21, state: compacted[0]!.state })],
    ['with another state', 'agreement', () => oracle.install(w.b, { index: 8, state: compacted[1]!.state })],
  ])('are refused %s', (_, kind, run) => {
    fill(
      w.a,
      Array.from({ length: 20 }, () => write()),
    );
    broken(kind, run);
  });

  it('a crash preserves at least the state of a durable snapshot', () => {
    fill(
      w.a,
      Array.from({ length: 12 }, () => write()),
    );
    oracle.crashed(w.a);
    expect(w.a.applied).toBeGreaterThanOrEqual(8);
    expect(w.a.applied).toBeLessThanOrEqual(12);
  });
});
