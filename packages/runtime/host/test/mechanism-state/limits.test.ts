// @module-tag slow
import { loadCatalog, mechanismOf, usageOf } from '@hypersync/manifest';
import { prefixRange } from '@hypersync/network';
import { describe, expect, it, vi } from 'vitest';
import type { CreateNodeOptions } from '../../src/create-node.ts';
import type { Node } from '../../src/node/node.ts';
import { bundledMechanism, sandboxedHost } from '../sandboxed-host.ts';
import { startNodes, type RunningNodes } from '../running-nodes.ts';

const MIB = 2 ** 20;
const catalog = loadCatalog();

async function start(mechanism: string, options: Partial<CreateNodeOptions> = {}): Promise<RunningNodes> {
  const plugins = [...new Set([mechanism, 'raft'])].map((id) => bundledMechanism(id, { minNodes: 1 }));
  return startNodes({
    host: await sandboxedHost(await Promise.all(plugins)),
    mechanism,
    nodes: 1,
    each: () => options,
  });
}

const put = (node: Node, key: string, bytes: number): Promise<unknown> =>
  node.store.execute({ type: 'put', key: Buffer.from(key), value: new Uint8Array(bytes) });

it.each(['crdt', 'vector-clock', 'merkle-tree', 'quorum', 'raft'])(
  '%s enforces the limits that info shows',
  async (id) => {
    const { keyBytes, valueBytes, stateBytes } = usageOf(mechanismOf(catalog, id)).limits;
    await using cluster = await start(id);
    const node = cluster.nodes[0]!;
    const restOfRequest = id === 'raft' ? 32 : 0;
    await put(node, 'k'.repeat(keyBytes!), 1);
    await put(node, 'k', valueBytes! - restOfRequest);
    await expect(put(node, 'k'.repeat(keyBytes! + 1), 1)).rejects.toThrow(/limit|large|long|at most/);
    await expect(put(node, 'k', valueBytes! + 1)).rejects.toThrow(/limit|large|long|at most/);
    expect((await node.stateUsage())?.quotaBytes).toBe(stateBytes);
  },
);

const WRITES = {
  'tiny keys': (node: Node, key: string) => put(node, key, 1),
  'large values': (node: Node, key: string) => put(node, key, MIB / 16),
  lists: (node: Node, key: string) => node.call('list.insert', { key, values: Array(1024).fill('1234') }),
  text: (node: Node, key: string) => node.call('text.insert', { key, text: 'x'.repeat(16_384) }),
};

/** Writes until the state is full, and returns the number of keys. */
async function fill(write: (key: string) => Promise<unknown>): Promise<number> {
  for (let keys = 0; ; keys += 64) {
    const results = await Promise.allSettled(Array.from({ length: 64 }, (_, i) => write(`k${keys + i}`)));
    const refused = results.filter((result) => result.status === 'rejected');
    for (const { reason } of refused) expect(reason).toMatchObject({ code: 'HS-2060' });
    if (refused.length > 0) return keys + results.length - refused.length;
  }
}

it.each([
  ['crdt', 'tiny keys', { maxStateBytes: MIB }],
  ['crdt', 'lists', { maxStateBytes: MIB }],
  ['crdt', 'text', { maxStateBytes: MIB }],
  ['merkle-tree', 'large values', { maxStateBytes: MIB }],
  ['quorum', 'tiny keys', { maxBytes: MIB / 8 }],
] as const)('%s, full of %s, still deletes, backs up, restarts and migrates', async (id, shape, config) => {
  await using cluster = await start(id, { config });
  const full = cluster.nodes[0]!;
  const keys = await fill((key) => WRITES[shape](full, key));
  expect((await full.stateUsage())?.quotaBytes).toBe(usageOf(mechanismOf(catalog, id), config).limits.stateBytes);
  await full.store.execute({ type: 'delete', key: Buffer.from('k0') });
  expect((await full.entries()).entries).toHaveLength(keys - 1);

  await full.stop({ drainMs: 0 });
  const node = await cluster.startAgain('n1');
  await node.migration.start({ mechanism: 'raft' }, { allowWeaker: true });
  const all = await node.store.execute({ type: 'range', ...prefixRange(Buffer.from('k')), limit: 1, count: true });
  expect(all.count).toBe(keys - 1);
});

describe('a plugin that holds 320 MiB of heap', () => {
  async function startHeavy(options: Partial<CreateNodeOptions>): Promise<void> {
    const crdt = await bundledMechanism('crdt', { minNodes: 1 });
    const ballast = 'export const ballast = Array.from({ length: 4096 }, () => new Array(10_240).fill(0));';
    const host = await sandboxedHost([{ ...crdt, source: `${crdt.source}\n${ballast}` }]);
    await using cluster = await startNodes({ host, mechanism: 'crdt', nodes: 1, each: () => options });
    await put(cluster.nodes[0]!, 'k', 1);
  }

  it('runs if its state limit allows for that', async () => {
    await expect(startHeavy({})).resolves.toBeUndefined();
  });

  it.each([{ config: { maxStateBytes: MIB } }, { limits: { memoryMb: 64 } }])(
    'is stopped under %j',
    async (options) => {
      await expect(startHeavy(options)).rejects.toThrow('heap limit');
    },
  );
});

it('a backup scans the state once, even if that takes longer than an attempt', async () => {
  await using cluster = await start('crdt', { patience: { attemptMs: 50, retries: 0 } });
  const node = cluster.nodes[0]!;
  const { driver } = node.member;
  const request = driver.request.bind(driver);
  const delayed = vi.spyOn(driver, 'request').mockImplementation((...args) => void setTimeout(request, 300, ...args));
  await node.entries();
  expect(delayed.mock.calls.filter(([, input]) => input.request.type === 'scan')).toHaveLength(1);
});
