// @module-tag slow
import { selfTest } from '@hypersync/host';
import { describe, expect, it } from 'vitest';
import { SEQUENCER } from '../../runtime/host/test/fixture-host.ts';
import { sandboxedHost } from '../../runtime/host/test/sandboxed-host.ts';
import { sequencerSource } from '../../runtime/host/test/sequencer.ts';
import { program } from './program.ts';

describe('list', () => {
  it('names every mechanism, its class and version', async () => {
    const { code, out } = await program(sandboxedHost(), 'list', '--output', 'json');
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({
      schemaVersion: 1,
      tier: 'core',
      mechanisms: [{ id: 'sequencer', version: '1.0.0', guarantee: 'total-order', minNodes: 1 }],
    });
    expect((await program(sandboxedHost(), 'list')).out).toMatch(
      /^generation 1, tier core[^]*sequencer +1\.0\.0 +total-order/,
    );
  });
});

describe('self-test', () => {
  it('runs a cluster to agreement and reports success', async () => {
    const { code, out, err } = await program(sandboxedHost(), 'self-test', '--output', 'json');
    expect(JSON.parse(out)).toMatchObject({ ok: true, mechanisms: [{ mechanism: 'sequencer', ok: true, decided: 3 }] });
    expect(err).toMatch(/ok {5}sequencer 1\.0\.0 \(total-order, 2 nodes\): agreed on 3 values/);
    expect(code).toBe(0);
  });

  it.each([
    [
      'orders differently on each node',
      'numbers: [index], value } = unpack(bytes, 1);',
      'numbers: [index], value } = unpack(bytes, 1); value.reverse();',
      'HS-2022',
      70,
    ],
    ['never answers', 'this.open.set(input.ticket, input);', 'return;', 'HS-2023', 83],
    ['throws', 'this.open.set(input.ticket, input);', "throw new Error('no');", 'HS-2009', 70],
    ['has a mismatched descriptor', '"finality":"immediate"', '"finality":"none"', 'HS-2007', 80],
  ])('fails for a plugin that %s', async (_, from, to, errorCode, exit) => {
    const source = sequencerSource((text) => text.replace(from, to));
    const host = sandboxedHost([{ ...SEQUENCER, source, minNodes: 3 }]);
    const { code, out } = await program(
      host,
      'self-test',
      '--output',
      'json',
      '--timeout',
      errorCode === 'HS-2023' ? '1' : '20',
    );
    expect(JSON.parse(out)).toMatchObject({ ok: false, mechanisms: [{ ok: false, error: { code: errorCode } }] });
    expect(code).toBe(exit);
  });

  it.each([{ byTier: 1 }, { byLicense: 1 }])('tests a mechanism that needs more nodes than %j', async (limit) => {
    const host = await sandboxedHost([{ ...SEQUENCER, minNodes: 3 }]);
    const result = await selfTest({ host: { ...host, limits: { ...host.limits, ...limit } }, timeoutMs: 20_000 });
    expect(result).toMatchObject({ ok: true, mechanisms: [{ nodes: 3, decided: 3 }] });
  });

  it('a generation without mechanisms does not pass', async () => {
    expect(await selfTest({ host: await sandboxedHost([]), timeoutMs: 100 })).toMatchObject({ ok: false });
  });
});

describe('run', () => {
  it('proposes and prints what each node decided', async () => {
    const argv = ['run', '--mechanism', 'sequencer', '--nodes', '3', '--propose', 'hello', '--propose', 'world'];
    const { code, out } = await program(sandboxedHost(), ...argv);
    expect(code).toBe(0);
    const lines = out
      .trim()
      .split('\n')
      .map((line) => line.split('\t'));
    expect(lines.map(([node, , value]) => `${node} ${value}`).sort()).toEqual([
      'n1 hello',
      'n1 world',
      'n2 hello',
      'n2 world',
      'n3 hello',
      'n3 world',
    ]);
  });

  it('refuses more nodes than the tier has, with the exit code for it', async () => {
    const { code, out } = await program(
      sandboxedHost(),
      'run',
      '--mechanism',
      'sequencer',
      '--nodes',
      '9',
      '--output',
      'json',
    );
    expect(code).toBe(77);
    expect(JSON.parse(out)).toMatchObject({ kind: 'error', error: { code: 'HS-2013' } });
  });
});

describe('usage', () => {
  it.each([
    [['fly'], /unknown command 'fly'/],
    [['compair', 'raft', 'pbft'], /Did you mean .*compare/],
    [['list', 'PRO', 'more'], /too many arguments/],
    [['list', '--output', 'yaml'], /'yaml' is invalid/],
    [['run'], /one --mechanism/],
    [['self-test', '--timeout', 'soon'], /--timeout must be a duration .* not "soon"/],
    [['list', '--unknown'], /unknown option/],
    [['run', '--mechanism', 'sequencer', '--config', '[]'], /--config/],
  ])('%j is refused with 64', async (argv, message) => {
    const { code, err } = await program(sandboxedHost(), ...argv);
    expect(code).toBe(64);
    expect(err).toMatch(message);
  });

  it('prints help', async () => {
    const { code, out } = await program(null, '--help');
    expect(code).toBe(0);
    expect(out).toMatch(/self-test/);
  });

  it('refuses to open an installation when run from source, which has no trust anchor', async () => {
    const { code, err } = await program(null, 'list', '--root', '/x');
    expect(code).toBe(80);
    expect(err).toMatch(/HS-2001/);
  });
});
