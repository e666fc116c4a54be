// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { program, programWith } from './program.ts';

const host = hostWith('raft', 'simple-bft');
let folder = '';
let api = '';
let stop = new AbortController();
let ended: ReturnType<typeof program>;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hypersync select '));
  const nodes = `n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`;
  expect(
    await programWith({ clock: systemClock }, null, 'certs', '--nodes', nodes, '--open-api', '--out', folder),
  ).toMatchObject({
    code: 0,
  });
  const configuration = join(folder, 'n1/node.yaml');
  writeFileSync(configuration, readFileSync(configuration, 'utf8').replace(/ {2}protocol:\n.*\n/, ''));
  api = `http://127.0.0.1:${await freePort()}`;
});
afterEach(async () => {
  stop.abort();
  await ended;
  rmSync(folder, { recursive: true });
});

/** One of three members, whose configuration names no mechanism. */
function serve(): void {
  stop = new AbortController();
  const flags = ['--config', join(folder, 'n1/node.yaml'), '--api-address', api.replace('http://', '')];
  ended = programWith({ interrupted: stop.signal }, host, 'serve', ...flags);
}

/** Selects a mechanism as soon as the API listens. */
async function select(...argv: readonly string[]): Promise<string> {
  for (;;) {
    const { code, out, err } = await program(null, 'select', ...argv, '--api', api);
    if (code !== 69) return `${out}${/HS-\d+/.exec(err)?.[0] ?? ''}`;
  }
}

const chosen = (): boolean => existsSync(join(folder, 'n1/data/selection.json'));

it('accepts only one selection, and only one that the node can start with', async () => {
  serve();
  expect(await select('simple-bft')).toBe('HS-2014');
  expect(await select('raft', '--protocol-config', '{"maxPending":-1}')).toBe('HS-2015');
  expect(chosen()).toBe(false);
  const answers = await Promise.all([select('raft'), select('raft', '--protocol-config', '{"maxPending":9}')]);
  expect(answers.sort()).toEqual(['HS-2311', expect.stringContaining('will start with raft')]);
  stop.abort();
  await ended;
  const audit = readFileSync(join(folder, 'n1/data/audit/000000000001.ndjson'), 'utf8');
  expect(audit.match(/"mechanism\.\w+"/g)?.sort()).toEqual([
    ...Array<string>(3).fill('"mechanism.refused"'),
    ...Array<string>(4).fill('"mechanism.selected"'),
  ]);
});

it('rejects another selection while the node starts with the first', async () => {
  serve();
  expect(await select('raft')).toContain('will start with raft');
  stop.abort();
  await ended;
  serve();
  expect(await select('raft', '--protocol-config', '{"maxPending":9}')).toBe('HS-2311');
  expect(readFileSync(join(folder, 'n1/data/selection.json'), 'utf8')).not.toContain('maxPending');
});
