// @module-tag slow
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { COMPILE_CACHE } from '../../../../test/runner/compile-cache.ts';
import { resolveContainment } from '../../src/command-guard/index.ts';
import { sendSignal } from '../../src/command-guard/process-table.ts';
import { findSupervisors, isRunning, procFile } from './processes.ts';

const HOLDER = fileURLToPath(new URL('holder.ts', import.meta.url));
const hasNamespaces = (await resolveContainment('strongest')).kind === 'pid-namespace';

/** Starts a daemon without an environment, which prints its PID. */
const DAEMON = `(env -i setsid sh -c 'echo "ready $$"; exec sleep 100' &); exec sleep 100`;

async function startHolder({ containment = 'process-tree', leaseMs = Infinity, script = DAEMON } = {}) {
  const argv = [HOLDER, containment, String(leaseMs), `env | grep ^HYPERSYNC_GUARD_; ${script}`];
  const env = { PATH: process.env['PATH'], NODE_COMPILE_CACHE: COMPILE_CACHE, NODE: process.execPath, HOLDER, DAEMON };
  const child = spawn(process.execPath, argv, { env, detached: true, stdio: ['ignore', 'pipe', 'ignore'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await expect.poll(() => output).toMatch(/ready \d+\n/);
  const marker = /GUARD_(\d+)/.exec(output)![1]!;
  const pids = {
    // The holder's whole process group.
    holder: [-child.pid!],
    watchdog: findSupervisors(marker, 'hypersync-watchdog'),
    sentinels: findSupervisors(marker, 'guard-sentinel'),
  };
  expect(Object.values(pids)).not.toContainEqual([]);
  const signal = (names: readonly (keyof typeof pids)[], name: NodeJS.Signals): void => {
    for (const pid of names.flatMap((one) => pids[one])) sendSignal(pid, name);
  };
  return { child, pids, signal, marker, worker: Number(/ready (\d+)/.exec(output)![1]), output: () => output };
}

describe('the supervisors of a command', { tags: ['slow'] }, () => {
  it.each([
    { killed: ['holder'], paused: [] },
    { killed: ['holder', 'watchdog'], paused: [] },
    { killed: ['holder', 'sentinels'], paused: [] },
    { killed: ['watchdog', 'sentinels'], paused: [] },
    { killed: ['watchdog'], paused: ['holder'] },
    { killed: ['holder'], paused: ['watchdog'] },
    { killed: ['sentinels'], paused: ['holder'] },
  ] as const)('stop it without a deadline if $killed are killed and $paused paused', async ({ killed, paused }) => {
    const { signal, worker, child, marker } = await startHolder();
    // Pausing them first makes the deaths simultaneous.
    signal([...paused, ...killed], 'SIGSTOP');
    expect(isRunning(worker)).toBe(true);
    signal(killed, 'SIGKILL');
    await expect.poll(() => isRunning(worker)).toBe(false);
    child.kill('SIGCONT');
    await expect.poll(() => child.stdout.closed).toBe(true);
    await expect.poll(() => findSupervisors(marker, 'guard-sentinel')).toEqual([]);
  });

  it.each(['watchdog', 'sentinels'] as const)(
    'stop it at the deadline with the holder and the %s paused',
    async (other) => {
      const { signal, worker, output, pids } = await startHolder({ leaseMs: 2500 });
      signal(['holder', other], 'SIGSTOP');
      await expect.poll(() => isRunning(worker)).toBe(false);
      for (const pid of [...pids.holder, ...pids[other].filter(isRunning)]) sendSignal(pid, 'SIGCONT');
      await expect.poll(output).toContain('"reason":"deadline"');
    },
  );

  it('ignore the SIGTERM of a service manager, and continue a paused watchdog', async () => {
    const { signal, worker, output, pids } = await startHolder({ script: 'echo "ready $$"; exec sleep 100' });
    signal(['watchdog', 'sentinels'], 'SIGTERM');
    signal(['watchdog'], 'SIGSTOP');
    expect(procFile(worker, 'status')).toContain(`PPid:\t${pids.watchdog.join()}\n`);
    sendSignal(worker, 'SIGUSR2');
    await expect.poll(output).toContain('"signal":"SIGUSR2"');
  });

  it('stop the descendants of a nested guard', async () => {
    const { signal, worker } = await startHolder({ script: '"$NODE" "$HOLDER" process-tree Infinity "$DAEMON"' });
    signal(['holder'], 'SIGKILL');
    await expect.poll(() => isRunning(worker)).toBe(false);
  });

  it.for([
    { what: 'its first process', containment: 'process-tree', script: 'echo "ready $$"; exec sleep 100' },
    { what: 'all its processes', containment: 'pid-namespace', script: DAEMON },
  ])('leave it to the kernel to stop $what under $containment if all are killed', async (options, { skip }) => {
    skip(options.containment === 'pid-namespace' && !hasNamespaces, 'This host permits no PID namespace.');
    const { signal, child } = await startHolder(options);
    signal(['holder', 'watchdog', 'sentinels'], 'SIGSTOP');
    signal(['sentinels', 'holder', 'watchdog'], 'SIGKILL');
    // Every process of the command holds the pipe open.
    await expect.poll(() => child.stdout.closed).toBe(true);
  });
});
