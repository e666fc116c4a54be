// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { GuardedCommand, resolveContainment, type GuardOptions } from '../../src/command-guard/index.ts';

const containment = await resolveContainment();
const strongest = await resolveContainment('strongest');
const withoutTools = {
  ...containment,
  tools: { sh: undefined, prlimit: undefined, setpriv: undefined, timeout: undefined },
};

const DEFAULTS = { containment, env: process.env, graceMs: 0, remainingMs: () => Infinity };
const STEP = `sh -c 'trap "" TERM; echo ready; exec sleep 100'`;

function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'guard-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Runs a script whose processes all inherit a file lock, which is therefore free only when the last one is gone. */
function start(script: string, options: Partial<GuardOptions> = {}) {
  const cwd = scratchFolder();
  let output = '';
  const onOutput = (_: string, chunk: Buffer): void => void (output += chunk.toString());
  const argv = ['sh', '-c', `exec 9> lock; flock 9; ${script}`];
  const command = new GuardedCommand(argv, { ...DEFAULTS, cwd, onOutput, ...options });
  onTestFinished(() => command.stop(0));
  return {
    command,
    output: () => output,
    ready: () => expect.poll(() => output).toContain('ready'),
    isGone: () => spawnSync('flock', ['--nonblock', 'lock', 'true'], { cwd }).status === 0,
  };
}

it.each([
  ['in another process group', `timeout 100 ${STEP}`, containment],
  ['that is a daemon without an environment', `(env -i setsid ${STEP} &)`, containment],
  ['that forks rapidly', 'trap "" TERM; echo ready; for i in $(seq 300); do (setsid sleep 100 &); done', containment],
  [
    'that keeps changing its PID and session',
    `trap "" TERM; export HOP='[ -e lock ] && setsid sh -c "$HOP" &'; sh -c "$HOP"; echo ready`,
    containment,
  ],
  ['that only its environment identifies', `(setsid ${STEP} &)`, withoutTools],
  ['that only its parent identifies', `trap "" TERM; env -i setsid ${STEP}`, withoutTools],
  [
    'that only its session identifies',
    `setsid sh -c '(env -i "$@" &); trap "" TERM; sleep 100' sh ${STEP}`,
    withoutTools,
  ],
])('has killed a descendant %s when it reports the end', async (_, script, containment) => {
  const { command, ready, isGone } = start(`${script}; sleep 100`, { containment });
  await ready();
  expect(isGone()).toBe(false);
  command.stop();
  expect(await command.ended).toEqual({ type: 'stopped', reason: 'requested' });
  expect(isGone()).toBe(true);
});

it.each([containment, strongest])('gives a daemon SIGTERM and the grace period under $kind', async (containment) => {
  const daemon = `trap "sleep 0.2; echo cleaned; exit" TERM; echo ready; while :; do sleep 0.1 & wait; done`;
  const { command, ready, output } = start(`(setsid sh -c '${daemon}' &); exec sleep 100`, { containment });
  await ready();
  command.stop(600_000);
  await command.ended;
  expect(output()).toBe('ready\ncleaned\n');
});

it('kills what a command leaves behind, and nothing of another command', async () => {
  const other = start(STEP);
  await other.ready();
  const { command, isGone } = start(`env -i ${STEP} & sleep 0.05; exit 3`, { containment: withoutTools });
  expect(await command.ended).toEqual({ type: 'exited', exitCode: 3, signal: null });
  expect([isGone(), other.isGone()]).toEqual([true, false]);
});

it('starts nothing after the deadline or a stop', async () => {
  const late = start('echo started', { remainingMs: () => 0 });
  const stopped = start('echo started');
  stopped.command.stop(600_000);
  expect(await late.command.ended).toEqual({ type: 'stopped', reason: 'deadline' });
  expect(await stopped.command.ended).toEqual({ type: 'stopped', reason: 'requested' });
  expect(late.output() + stopped.output()).toBe('');
});

it('delivers a signal that arrives before the command has started', async () => {
  const { command } = start('exec sleep 100');
  command.signal('SIGUSR2');
  expect(await command.ended).toMatchObject({ signal: 'SIGUSR2' });
});

it('reports a missing interpreter as a failure to start, not as an exit status', async () => {
  const script = join(scratchFolder(), 'script');
  writeFileSync(script, '#!/no/such/interpreter\n', { mode: 0o755 });
  expect(await new GuardedCommand([script], DEFAULTS).ended).toEqual({ type: 'failed', code: 'ENOENT' });
});

it('refuses an unknown containment', async () => {
  await expect(resolveContainment('jail' as never)).rejects.toMatchObject({ code: 'HS-2563' });
});
