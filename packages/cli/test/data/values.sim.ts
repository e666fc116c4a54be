import { describe, expect, it } from 'vitest';
import type { SimulatedMember } from '../../../../test/world/served-cluster.ts';
import { shareCluster } from '../../../runtime/api/test/simulated.ts';
import type { Environment } from '../../src/environment.ts';
import { programWith } from '../program.ts';

let member: SimulatedMember;
shareCluster({ mechanisms: ['raft'] }, async ({ members }) => {
  [member] = members;
  await write('first', 'value');
});

const write = (key: string, value: string | Uint8Array | null) =>
  member.node.propose({ key, value }, { timeoutMs: 20_000 });
const runWith = (changes: Partial<Environment>, ...argv: string[]) =>
  programWith(changes, null, ...argv, '--clients', member.clientAddress);
const run = (...argv: string[]) => runWith({}, ...argv);

async function output(isTTY: boolean, ...argv: string[]): Promise<Buffer> {
  const chunks: Buffer[] = [];
  await runWith({ stdout: { isTTY, write: (data) => chunks.push(Buffer.from(data)) } }, ...argv);
  return Buffer.concat(chunks);
}

/** Runs `watch` until it has printed `count` items that are not node events. */
async function watched(count: number, ...flags: string[]): Promise<string[]> {
  const stop = new AbortController();
  const lines: string[] = [];
  const take = (text: string): void => {
    if (!/^\w+\.[\w.]+: |"id":"(?!watch)/.test(text) && lines.push(text) === count) stop.abort();
  };
  await runWith({ stdout: { write: take }, interrupted: stop.signal }, 'watch', ...flags);
  return lines;
}

const lastPosition = (): string => `1-${member.node.member.state.applied}`;

describe('read', () => {
  it.each([
    [Buffer.from('a\r\nb\n'), 'a\\r\nb\n', 'a\r\nb\n'],
    [Buffer.from('\u001b[2Jü\u202e'), '\\x1b[2Jü\\u202e\n', '\u001b[2Jü\u202e'],
    [Buffer.of(0xff, 0, 0x61), '\\xff\\x00a\n', { base64: '/wBh' }],
    [Buffer.of(), '', ''],
  ])('gives a pipe the exact bytes, and escapes only for a terminal (%#)', async (bytes, shown, json) => {
    await write('bytes', bytes);
    expect(await output(false, 'read', 'bytes')).toEqual(bytes);
    expect(String(await output(true, 'read', 'bytes'))).toBe(shown);
    expect(JSON.parse((await run('read', 'bytes', '--output', 'json')).out)).toMatchObject({ values: [json] });
  });

  it('tells a missing key from an empty value on request', async () => {
    await write('empty', '');
    expect(await run('read', 'empty', '--fail-if-missing')).toMatchObject({ code: 0, out: '' });
    expect(await run('read', 'missing')).toMatchObject({ code: 0, out: '' });
    const failed = await run('read', 'missing', '--fail-if-missing');
    expect(failed).toMatchObject({ code: 66, out: '', err: expect.stringContaining('HS-2316') });
  });
});

it.each([
  ['held', 'It holds "held".'],
  ['', 'It holds "".'],
  [null, 'It has no value.'],
])('a failed comparison reports the current value %j', async (current, sentence) => {
  await write('lock', current);
  const { code, out, err } = await run('propose', 'lock', 'mine', '--expected', 'other', '--output', 'json');
  expect([code, err]).toEqual([65, expect.stringContaining(sentence)]);
  expect(JSON.parse(out)).toMatchObject({ error: { details: { current } } });
});

describe('watch', () => {
  it('prints one unambiguous line per decision', async () => {
    const start = lastPosition();
    await write('plain', 'two words');
    await write('a', 'x\nadmin = true');
    await write('b\nadmin', 'true');
    await write('admin = true', null);
    await write('leader.changed:', 'x (not applied)');
    await write('c', Uint8Array.of(0xff));
    await member.node.propose('admin = true');
    expect((await watched(7, '--after', start)).join('').split('\n')).toEqual([
      'plain = two words',
      'a = "x\\nadmin = true"',
      '"b\\nadmin" = true',
      '"admin = true" was deleted',
      '"leader.changed:" = "x (not applied)"',
      'c = "\\xff"',
      '"admin = true"',
      '',
    ]);
  });

  it('resumes after the cursor of a decision', async () => {
    const start = lastPosition();
    await write('n', '1');
    await write('n', Uint8Array.of(0xff));
    const next = async (after: string) =>
      JSON.parse((await watched(1, '--after', after, '--output', 'json'))[0]!) as { cursor: string };
    const { cursor } = await next(start);
    expect(await next(cursor)).toMatchObject({ key: 'n', value: { base64: '/w==' } });
  });

  it.each(['1-5000', '1-1-00000000'])('reports a gap after %s, which is from another cluster', async (after) => {
    expect(await watched(1, '--after', after)).toEqual([expect.stringContaining('Some decisions were missed.')]);
  });

  it('rejects a malformed cursor', async () => {
    expect(await run('watch', '--after', '5')).toMatchObject({ code: 64, err: expect.stringContaining('--after') });
  });
});
