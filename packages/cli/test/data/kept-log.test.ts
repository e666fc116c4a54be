// @module-tag slow
import { cpSync, existsSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { afterAll, expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { program, programWith } from '../program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-kept-log-'));
afterAll(() => rmSync(folder, { recursive: true }));

const PATIENTLY = { timeout: 30_000, interval: 250 };

/** Prepares the nodes "a" and "b", whose commands run in this process. */
async function pairOf(mechanism: string) {
  const [host, out] = [hostWith(mechanism), join(folder, mechanism)];
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const peers = { a: await address(), b: await address() };
  const certs = ['certs', '--nodes', `a=${peers.a},b=${peers.b}`, '--mechanism', mechanism, '--out', out];
  await programWith({ clock: systemClock }, null, ...certs);
  for (const id of ['a', 'b']) {
    const file = join(out, id, 'node.yaml');
    const listeners = `  api_address: "${await address()}"\n  client_address: "${await address()}"\n`;
    const text = readFileSync(file, 'utf8').replaceAll(/^ {2}(api|client)_address: .*\n/gm, '');
    writeFileSync(file, text.replace('consensus:\n', `consensus:\n${listeners}`));
  }
  const key = /id: b, .*public_key: (\S+) \}/.exec(readFileSync(join(out, 'a/node.yaml'), 'utf8'))![1]!;
  const config = (id: 'a' | 'b'): string[] => ['--config', join(out, id, 'node.yaml')];
  const succeed = async (...args: readonly string[]): Promise<string> => {
    const { code, out: printed, err } = await program(host, ...args);
    if (code !== 0) throw new Error(err);
    return printed;
  };
  return {
    out,
    addB: ['members', 'add', `b=${peers.b}`, '--public-key', key],
    offline: (id: 'a' | 'b', ...args: readonly string[]) => succeed(...args, ...config(id)),
    /** Repeats a command until the node takes it. */
    async ask(id: 'a' | 'b', ...args: readonly string[]): Promise<string> {
      let printed = '';
      await expect.poll(async () => (printed = await succeed(...args, ...config(id))), PATIENTLY).toBeDefined();
      return printed;
    },
    serve(id: 'a' | 'b', ...flags: readonly string[]): AsyncDisposable {
      const stop = new AbortController();
      const args = ['serve', ...config(id), ...flags];
      const serving = programWith({ interrupted: stop.signal }, host, ...args);
      return { [Symbol.asyncDispose]: async () => (stop.abort(), expect(await serving).toMatchObject({ code: 0 })) };
    },
  };
}

it.for(['raft', 'crdt'])('%s: the steps of the manual save the writes in a kept log', async (mechanism) => {
  const { out, addB, offline, ask, serve } = await pairOf(mechanism);
  const [data, copy] = [join(out, 'b/data'), join(out, 'copy')];
  const stale = join(out, 'stale');
  {
    await using _a = serve('a');
    await using _b = serve('b');
    await ask('b', 'propose', 'shared', 'one');
  }
  cpSync(join(out, 'a/data'), stale, { recursive: true });
  {
    await using _a = mechanism === 'raft' ? serve('a') : null;
    await using _b = serve('b');
    await ask('b', 'propose', 'unique', 'two');
  }
  if (mechanism === 'raft') {
    rmSync(join(out, 'a/data'), { recursive: true });
    renameSync(stale, join(out, 'a/data'));
    await offline('a', 'recover', '--force-new-cluster', '--members', 'a');
  }
  {
    await using _a = serve('a');
    if (mechanism === 'crdt') await ask('a', 'members', 'remove', 'b', '--allow-weaker');
    await using _b = serve('b');
    await ask('a', ...addB);
    await expect.poll(() => existsSync(join(data, 'before-recovery/1')), PATIENTLY).toBe(true);
    expect(await ask('b', 'snapshot', 'save', '-')).not.toContain('unique');
  }

  cpSync(join(data, 'before-recovery'), join(copy, 'epochs'), { recursive: true });
  cpSync(join(data, 'node'), join(copy, 'node'));
  if (existsSync(join(copy, 'epochs/1/state'))) renameSync(join(copy, 'epochs/1/state'), join(copy, 'state'));
  if (mechanism === 'raft') await offline('b', 'recover', '--data-dir', copy, '--force-new-cluster', '--members', 'b');
  await using _copy = serve('b', '--data-dir', copy, '--cluster-file', 'off');
  expect(await ask('b', 'snapshot', 'save', '-')).toContain('unique');
});
