import { readFile } from 'node:fs/promises';
import { withDeadline } from '@hypersync/network';
import { expect, it } from 'vitest';
import { Simulation } from './simulation.ts';
import { inWorld } from './world.ts';

const never = new Promise<never>(() => {});

it('a failure names its seed and time, and the real clocks are restored', async () => {
  const clocks = () => [
    setTimeout,
    clearTimeout,
    setImmediate,
    clearImmediate,
    ...[performance, Date].map((one) => Reflect.get(one, 'now')),
  ];
  const before = clocks();
  const run = Simulation.run({ seed: 7 }, async () => {
    await new Promise((resolve) => setTimeout(resolve, 600_000));
    throw new Error(`it is ${performance.now()}`);
  });
  await expect(run).rejects.toThrow('seed 7, after 600000 simulated ms: it is 600000');
  expect(clocks()).toEqual(before);
});

it('a timeout left pending by one run does not affect the next', async () => {
  await Simulation.run({ seed: 1 }, async () => void withDeadline(never, 1000, () => 'late'));
  expect((await Simulation.run({ seed: 1 }, () => withDeadline(never, 1000, () => 'late'))).value).toBe('late');
});

it('a run that waits for real I/O fails', async () => {
  await expect(Simulation.run({ seed: 1 }, () => readFile(import.meta.filename))).rejects.toThrow(
    'something that is not simulated',
  );
});

it('a violation inside a node fails the run, even if the node would catch the error', async () => {
  const run = inWorld({ mechanisms: ['raft'], nodes: ['a', 'b', 'c'] }, async (world) => {
    world.oracle.saw({ type: 'epoch', node: 'x', epoch: 2, mechanism: 'paxos' });
    await world.migrate({ mechanism: 'raft' }, {}).catch(() => {});
  });
  await expect(run).rejects.toThrow(/simulated ms: epoch 2 is of two mechanisms$/);
});
