// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serveCluster, type ServedCluster } from '../../../runtime/client/test/served-cluster.ts';
import { programWith } from '../program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-lock-'));
let cluster: ServedCluster;
beforeAll(async () => void (cluster = await serveCluster('raft', 1)));
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

const run = (name: string, ...rest: string[]) =>
  programWith(
    { cwd: folder, env: { PATH: process.env['PATH'] } },
    null,
    name,
    '--clients',
    cluster.addresses.join(),
    ...rest,
  );

describe('lock', () => {
  const file = (name: string): string => join(folder, name);
  const started = (name: string) => expect.poll(() => existsSync(file(name))).toBe(true);

  it('refuses -- without a command', async () => {
    expect(await run('lock', 'job', '--')).toMatchObject({ code: 64, err: expect.stringContaining('No command') });
  });

  it('passes its arguments unchanged and an increasing fencing token, returns the exit status, and releases the lock', async () => {
    const script = 'echo "$HYPERSYNC_FENCING_TOKEN $0" >> tokens; exit 7';
    for (const _ of [1, 2])
      expect(await run('lock', 'job', '--', 'sh', '-c', script, '$(x) --ttl')).toEqual({ code: 7, out: '', err: '' });
    const [, first, second] = /^(\d+) \$\(x\) --ttl\n(\d+) /.exec(readFileSync(file('tokens'), 'utf8'))!;
    expect(Number(second)).toBeGreaterThan(Number(first));
    const { code, out, err } = await run('lock', '--output', 'json', 'job', '--', 'true');
    expect(code, err).toBe(0);
    checkOutput(JSON.parse(out));
    expect(JSON.parse(out)).toMatchObject({ name: 'job' });
    expect(await run('lock', 'job', '--', 'no such program')).toMatchObject({ code: 127 });
    expect((await run('read', '--prefix', 'job/', '--count')).out).toBe('0\n');
  });

  it('forwards a signal to the command', async () => {
    const finished = run('lock', 'job', '--', 'sh', '-c', 'touch ready; exec sleep 30');
    await started('ready');
    process.emit('SIGUSR2', 'SIGUSR2');
    expect((await finished).code).toBe(140);
  });

  it('kills the command and its children when the lock is lost, even if they ignore SIGTERM', async () => {
    const script = 'trap "" TERM; (while touch beat; do sleep 0.02; done) & wait';
    const finished = run('lock', 'lost', '--ttl', '3', '--', 'sh', '-c', script);
    await started('beat');
    await run('delete', '--prefix', 'lost/');
    expect(await finished).toMatchObject({ code: 66, err: expect.stringContaining('Lock "lost" was lost.') });
    rmSync(file('beat'));
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(existsSync(file('beat'))).toBe(false);
  });

  it('fails and releases the lock when the watchdog is killed', async () => {
    const finished = await run('lock', 'watched', '--', 'sh', '-c', 'kill -KILL $PPID; sleep 30');
    expect(finished).toMatchObject({ code: 75, err: expect.stringContaining('HS-2564') });
    expect((await run('read', '--prefix', 'watched/', '--count')).out).toBe('0\n');
  });

  it('says why it waits for a holder whose key was deleted', async () => {
    const held = await cluster.client().lock('deleted');
    await run('delete', held.key);
    let notes = '';
    const stderr = { write: (text: string) => (notes += text) };
    const finished = programWith(
      { stderr, cwd: folder },
      null,
      'lock',
      'deleted',
      '--clients',
      cluster.addresses.join(),
      '--',
      'true',
    );
    await expect.poll(() => notes).toContain('--holder-stopped');
    await held.release();
    expect((await finished).code).toBe(0);
  });

  it('does not start the command if --wait runs out', async () => {
    await using held = await cluster.client().lock('busy');
    expect((await run('lock', 'busy', '--wait', '1', '--', 'touch', 'ran')).err).toContain('not acquired within 1 s');
    for (const once of [['--try'], ['--wait', '0']])
      expect(await run('lock', 'busy', ...once, '--', 'touch', 'ran')).toMatchObject({
        code: 75,
        err: expect.stringContaining('HS-2407'),
      });
    expect(await run('lock', 'free', '--try', '--', 'true')).toMatchObject({ code: 0 });
    expect(existsSync(file('ran'))).toBe(false);
    expect((await run('read', '--prefix', 'busy/', '--keys-only')).out).toBe(`${held.key}\n`);
  });
});
