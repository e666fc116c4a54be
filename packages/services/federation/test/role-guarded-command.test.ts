// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LIMITS } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import { NotLeaderError } from '../src/role/not-leader-error.ts';
import { Role } from '../src/role/role.ts';

function leader(remainingMs?: () => number): Role {
  const role = new Role({ nodeId: 'a' });
  role.setLeader('a', { remainingMs });
  onTestFinished(() => role.setLeader(null));
  return role;
}

function scratchFile(): string {
  const folder = mkdtempSync(join(tmpdir(), 'guarded-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'file');
}

/** A command that ignores SIGTERM and has a child. `pids` resolves to its watchdog, itself and that child. */
function stubbornCommand() {
  const file = scratchFile();
  const argv = ['sh', '-c', 'trap "" TERM; setsid sleep 100 & echo $PPID $$ $! > "$0"; wait', file];
  const pids = async (): Promise<number[]> => {
    await expect.poll(() => existsSync(file) && readFileSync(file, 'utf8').endsWith('\n')).toBe(true);
    return readFileSync(file, 'utf8').split(' ').map(Number);
  };
  return { argv, pids };
}

/** A zombie does not count, because an orphan may never be reaped in a container. */
function isRunning(pid: number): boolean {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

it('passes arguments as they are, and returns the output and the exit code', async () => {
  const text = '$(echo no); * "quoted" | `x`';
  expect(await leader().shGuarded(['printf', '%s', text])).toMatchObject({ exitCode: 0, stdout: text });
  const options = { cwd: '/', env: { PATH: process.env['PATH'], WORD: 'set' } };
  const failed = await leader().shGuarded(['sh', '-c', 'echo $WORD $PWD >&2; exit 3'], options);
  expect(failed).toEqual({ exitCode: 3, signal: null, stdout: '', stderr: 'set /\n', truncated: false });
});

it('discards output beyond the limit', async () => {
  const { stdout, truncated } = await leader().shGuarded(['head', '-c', '3000000', '/dev/zero']);
  expect([stdout.length, truncated]).toEqual([LIMITS.guardedOutputBytes, true]);
});

it('starts nothing on a witness', async () => {
  const file = scratchFile();
  await expect(new Role({ nodeId: 'a' }).shGuarded(['touch', file])).rejects.toThrow(NotLeaderError);
  expect(existsSync(file)).toBe(false);
});

it.each([[[]], [['']], ['echo hello'], [['echo', 1]], [['echo', 'a\0b']], [['echo hello']]])(
  'refuses the command %j',
  async (argv) => {
    await expect(leader().shGuarded(argv as string[])).rejects.toMatchObject({ code: 'HS-2522' });
  },
);

it('keeps a command running beyond the first deadline while the lease is renewed', async () => {
  expect(await leader(() => 2000).shGuarded(['sleep', '2.3'])).toMatchObject({ exitCode: 0 });
});

it('stops the command and its descendants on demotion, before the role has settled', async () => {
  const [role, command] = [leader(), stubbornCommand()];
  const outcome = role
    .shGuarded(command.argv, { graceMs: 600_000, replacedGraceMs: 100 })
    .catch((error: unknown) => error);
  const pids = await command.pids();
  role.setLeader('b');
  await role.settled();
  expect(pids.filter(isRunning)).toEqual([]);
  expect(await outcome).toMatchObject({ code: 'HS-2520', leaderId: 'b' });
});

it.each([
  ['its watchdog is killed', 'HS-2522', 'supervisor-died'],
  ['the clock steps past its deadline', 'HS-2520', 'deadline'],
])('resigns and logs it when a command is stopped because %s', async (_, code, reason) => {
  const log = vi.fn();
  const onDemote = vi.fn();
  const role = new Role({ nodeId: 'a', log });
  role.onDemote(onDemote);
  role.setLeader('a', { remainingMs: () => 60_000 });
  const command = stubbornCommand();
  const outcome = role.shGuarded(command.argv).catch((error: unknown) => error);
  const pids = await command.pids();
  onTestFinished(() => void vi.restoreAllMocks());
  if (reason === 'deadline') vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  else process.kill(pids[0]!, 'SIGKILL');
  expect(await outcome).toMatchObject({ code });
  expect(pids.filter(isRunning)).toEqual([]);
  await role.settled();
  expect(onDemote.mock.calls).toMatchObject([[{ reason: 'resigned' }]]);
  expect(log).toHaveBeenCalledWith('warn', expect.stringContaining('resigns'), { program: 'sh', reason });
});

it.each([
  { reason: 'resigned', renewsUntilSettled: true, isExtended: true },
  { reason: 'resigned', renewsUntilSettled: false, isExtended: false },
  { reason: 'expired', renewsUntilSettled: true, isExtended: false },
] as const)('extends the deadline during the grace period only under a renewed lease: %j', async (example) => {
  const role = new Role({ nodeId: 'a' });
  const remainingMs = vi.fn(() => 60_000);
  role.setLeader('a', { remainingMs, renewsUntilSettled: example.renewsUntilSettled });
  const command = stubbornCommand();
  const graceMs = example.isExtended ? 60_000 : 250;
  const outcome = role.shGuarded(command.argv, { graceMs }).catch((error: unknown) => error);
  await command.pids();
  role.setLeader(null, { reason: example.reason });
  remainingMs.mockClear().mockReturnValue(1);
  expect(await outcome).toBeInstanceOf(NotLeaderError);
  expect(remainingMs.mock.calls.length > 0).toBe(example.isExtended);
});
