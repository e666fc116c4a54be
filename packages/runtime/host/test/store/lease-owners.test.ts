import { planForProcess } from '@hypersync/base/memory-plan';
import { alternativeLeaseId, encodeSavedEntry, encodeSavedLease, prefixRange } from '@hypersync/kv-model';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeCommand, GEOMETRY, memoryBlobs, throwIfRefused, type Command } from '@hypersync/state';
import { StoreState } from '../../../state/src/kv/store-state.ts';
import { inWorld } from '../../../../../test/world/world.ts';
import { DEFAULT_RULES, Replica } from '../../../state/test/replica.ts';

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const grant = (lease: number) => ({ type: 'grant', lease, ttlSeconds: 3600 }) as const;
const ACME = { actor: { owner: 'tenant:acme' }, timeoutMs: 60_000 };
const OTHER = { actor: { owner: 'tenant:other' }, timeoutMs: 60_000 };
const BEGIN = { type: 'restore-begin', id: 9, exact: true, revision: 1 } as const;
const DECLARE = { type: 'restore-chunk', id: 9, offset: 0, bytes: encodeSavedLease(7, 60, 'tenant:acme') } as const;

function replicaAt(featureVersion: number) {
  const replica = new Replica(GEOMETRY, { ...DEFAULT_RULES, featureVersion });
  onTestFinished(() => replica.store.close());
  return { replica, run: (command: Command) => throwIfRefused(replica.apply(encodeCommand(command))) };
}

it('a lease from an old epoch has no owner, and a later lease keeps its owner through a state transfer, a migration and a restart', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4'];
  const options = { nodes, featureVersion: 2, geometry: { bytes: 2048, records: 16 }, mechanisms: ['raft', 'pbft'] };
  return inWorld({ ...options, config: { retainedBytes: 0 } }, async (world) => {
    const { store } = world.node('n1');
    const expectOwnersAt = async (id: string): Promise<void> => {
      const at = world.node(id).store;
      expect((await at.execute({ type: 'leases' }, ACME)).leases).toMatchObject([{ lease: 1 }, { lease: 2 }]);
      expect((await at.execute({ type: 'leases' }, OTHER)).leases).toMatchObject([{ lease: 1 }]);
      await expect(at.execute({ type: 'revoke', lease: 2 }, OTHER)).rejects.toThrow('Lease 2 does not exist');
    };
    await store.execute(grant(1));
    await world.migrate({ mechanism: 'raft', featureVersion: 5, config: { retainedBytes: 0 } }, {});
    let transfers = 0;
    world.onEvent = ({ type }) => void (transfers += Number(type === 'state-transfer'));
    world.separate(['n4']);
    await store.execute(grant(2), ACME);
    for (let i = 0; i < 100; i++) await store.execute({ type: 'put', key: bytes('k'), value: bytes('v') }, ACME);
    world.heal();
    await expectOwnersAt('n4');
    expect(transfers).toBeGreaterThan(0);
    await world.migrate({ mechanism: 'pbft' }, {});
    await world.restart('n2');
    await expectOwnersAt('n2');
  });
});

it('a checkpoint in the middle of a restore keeps the owners that it has declared', () => {
  const { replica, run } = replicaAt(3);
  run(BEGIN);
  run(DECLARE);
  const meta = replica.store.state.encode();
  const decoded = StoreState.decode(
    { blobs: memoryBlobs(), geometry: GEOMETRY, plan: planForProcess(), now: () => 0 },
    meta,
    [],
  );
  expect(Buffer.from(meta).includes('tenant:acme')).toBe(true);
  expect(decoded.encode()).toEqual(meta);
});

describe('a merging restore of lease 7', () => {
  const unversioned = { createRevision: 0, modRevision: 0, version: 0 };
  const entry = encodeSavedEntry({ key: bytes('saved'), value: bytes('v'), ...unversioned, lease: 7, ttlSeconds: 60 });
  const [acme, other] = [ACME.actor.owner, OTHER.actor.owner];

  /** The live leases are granted after the upload, and the commit is applied to a checkpoint. */
  async function merge(featureVersion: number, saved: string | undefined, live: Readonly<Record<number, string>>) {
    const { replica, run } = replicaAt(featureVersion);
    const upload = Buffer.concat(saved === undefined ? [entry] : [encodeSavedLease(7, 60, saved), entry]);
    run({ ...BEGIN, exact: false });
    run({ ...DECLARE, bytes: upload });
    for (const [id, owner] of Object.entries(live)) run({ ...grant(Number(id)), ...(owner && { actor: { owner } }) });
    run({ type: 'put', key: bytes('live'), value: bytes('v'), lease: 7 });
    replica.capture();
    await replica.write();
    await replica.reopen();
    run({ type: 'restore-commit', id: 9, length: upload.length });
    const { keyspace, leases } = replica.store.state;
    return [...leases.values()].map(({ id, owner }) => ({ id, owner, keys: keyspace.leased(id) }));
  }

  it.each([
    [acme, other],
    [acme, ''],
    ['', other],
  ])('of "%s" stays apart from that of "%s"', async (saved, live) => {
    expect(await merge(3, saved, { 7: live })).toEqual([
      { id: 7, owner: live, keys: ['live'] },
      { id: alternativeLeaseId(7, saved), owner: saved, keys: ['saved'] },
    ]);
  });

  it('passes over an alternative ID that is taken too', async () => {
    const taken = alternativeLeaseId(7, acme);
    const leases = await merge(3, acme, { 7: other, [taken]: other });
    expect(leases.at(-1)).toEqual({ id: taken + 1, owner: acme, keys: ['saved'] });
  });

  it.each([
    ['has the same owner', 3, acme, acme],
    ['is not declared, as by release 0.2.0', 3, undefined, acme],
    ['is at feature version 2', 2, undefined, ''],
  ])('joins the live one if it %s', async (_case, featureVersion, saved, owner) => {
    expect(await merge(featureVersion, saved, { 7: owner })).toEqual([{ id: 7, owner, keys: ['live', 'saved'] }]);
  });
});

it('a revocation is refused as a whole if a key is outside what its actor may delete', () => {
  const { replica, run } = replicaAt(3);
  run(grant(1));
  for (const key of ['a/1', 'b/1']) run({ type: 'put', key: bytes(key), value: bytes('v'), lease: 1 });
  const revoke = (...prefixes: string[]): void =>
    run({ type: 'revoke', lease: 1, actor: { ...ACME.actor, deletable: prefixes.map(bytes).map(prefixRange) } });
  expect(() => revoke('a/')).toThrow('may not delete');
  expect(replica.store.state.keyspace.usage.keys).toBe(2);
  revoke('a/', 'b/');
  expect(replica.store.state.keyspace.usage.keys).toBe(0);
});

it('feature version 2 refuses actors and declared leases, as release 0.2.0 does', () => {
  const { replica, run } = replicaAt(2);
  expect(() => run({ ...grant(1), actor: ACME.actor })).toThrow('not a valid store request');
  run({ ...grant(1), holdsHistory: true });
  run(BEGIN);
  expect(replica.store.state.leases.hasOwners).toBe(false);
  expect(() => run(DECLARE)).toThrow('invalid');
});
