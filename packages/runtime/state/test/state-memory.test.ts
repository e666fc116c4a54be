// @module-tag slow
import { encodeWrite } from '@hypersync/kv-model';
import { collectGarbage } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { KeyValue } from '../src/machine/key-value.ts';
import { Application } from '../src/machine/application.ts';
import { ReplicatedState } from '../src/machine/replicated-state.ts';

function held(): number {
  // Collect twice, because buffers are freed in the background after a collection.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

it('a long-lived key retains only its own bytes', () => {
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

it('each command passed to a custom state machine has its own buffer', () => {
  const kept: Uint8Array[] = [];
  const apply = (command: Uint8Array): null => (kept.push(command), null);
  const state = new ReplicatedState(
    new Application({ apply, read: () => [], snapshot: () => new Uint8Array(), restore: () => {} }),
  );
  state.apply(1, { session: 0, sequence: 0, value: new Uint8Array(1000).subarray(10, 110) });
  expect(kept.map(({ buffer }) => buffer.byteLength)).toEqual([100]);
});
