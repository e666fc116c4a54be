// @module-tag slow
import { expect, it, onTestFinished, vi } from 'vitest';
import { Store } from '@hypersync/state';
import { inWorld, type World } from '../../../../../test/world/world.ts';

const NODES = ['n1', 'n2', 'n3'];
const STORE = { nodes: NODES };
const SMALL_CRDT = { mechanism: 'crdt', config: { maxStateBytes: 1_048_576 } };

const put = (world: World, key: string | Uint8Array, size = 1, lease = 0) =>
  world.node('n1').store.execute({ type: 'put', key: Buffer.from(key), value: new Uint8Array(size), lease });

const appliedEverywhere = (world: World) => Promise.all(NODES.map((id) => world.node(id).readBarrier()));

/** Watches the method that loads the whole state into memory. */
function spyOnExport() {
  const spy = vi.spyOn(Store.prototype, 'entries');
  onTestFinished(() => spy.mockRestore());
  return spy;
}

it('a plan that leaves total order lists the operations that it loses', () =>
  inWorld({ ...STORE, mechanisms: ['raft', 'paxos', 'crdt'] }, async (world) => {
    const { store, migration } = world.node('n1');
    await store.execute({ type: 'grant', lease: 7, ttlSeconds: 600 });
    await put(world, 'held', 1, 7);
    expect((await migration.plan({ mechanism: 'paxos' })).move).toEqual({ kind: 'direct' });
    const { move, problem } = await migration.plan({ mechanism: 'crdt' });
    expect(problem).toBeNull();
    expect(JSON.stringify(move)).toMatch(/consent.*transactions.*leases \(1 now.*permanent.*revisions.*watches.*locks/);
  }));

it.each([
  ['is too large', 'big', 600_000, /1.14 MiB.*only 1 MiB/],
  ['has a long key', 'k'.repeat(241), 1, /key of 241 bytes/],
  ['has a key that is not text', Uint8Array.of(0xff), 1, /key of 1 bytes.*UTF-8/],
])('the preflight refuses a state that %s without loading it', async (_, key, size, problem) => {
  await inWorld({ ...STORE, mechanisms: ['raft', 'crdt'] }, async (world) => {
    const exported = spyOnExport();
    await put(world, 'first', 600_000);
    await put(world, key, size);
    await appliedEverywhere(world);
    expect((await world.node('n1').migration.plan(SMALL_CRDT)).problem).toMatch(problem);
    expect(exported).not.toHaveBeenCalled();
  });
});

it('the preflight names a value that only the built-in store can hold', () =>
  inWorld({ nodes: NODES, mechanisms: ['raft', 'crdt'] }, async (world) => {
    await put(world, 'large', 1_400_000);
    await appliedEverywhere(world);
    const { problem } = await world.node('n1').migration.plan({ mechanism: 'crdt' });
    expect(problem).toMatch(/value of 1400000 bytes.*"large".*only values of up to 1 MiB/);
  }));

it('a state that outgrows the target after the preflight stays with its mechanism, and is not loaded', () =>
  inWorld({ ...STORE, mechanisms: ['raft', 'crdt'] }, async (world) => {
    const node = world.node('n1');
    await put(world, 'first', 600_000);
    const exported = spyOnExport();
    const { driver } = node.member;
    const seal = driver.seal.bind(driver);
    driver.seal = async (...args) => {
      await put(world, 'second', 600_000);
      exported.mockClear();
      return seal(...args);
    };
    await expect(node.migration.start(SMALL_CRDT, { allowWeaker: true })).rejects.toThrow('grew too large');
    expect(exported).not.toHaveBeenCalled();
    expect([node.epoch.mechanism, node.store.status?.keys]).toEqual(['raft', 2]);
  }));

it('a migration to approximate agreement carries over only the agreed point', () =>
  inWorld({ ...STORE, nodes: [...NODES, 'n4'], mechanisms: ['raft', 'riemannian-barycenter'] }, async (world) => {
    const exported = spyOnExport();
    await put(world, 'other');
    await world.node('n1').propose({ key: 'value', value: '[1, 0, 0]' });
    await world.migrate({ mechanism: 'riemannian-barycenter' }, { allowWeaker: true });
    expect(world.node('n1').member.genesis.transferred).toMatchObject({ entries: [{ key: 'value' }] });
    expect(exported).not.toHaveBeenCalled();
  }));

it.each([
  ['a quota', { store: { quotaBytes: 65_536 } }],
  ['a quota derived from maxSnapshotBytes', { config: { maxSnapshotBytes: 1_048_576 } }],
])('a migration cannot lower %s below the size of the state', async (_, change) => {
  await inWorld({ nodes: NODES, mechanisms: ['raft', 'paxos'] }, async (world) => {
    const node = world.node('n1');
    await node.propose({ key: 'big', value: new Uint8Array(900_000) });
    const target = { mechanism: 'paxos', ...change };
    await expect(node.migration.start(target)).rejects.toThrow('exceeds the new quota');
    await node.propose({ key: 'big', value: null });
    await appliedEverywhere(world);
    expect((await node.migration.start(target)).to.mechanism).toBe('paxos');
  });
});
