import { Readable } from 'node:stream';
import { LIMITS } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { describe, expect, it } from 'vitest';
import { inServedCluster, type SimulatedMember } from '../../../../test/world/served-cluster.ts';
import { shareCluster } from '../../../runtime/api/test/simulated.ts';
import type { Environment } from '../../src/environment.ts';
import { programWith } from '../program.ts';

let member: SimulatedMember;

const runWith = (changes: Partial<Environment>, name: string, ...rest: string[]) =>
  programWith(changes, null, name, '--clients', member.clientAddress, ...rest);
const run = (name: string, ...rest: string[]) => runWith({}, name, ...rest);

/** Runs a command that must succeed, and returns its result after checking it against its schema. */
async function json(changes: Partial<Environment>, name: string, ...rest: string[]): Promise<Record<string, unknown>> {
  const { code, out, err } = await runWith(changes, name, '--output', 'json', ...rest);
  expect(code, err).toBe(0);
  const result = JSON.parse(out) as { kind: string };
  checkOutput(result);
  return result;
}

/** Runs a command until it has printed `count` lines. */
async function linesOf(count: number, name: string, ...rest: string[]): Promise<string[]> {
  const stop = new AbortController();
  const lines: string[] = [];
  const write = (text: string): void => {
    if (lines.push(text) === count) stop.abort();
  };
  expect(await runWith({ stdout: { write }, interrupted: stop.signal }, name, ...rest)).toMatchObject({ code: 0 });
  return lines;
}

const input = (text: string) => ({
  async *stdin() {
    yield Buffer.from(text);
  },
});

describe('with a total order', () => {
  shareCluster({ mechanisms: ['raft'], nodes: ['n1'] }, ({ members }) => ([member] = members));

  it("put --expected '' matches a missing key and an empty value, and --if-absent only a missing key", async () => {
    const lease = (await run('lease', 'grant', '1m')).out.trim();
    for (const flags of [[], ['--lease', lease]]) {
      const put = async (...words: string[]) => (await run('put', 'e', ...words, ...flags)).code;
      expect(await put('', '--expected', '')).toBe(0);
      expect(await put('', '--expected', '')).not.toBe(0);
      expect(await put('1', '--if-absent')).not.toBe(0);
      expect(await put('2', '--expected', '')).toBe(0);
      expect(await put('3', '--expected', '')).not.toBe(0);
      expect((await run('get', 'e')).out).toBe('2');
      await run('delete', 'e');
      expect(await put('4', '--if-absent')).toBe(0);
      await run('delete', 'e');
    }
    await run('lease', 'revoke', lease);
  });

  it('delete --expected deletes only a key that holds the value', async () => {
    await run('put', 'd', 'mine');
    expect((await run('delete', 'd', '--expected', 'other')).err).toContain('It holds "mine"');
    expect((await run('delete', 'd', '--prefix', '--expected', 'mine')).code).toBe(64);
    const endpoints = `--endpoints=http://${member.clientAddress}`;
    expect((await programWith({}, null, endpoints, 'get', 'd')).out).toBe('mine');
    expect(await json({}, 'delete', 'd', '--expected', 'mine')).toMatchObject({ deleted: 1 });
    expect((await run('get', 'd', '--fail-if-missing')).code).toBe(66);
  });

  it('a transaction that can delete every key is refused', async () => {
    const { code, err } = await runWith(input('{"failure": [{"delete": {"prefix": ""}}]}'), 'txn');
    expect([code, err]).toEqual([64, expect.stringContaining('selects every key')]);
  });

  it('keys are listed, counted, read at a revision and deleted', async () => {
    for (const key of ['svc/a', 'svc/b', 'svc0']) await run('propose', key, '1');
    expect((await run('read', 'svc/', '--prefix')).out).toBe('svc/a = 1\nsvc/b = 1\n');
    expect(await run('read', '--prefix', 'svc/', '--keys-only', '--limit', '1')).toEqual({
      code: 0,
      out: 'svc/a\n',
      err: 'There are more keys than --limit.\n',
    });
    const { count, revision } = await json({}, 'read', '--prefix', 'svc/', '--count');
    expect(count).toBe(2);
    expect(await json({}, 'delete', '--prefix', 'svc/')).toMatchObject({ deleted: 2 });
    expect((await run('delete', 'svc0')).out).toBe('deleted: 1 key\n');
    expect(await run('read', '--prefix', 'svc', '--fail-if-missing')).toMatchObject({ code: 66, out: '' });
    const earlier = ['--revision', String(revision)];
    expect((await run('read', 'svc/a', ...earlier)).out).toBe('1');
    expect(await json({}, 'read', '--prefix', 'svc/', ...earlier)).toMatchObject({
      entries: [{ key: 'svc/a' }, { value: '1' }],
    });
    await json({}, 'compact', String(Number(revision) + 2));
    expect((await run('read', 'svc/a', ...earlier)).err).toContain('HS-2401');
  });

  it.each([
    ['delete', '--prefix', ''],
    ['delete'],
    ['delete', 'key', '--all'],
    ['read', 'key', '--count'],
    ['read', 'key', '--revision', '1.5'],
    ['watch', '--prefix'],
    ['watch', 'key', '--after', '1-1'],
    ['lease', 'grant', '0'],
    ['lease', 'revoke'],
    ['lease', 'constructor', '1'],
    ['propose', 'key', 'value', '--lease', ''],
  ])('%s %s %s is a usage error', async (name, ...rest) => {
    expect(await run(name, ...rest)).toMatchObject({ code: 64, out: '' });
  });

  it('keys and values cannot forge the lines of a listing or a watch', async () => {
    const { kv } = member.client;
    const { revision } = await kv.put('f/a\nf/b = 1', '2\nf/c was deleted\u001b[2J');
    await kv.put(Buffer.from('f/\xff', 'latin1'), 'x (was "y")');
    const lines = ['"f/a\\nf/b = 1" = "2\\nf/c was deleted\\x1b[2J"\n', '"f/\\xff" = "x (was \\"y\\")"\n'];
    expect((await run('read', '--prefix', 'f/')).out).toBe(lines.join(''));
    expect(await linesOf(2, 'watch', '--prefix', 'f/', '--revision', String(revision))).toEqual(lines);
  });

  it('a watch of one key reports its deletion with the previous value', async () => {
    const { kv } = member.client;
    const from = ['one', '--previous', '--revision', String((await kv.put('one', 'v')).revision)];
    await kv.put('one more', 'v');
    await kv.delete('one');
    expect(await linesOf(2, 'watch', ...from)).toEqual(['one = v\n', 'one was deleted (was "v")\n']);
    for (const line of await linesOf(2, 'watch', ...from, '--output', 'json')) checkOutput(JSON.parse(line));
  });

  it('a lease is granted, renewed, shown and revoked with its keys', async () => {
    const id = (await run('lease', 'grant', '60')).out.trim();
    await json({}, 'propose', 'leased', 'a', '--lease', id, '--expected', '');
    expect((await run('propose', 'leased', 'b', '--lease', id, '--expected', '')).err).toContain('It holds "a".');
    expect(await json({}, 'lease', 'keep-alive', id, '--once')).toMatchObject({ ttlSeconds: 60 });
    expect(await linesOf(1, 'lease', 'keep-alive', id)).toEqual([`Keeping lease ${id} alive, with a TTL of 60 s.\n`]);
    expect(await json({}, 'lease', 'show', id)).toMatchObject({ keys: ['leased'] });
    expect(await json({}, 'lease', 'list')).toMatchObject({ leases: [{ lease: Number(id) }] });
    expect(await json({}, 'lease', 'revoke', id)).toMatchObject({ deleted: 1 });
    expect(await run('lease', 'keep-alive', id)).toMatchObject({ code: 66, err: expect.stringContaining('HS-2403') });
  });

  it('txn runs the example in its help, and names a misspelled field', async () => {
    const example = input((await run('txn', '--help')).out.split('Example input:')[1]!);
    expect(await json(example, 'txn')).toMatchObject({ succeeded: true, results: [{ put: {} }] });
    expect((await runWith(example, 'txn')).out).toBe('failed\n  get: 1 key\n    owner = worker-1\n');
    expect((await runWith(input('{"comprae": []}'), 'txn')).err).toContain('comprae');
  });

  it("takes values up to the store's limit from standard input", async () => {
    const piped = (text: string): Partial<Environment> => ({ stdin: () => Readable.from([Buffer.from(text)]) });
    const value = 'x'.repeat(LIMITS.defaultStoreRequestBytes - 1);
    await member.client.execute({ type: 'grant', lease: 4711, ttlSeconds: 600 });
    await json(piped(value), 'propose', 'L', '-', '--lease', '4711');
    await json(piped(value), 'propose', 'L', '-');
    await json(piped(JSON.stringify({ success: [{ put: { key: 'L', value: { base64: btoa(value) } } }] })), 'txn');
    expect((await run('read', 'L')).out).toHaveLength(value.length);
    expect((await runWith(piped(`${value}x`), 'propose', 'L', '-')).err).toMatch(/HS-1008.*--request-size/s);
  });
});

it('without a total order, keys are listed and deleted one by one, and the rest is refused with the reason', () =>
  inServedCluster({ mechanisms: ['merkle-tree'], nodes: ['n1'] }, async ({ members: [other] }) => {
    const on = (...argv: string[]) => programWith({}, null, ...argv, '--clients', other.clientAddress);
    for (const key of ['a/1', 'a/2']) await on('propose', key, 'v');
    expect(await on('delete', 'a/1')).toMatchObject({ code: 0, out: 'deleted: 1 key\n' });
    expect((await on('read', '--prefix', 'a/')).out).toBe('a/2 = v\n');
    for (const argv of [
      ['lease', 'grant', '5'],
      ['watch', 'a/2', '--previous'],
      ['lock', 'a'],
    ])
      expect((await on(...argv)).err).toContain('need a total order');
  }));
