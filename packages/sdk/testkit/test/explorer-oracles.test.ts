import { describe, expect, it } from 'vitest';
import {
  noEffects,
  type Decision,
  type Effects,
  type Guarantee,
  type Outcome,
  type Position,
  type VersionVector,
} from '@hypersync/interface';
import { vectorSpace } from '../src/consensus.ts';
import { ApproximatePathOracle } from '../src/explorer/oracles/approximate.ts';
import { CausalPathOracle } from '../src/explorer/oracles/causal.ts';
import { ConvergentPathOracle, convergentOp } from '../src/explorer/oracles/convergent.ts';

function delivering<G extends Guarantee>(position: Position<G>, value: Uint8Array, sequence = 1): Effects<G> {
  const certificate = new Uint8Array(0);
  const decision: Decision<G> = { position, proposer: 'n1', session: 1, sequence, key: '', value, certificate };
  return { ...noEffects<G>(), deliver: [decision] };
}

function answering<G extends Guarantee>(ticket: number, outcome: Outcome<G>): Effects<G> {
  return { ...noEffects<G>(), resolve: [{ ticket, outcome }] };
}

describe('causal', () => {
  const event = (node: string, counter: number, context: VersionVector, ticket: number) =>
    delivering<'causal'>({ class: 'causal', epoch: 1, dot: { node, counter }, context }, Uint8Array.of(ticket));
  const begun = (): CausalPathOracle => {
    const oracle = new CausalPathOracle();
    oracle.propose(0);
    oracle.propose(1);
    oracle.check('n1', 0, event('n1', 1, {}, 1));
    return oracle;
  };

  it('rejects an event before its causes, delivered twice, or with a reused dot', () => {
    const oracle = begun();
    expect(() => oracle.check('n2', 0, event('n2', 1, { n1: 1 }, 2))).toThrow('before n1:1');
    expect(() => oracle.check('n1', 0, event('n1', 1, {}, 1))).toThrow('twice');
    expect(() => oracle.check('n2', 0, event('n1', 1, {}, 2))).toThrow('elsewhere');
    oracle.crashed('n1');
    expect(oracle.check('n1', 0, event('n1', 1, {}, 1))).toBe(0);
  });

  it('requires reads to return exactly the values that are not overwritten', () => {
    const oracle = begun();
    oracle.check('n1', 0, event('n2', 1, { n1: 1 }, 2));
    const read = (...tickets: number[]) => {
      const position = { class: 'causal', epoch: 1, dot: { node: 'n2', counter: 1 }, context: { n1: 1 } } as const;
      const input = oracle.read(0) as { readonly ticket: number };
      const values = tickets.map((ticket) => Uint8Array.of(ticket));
      return () => oracle.check('n1', 0, answering<'causal'>(input.ticket, { kind: 'values', position, values }));
    };
    expect(read(2)).not.toThrow();
    expect(read(1, 2)).toThrow('a write that replaced it');
    expect(read()).toThrow('without proposal 2');
  });
});

describe('convergent', () => {
  const position = (root: string, counter: number): Position<'convergent'> => {
    return { class: 'convergent', epoch: 1, root, frontier: { n1: counter } };
  };
  const fresh = () => new ConvergentPathOracle((n) => convergentOp(['publish'], n));

  it('requires equal roots for equal frontiers', () => {
    const compare = (one: Position<'convergent'>, other: Position<'convergent'>) => () =>
      fresh().compare(new Map(Object.entries({ n1: one, n2: other })));
    expect(compare(position('a', 1), position('b', 2))).not.toThrow();
    expect(compare(position('a', 1), position('b', 1))).toThrow('hold the same updates n1:1');
  });

  it('requires equal reads for equal states, and no duplicate delivery', () => {
    const oracle = fresh();
    const read = (value: number) => {
      const { ticket } = oracle.read() as { readonly ticket: number };
      const values = [Uint8Array.of(value)];
      return oracle.check('n1', 0, answering(ticket, { kind: 'values', position: position('a', 1), values }));
    };
    read(1);
    expect(() => read(2)).toThrow('returned [01]');
    oracle.propose(0);
    oracle.check('n1', 0, delivering(position('a', 1), Uint8Array.of(1)));
    expect(() => oracle.check('n1', 0, delivering(position('a', 1), Uint8Array.of(1)))).toThrow('twice');
  });
});

describe('approximate', () => {
  const sizes = { dimension: 1, epsilon: 1, low: 4, high: 12, extreme: 30, tolerance: 0 };
  const space = vectorSpace({ ...sizes, validity: 'box' });
  const output = (round: number, value: number): Effects<'approximate'> => {
    const bytes = new Uint8Array(8);
    new DataView(bytes.buffer).setFloat64(0, value);
    return delivering<'approximate'>({ class: 'approximate', epoch: 1, round, epsilon: 1 }, bytes);
  };

  it('requires outputs that are close, within the range of the readings and in agreement order', () => {
    const readings = [0, 9];
    const oracle = new ApproximatePathOracle({ ...space, draw: () => [readings.pop()!] }, 2);
    oracle.propose(0);
    oracle.propose(1);
    oracle.check('n1', 0, output(1, 0));
    oracle.check('n2', 0, output(1, 1));
    oracle.check('n2', 0, output(2, 3));
    expect(() => oracle.check('n1', 0, output(2, 1))).toThrow('2 apart');
    expect(() => oracle.check('n1', 0, output(3, 20))).toThrow('outside the box');
    expect(() => oracle.check('n2', 0, output(1, 1))).toThrow('after 2');
    const position = { class: 'approximate', epoch: 1, round: 4, epsilon: 1 } as const;
    expect(() => oracle.check('n1', 0, answering(1, { kind: 'committed', position }))).toThrow('had not delivered');
  });
});
