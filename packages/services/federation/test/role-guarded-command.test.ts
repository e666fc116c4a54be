import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LIMITS } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { NotLeaderError } from '../src/role/not-leader-error.ts';
import { Role } from '../src/role/role.ts';

function leader(remainingMs?: () => number): Role {
  const role = new Role({ nodeId: 'a' });
  role.setLeader('a', { remainingMs });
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
  const argv = ['sh', '-c', 'trap "" TERM; sleep 100 & echo $PPID $$ $! > "$0"; wait', file];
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

const allEnd = (pids: readonly number[]) => expect.poll(() => pids.filter(isRunning)).toEqual([]);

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

it('stops the process group on demotion, before the role has settled', async () => {
  const [role, command] = [leader(), stubbornCommand()];
  const outcome = role.shGuarded(command.argv, { graceMs: 100 }).catch((error: unknown) => error);
  const pids = await command.pids();
  role.setLeader('b');
  await role.settled();
  expect(isRunning(pids[1]!)).toBe(false);
  expect(await outcome).toMatchObject({ code: 'HS-2520', leaderId: 'b' });
  await allEnd(pids);
});

it('stops the process group if the watchdog is killed', async () => {
  const command = stubbornCommand();
  const outcome = leader()
    .shGuarded(command.argv)
    .catch((error: unknown) => error);
  const pids = await command.pids();
  // The watchdog reports the group just after it has started the command.
  await sleep(300);
  process.kill(pids[0]!, 'SIGKILL');
  expect(await outcome).toMatchObject({ code: 'HS-2522' });
  await allEnd(pids);
});

it.each([
  ['SIGKILL', Infinity],
  ['SIGSTOP', 2000],
] as const)('stops the process group when the agent gets %s', async (signal, remainingMs) => {
  const command = stubbornCommand();
  const program = `
    const { Role } = await import(${JSON.stringify(new URL('../src/role/role.ts', import.meta.url))});
    const role = new Role({ nodeId: 'a' });
    role.setLeader('a', { remainingMs: () => ${remainingMs} });
    await role.shGuarded(${JSON.stringify(command.argv)});`;
  const agent = spawn(process.execPath, ['--input-type=module', '-e', program], { stdio: 'ignore' });
  onTestFinished(() => void agent.kill('SIGKILL'));
  const pids = await command.pids();
  expect(pids.every(isRunning)).toBe(true);
  agent.kill(signal);
  await allEnd(pids);
});
