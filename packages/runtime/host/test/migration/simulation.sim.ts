import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { withDeadline } from '@hypersync/network';
import { expect, it } from 'vitest';
import { SEED } from '../../../../../test/seed.ts';
import { runRounds } from './rounds.ts';
import { Simulation } from '../../../../../test/world/simulation.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const never = new Promise<never>(() => {});

it('the same seed gives the same trace, also concurrently and in another process; another seed does not', async () => {
  const traceOf = async (seed: number) => (await runRounds(['raft', 'pbft'], 2, { seed })).trace;
  const elsewhere = promisify(execFile)(process.execPath, [
    MAIN,
    '--rounds=2',
    '--between=raft,pbft',
    `--seed=${SEED}`,
  ]);
  const [first, other, second] = await Promise.all([SEED, SEED + 1, SEED].map(traceOf));
  expect(second).toBe(first);
  expect(other).not.toBe(first);
  expect((await elsewhere).stdout).toContain(`${first!.slice(0, 16)} trace`);
});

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
  await expect(Simulation.run({ seed: 1 }, () => readFile(MAIN))).rejects.toThrow('something that is not simulated');
});

it('a violation inside a node fails the run, even if the node would catch the error', async () => {
  const run = inWorld({ mechanisms: ['raft'], nodes: ['a', 'b', 'c'] }, async (world) => {
    world.oracle.saw({ type: 'epoch', node: 'x', epoch: 2, mechanism: 'paxos' });
    await world.migrate({ mechanism: 'raft' }, {}).catch(() => {});
  });
  await expect(run).rejects.toThrow(/simulated ms: epoch 2 is of two mechanisms$/);
});
