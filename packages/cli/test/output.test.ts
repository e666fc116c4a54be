// @module-tag slow
import type { Host } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { describe, expect, it } from 'vitest';
import { fixtureHost, SEQUENCER } from '../../runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../runtime/host/test/real-mechanism.ts';
import { sequencerSource } from '../../runtime/host/test/sequencer.ts';
import { program } from './program.ts';

async function json(host: Promise<Host> | null, ...argv: string[]): Promise<unknown> {
  const { out } = await program(host, ...argv, '--output', 'json');
  const value: unknown = JSON.parse(out);
  checkOutput(value);
  return value;
}

describe('--output json matches the schema of its kind', () => {
  it('for list', async () => {
    expect(await json(fixtureHost(), 'list')).toMatchObject({ kind: 'mechanism-list', schemaVersion: 1 });
  });

  it('for a passing and a failing self-test', async () => {
    expect(await json(fixtureHost(), 'self-test')).toMatchObject({ kind: 'self-test', ok: true });
    const source = sequencerSource((text) => text.replace('this.open.set(input.ticket, input);', 'throw null;'));
    const broken = fixtureHost([{ ...SEQUENCER, source }]);
    expect(await json(broken, 'self-test')).toMatchObject({ kind: 'self-test', ok: false });
  });

  it('for an error', async () => {
    expect(await json(fixtureHost(), 'run')).toMatchObject({ kind: 'error', error: { code: 'HS-1002' } });
  });

  it.each([
    ['list', '--tier', 'PRO'],
    ['info', 'raft', '--tier', 'Advanced'],
    ['tier-info'],
    ['tier-info', 'qm_venture'],
    ['compare', 'raft', 'pbft', 'crdt'],
    ['recommend', '--faults', 'byzantine', '--nodes', '7', '--memory', '512', '--needs', 'locks', '--latency', '300ms'],
    ['explain', 'HS-1301'],
  ])('for %s %s %s', async (...argv) => {
    expect(await json(null, ...argv)).toMatchObject({ schemaVersion: 1 });
  });

  it.each([
    ['raft', { class: 'total-order', index: 1 }],
    ['quorum', { class: 'register', key: 'color' }],
    ['vector-clock', { class: 'causal', dot: { counter: 1 } }],
    ['merkle-tree', { class: 'convergent' }],
  ])('for run of %s, with the position type of its guarantee class', async (id, position) => {
    const host = fixtureHost([await realMechanism(id)]);
    const told = await json(host, 'run', '--mechanism', id, '--nodes', '3', '--key', 'color', '--propose', 'blue');
    expect(told).toMatchObject({
      kind: 'run',
      mechanism: id,
      decisions: [{ position, value: 'blue' }, {}, {}].slice(0, id === 'quorum' ? 1 : 3),
    });
  });
});
