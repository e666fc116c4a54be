import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Cluster } from '../../src/embedded/cluster.ts';
import type { Host } from '../../src/plugins/host.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';
import { type PluginFixture } from '../fixture-host.ts';
import { bundledMechanism, sandboxedHost } from '../sandboxed-host.ts';

const catalog = loadCatalog();
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

async function made(id: string): Promise<PluginFixture> {
  const source = catalog.mechanisms.find((mechanism) => mechanism.id === id)!;
  const config = effectiveConfig(catalog, 'advanced', id);
  return { ...(await bundledMechanism(id)), edit: (entry) => ({ ...entry, config, profile: source.profile }) };
}

describe('a migration with the real sandbox and signatures', () => {
  let host: Host;
  beforeAll(async () => {
    host = await sandboxedHost(await Promise.all(['raft', 'pbft', 'quorum', 'crdt', 'merkle-tree'].map(made)));
  });

  const start = async (mechanism: string): Promise<Cluster> => {
    const cluster = await startCluster({ host, mechanism, nodes: 4, workers: 'shared' });
    onTestFinished(() => cluster.stop({ drainMs: 0 }));
    return cluster;
  };

  it.each([
    ['raft', 'pbft'],
    ['pbft', 'raft'],
    ['raft', 'crdt'],
    ['crdt', 'raft'],
    ['quorum', 'raft'],
    ['merkle-tree', 'crdt'],
    ['quorum', 'quorum'],
    ['raft', 'quorum'],
  ])('%s to %s: keeps the data and accepts new writes', async (from, to) => {
    const cluster = await start(from);
    await cluster.propose({ key: 'color', value: 'blue' });
    await cluster.migrate({ mechanism: to }, { allowWeaker: true });
    expect(cluster.nodes.map((node) => cluster.fault(node)?.message ?? null)).toEqual([null, null, null, null]);
    expect(cluster.descriptor.id).toBe(to);
    expect(text((await cluster.read('color')).values[0])).toBe('blue');
    await cluster.propose({ key: 'color', value: 'red' });
    expect(text((await cluster.read('color')).values[0])).toBe('red');
  });

  it('quorum to crdt is refused with a reason, even with consent, and the cluster keeps running', async () => {
    const cluster = await start('quorum');
    await cluster.propose({ key: 'color', value: 'blue' });
    const refusal = { code: 'HS-2053', message: expect.stringContaining('only a total-order mechanism can reconcile') };
    await expect(cluster.migrate({ mechanism: 'crdt' }, { allowWeaker: true })).rejects.toMatchObject(refusal);
    expect(cluster.descriptor.id).toBe('quorum');
    expect(text((await cluster.read('color')).values[0])).toBe('blue');
  });
});
