import { encodeWrite } from '@hypersync/network';
import { collectGarbage } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { KeyValue } from '../src/state/key-value.ts';
import { ReplicatedState } from '../src/state/replicated-state.ts';

function held(): number {
  // Twice: buffers are given back behind a collection, and before the next.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

it('a key that stays holds its own bytes, and not those of the writes around it', () => {
  const state = new ReplicatedState(new KeyValue());
  const write = (key: string, bytes: number): boolean =>
    state.apply(state.applied + 1, {
      session: 0,
      sequence: 0,
      value: encodeWrite({ key, value: new Uint8Array(bytes) }),
    });
  const before = held();
  for (let key = 0; key < 1000; key++) {
    write(`stays-${key}`, 100);
    for (let i = 0; i < 20; i++) write('changes', 3000);
  }
  expect(held() - before).toBeLessThan(20e6);
  expect(state.machine.read('stays-0')).toEqual([new Uint8Array(100)]);
  expect(state.machine.read('stays-0')[0]?.buffer.byteLength).toBe(100);
});

it('an application may keep its commands: each has memory of its own', () => {
  const kept: Uint8Array[] = [];
  const apply = (command: Uint8Array): null => (kept.push(command), null);
  const state = new ReplicatedState({ apply, read: () => [], snapshot: () => new Uint8Array(), restore: () => {} });
  state.apply(1, { session: 0, sequence: 0, value: new Uint8Array(1000).subarray(10, 110) });
  expect(kept.map(({ buffer }) => buffer.byteLength)).toEqual([100]);
});
