// @module-tag slow
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { serveCluster, type ServedCluster } from '../../../runtime/client/test/served-cluster.ts';
import { installedProgram } from '../shared-installation.ts';

const MAIN = await installedProgram();

describe('hypersync lock as a process', { tags: ['slow'] }, () => {
  let cluster: ServedCluster;
  beforeAll(async () => void (cluster = await serveCluster('raft', 1)));
  afterAll(() => cluster[Symbol.asyncDispose]());

  function start(...argv: string[]) {
    const flags = ['--clients', cluster.addresses.join()];
    const child = spawn(process.execPath, [MAIN, 'lock', ...flags, ...argv], { stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void child.kill());
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    return { child, exited: once(child, 'exit'), line: async () => String((await lines.next()).value) };
  }
  const holders = async (name: string) => (await cluster.client().kv.count({ prefix: `${name}/` })).count;

  it('keeps the lock through repeated signals until the command has ended', async () => {
    const script = `process.on('SIGINT', () => console.log('signal')); console.log('ready');
      process.stdin.on('data', () => process.exit(3));`;
    const { child, exited, line } = start('job', '--', process.execPath, '-e', script);
    expect(await line()).toBe('ready');
    for (const _ of [1, 2]) {
      child.kill('SIGINT');
      expect(await line()).toBe('signal');
    }
    expect(await holders('job')).toBe(1);
    child.stdin.write('end\n');
    expect([await exited, await holders('job')]).toEqual([[3, null], 0]);
  });

  it('stops a step in another session when it is killed', async () => {
    const { child, line } = start('killed', '--', 'sh', '-c', 'setsid sh -c "echo ready; exec sleep 300" & wait');
    expect(await line()).toBe('ready');
    child.kill('SIGKILL');
    // The step holds the pipe open for as long as it runs.
    await expect.poll(() => child.stdout.closed).toBe(true);
  });

  it('lets the command read from a terminal, and passes Ctrl-C on once', async () => {
    const JOB = `trap 'n=$((n + 1))' INT; test -t 0 && read word; echo "got $word"
      until [ "$n" ]; do sleep 0.05; done; sleep 0.2; exit $((40 + n))`;
    const env = { ...process.env, SHELL: '/bin/sh', NODE: process.execPath, MAIN, JOB };
    const command = `exec "$NODE" "$MAIN" lock --clients ${cluster.addresses.join()} terminal -- sh -c "$JOB"`;
    const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], { env });
    onTestFinished(() => void terminal.kill());
    let output = '';
    terminal.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
    terminal.stdin.write('hello\n');
    await expect.poll(() => output).toContain('got hello');
    terminal.stdin.write('\u0003');
    expect([await once(terminal, 'exit'), await holders('terminal')]).toEqual([[41, null], 0]);
  });

  it('without a command prints the token, and releases the lock when it is interrupted', async () => {
    const { child, exited, line } = start('held');
    expect(await line()).toMatch(/^\d+$/);
    const waiter = start('held', '--', 'true');
    await expect.poll(() => holders('held')).toBe(2);
    waiter.child.kill('SIGTERM');
    expect([await waiter.exited, await holders('held')]).toEqual([[130, null], 1]);
    child.kill('SIGTERM');
    expect([await exited, await holders('held')]).toEqual([[0, null], 0]);
  });
});
