import { expect, it } from 'vitest';
import type { Position } from '@hypersync/interface';
import { StableOutput, StateWriter } from '../src/index.ts';

const at = (counter: number): Position<'convergent'> => {
  return { class: 'convergent', epoch: 1, root: '', frontier: { n1: counter } };
};

it('steps without output use no memory while the disk is slow', () => {
  const output = new StableOutput<'convergent'>(at(0));
  output.open(1);
  output.put('a', new Uint8Array(1));
  output.resolve(1, { kind: 'committed', position: at(1) });
  const { persist } = output.take(at(1));
  const size = (): number => {
    const state = new StateWriter();
    output.writeTo(state);
    return state.length;
  };
  const before = size();
  for (let step = 0; step < 1000; step++) expect(output.take(at(2)).resolve).toEqual([]);
  expect(size()).toBe(before);
  expect(output.position).toEqual(at(0));
  output.durable(persist[0]!.token);
  expect(output.take(at(2)).resolve).toHaveLength(1);
  expect(output.position).toEqual(at(2));
});
