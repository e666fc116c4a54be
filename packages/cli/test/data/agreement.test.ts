// @module-tag slow
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { clientHandler } from '@hypersync/host';
import { openClientService } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { ask, startRunning, type Running } from '../../../runtime/api/test/running.ts';
import { programWith } from '../program.ts';

type Result = { status: string; value: number[] | null; contributors: string[] };

async function resultAt({ apis }: Running, member: number): Promise<Result> {
  const { body } = await ask(apis[member]!, '/v1/operations/result.get', { body: {} });
  return body['output'] as Result;
}

async function expectResult(cluster: Running, member: number, expected: object): Promise<void> {
  await expect.poll(() => resultAt(cluster, member), { timeout: 20_000 }).toMatchObject(expected);
}

async function snapshot({ apis, nodes }: Running, member: number, ...words: string[]): Promise<void> {
  const handler = clientHandler(nodes[member]!);
  const service = await openClientService({ listen: '127.0.0.1:0', insecure: true, tokens: null, handler });
  const target = ['--api', apis[member]!.address, '--clients', service.address];
  const { code, err } = await programWith({}, null, 'snapshot', ...words, ...target);
  await service.close({ drainMs: 0 });
  expect(code, err).toBe(0);
}

describe.each(['geometric-consensus', 'riemannian-barycenter'])('%s', (mechanism) => {
  it('keeps a result and its contributors through a backup and new epochs, but not as a reading', async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'hypersync-agreement-'));
    await using source = await startRunning({ mechanisms: [mechanism], nodes: 4 });
    const file = join(directory.path, 'backup');
    const ids = source.nodes.map(({ id }) => id);
    for (const node of source.nodes.slice(0, 2)) await node.call('reading.submit', { value: [0.25, 0.5] });
    await expectResult(source, 3, { status: 'waiting', value: null, missing: ids.slice(2) });
    await source.nodes[2]!.call('reading.submit', { value: [0.26, 0.51] });
    await expectResult(source, 3, { status: 'agreed', contributors: ids.slice(0, 3) });
    const { value, contributors } = await resultAt(source, 3);
    const restored = { status: 'restored', value, contributors };
    await snapshot(source, 3, 'save', file);

    await using target = await startRunning({ mechanisms: [mechanism, 'raft'], nodes: 4 });
    for (const cluster of [source, target]) {
      for (const member of [0, 1]) await snapshot(cluster, member, 'restore', file);
      for (const member of ids.keys()) await expectResult(cluster, member, restored);
    }

    const asked = target.nodes.slice(0, 2);
    const first = target.nodes[0]!;
    await first.call('reading.submit', { value: [0.1, 0.1] });
    await Promise.all(asked.map(({ migration }) => migration.start({ mechanism, config: { pauseMs: 6 } })));
    await expect.poll(() => target.nodes.map(({ epoch }) => epoch.number), { timeout: 20_000 }).toEqual([2, 2, 2, 2]);
    for (const member of ids.keys()) await expectResult(target, member, { ...restored, missing: ids });
    await Promise.all(asked.map(({ migration }) => migration.start({ mechanism: 'raft' }, { allowWeaker: true })));
    const { values } = await first.read('value');
    expect(JSON.parse(Buffer.from(values[0]!).toString())).toEqual(value);
  });
});
