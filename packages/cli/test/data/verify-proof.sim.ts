import { Readable } from 'node:stream';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { beforeAll, expect, it } from 'vitest';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';
import { programWith, type Finished } from '../program.ts';

const saved = { root: '', present: '', absent: '', unproven: '' };

beforeAll(() =>
  inServedCluster({ mechanisms: ['merkle-tree'], nodes: ['n1'] }, async ({ members: [member] }) => {
    await member.node.propose({ key: 'apple', value: 'red' });
    await member.node.propose({ key: '\ufffd', value: '' });
    saved.root = (await member.node.call('tree.root', {})).output['root'] as string;
    saved.present = (await member.run('call tree.prove key=apple')).stdout;
    saved.absent = (await member.run('call tree.absence of=pear --output json')).stdout;
    saved.unproven = (await member.run('call tree.prove key=pear')).stdout;
  }),
);

function verify(input: string, ...words: string[]): Promise<Finished> {
  return programWith({ stdin: () => Readable.from([Buffer.from(input)]) }, null, 'verify-proof', ...words);
}

it('verifies a value and an absence after the node has stopped', async () => {
  const result = JSON.parse((await verify(saved.present, saved.root, '--output', 'json')).out) as { kind: string };
  checkOutput(result);
  expect(result).toMatchObject({ key: 'apple', found: true, value: 'red' });
  expect((await verify(saved.absent, saved.root, '--key', 'pear')).out).toContain('"pear" has no value');
});

it.each<[string, () => Promise<Finished>, string]>([
  ['another root', () => verify(saved.present, '0'.repeat(64)), 'does not match'],
  ['another key', () => verify(saved.present, saved.root, '--key', 'pear'), 'another key'],
  ['a changed value beside the proof', () => verify(saved.present.replace('"red"', '"x"'), saved.root), 'contradicts'],
  ['a lone surrogate', () => verify(saved.absent.replace('\ufffd', '\\ud800'), saved.root), 'does not match'],
  ['an output without a proof', () => verify(saved.unproven, saved.root), 'Call tree.absence'],
  ['malformed JSON', () => verify('{', saved.root), 'not JSON'],
])('refuses %s', async (_, run, message) => {
  const { code, err } = await run();
  expect(err).toContain(message);
  expect(code).toBe(65);
});
