// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { prefixRange, type KeepAliveRequest } from '@hypersync/kv-model';
import { expect, it, onTestFinished } from 'vitest';
import { encodeCommand, GEOMETRY, throwIfRefused, type Command, type EpochRules } from '@hypersync/state';
import type { NodeStore } from '../../src/node/node-store.ts';
import { inWorld } from '../../../../../test/world/world.ts';
import { DEFAULT_RULES, Replica } from '../../../state/test/replica.ts';

const PATIENT = { timeoutMs: 60_000 };
const RELEASE = { type: 'revoke', lease: 1, holderStopped: true } as const;

/** Uses the global timer, which the simulation replaces. */
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

function claimOf(lease: number, fencingToken: number, key = `job/${lease}`): KeepAliveRequest {
  return { type: 'keep-alive', lease, claim: { key: toUtf8(key), fencingToken, isHolder: false } };
}

function replicaWith(rules: Partial<EpochRules> = {}) {
  const replica = new Replica(GEOMETRY, { ...DEFAULT_RULES, featureVersion: 3, ...rules });
  onTestFinished(() => replica.store.close());
  const run = (command: Command, proposer?: string) => throwIfRefused(replica.apply(encodeCommand(command), proposer));
  const hold = (lease: number, key = `job/${lease}`): void => {
    run({ type: 'grant', lease, ttlSeconds: 60, actor: { owner: 'tenant:acme' } });
    run({ type: 'put', key: toUtf8(key), value: toUtf8(''), lease });
    run(claimOf(lease, replica.store.state.keyspace.state.revision, key));
  };
  return { replica, run, hold, leases: replica.store.state.leases };
}

it('a claim outlasts its lease through a migration and a restart of all members, and ends after one TTL', () => {
  const nodes = ['n1', 'n2', 'n3', 'n4'];
  return inWorld({ nodes, mechanisms: ['raft', 'pbft'] }, async (world) => {
    const store = (): NodeStore => world.node('n1').store;
    const contend = async (lease: number): Promise<string | undefined> => {
      await store().execute({ type: 'grant', lease, ttlSeconds: 60 }, PATIENT);
      const put = { type: 'put', key: toUtf8(`job/${lease}`), value: toUtf8(''), lease } as const;
      const { revision } = await store().execute(put, PATIENT);
      const { claim } = await store().execute(claimOf(lease, revision), PATIENT);
      await store().execute({ type: 'revoke', lease }, PATIENT);
      return claim?.state;
    };
    expect(await contend(1)).toBe('held');
    await sleep(30_000);
    await world.migrate({ mechanism: 'pbft' }, {});
    for (const id of nodes) await world.restart(id);
    await sleep(15_000);
    expect(await contend(2)).toBe('blocked');
    await sleep(30_000);
    expect(await contend(3)).toBe('held');
  });
});

it('the votes that expire a lease also end its claim, but too few or outdated ones do not', () => {
  const { run, hold, leases } = replicaWith({ mayExpire: (voters) => voters.length >= 2 });
  hold(1);
  const { renewals } = leases.require(1);
  for (const voter of ['a', 'b']) run({ type: 'expire', leases: [{ id: 1, renewals: renewals - 1 }] }, voter);
  run({ type: 'expire', leases: [{ id: 1, renewals }] }, 'a');
  expect([leases.size, leases.claims.size]).toEqual([1, 1]);
  run({ type: 'expire', leases: [{ id: 1, renewals }] }, 'b');
  expect([leases.size, leases.claims.size]).toEqual([0, 0]);
});

it('a checkpoint keeps the claims and the revision of the last exact restore', async () => {
  const { replica, run, hold, leases } = replicaWith();
  hold(1);
  run({ type: 'restore-begin', id: 9, exact: true, revision: 99 });
  run({ type: 'restore-commit', id: 9, length: 0 });
  replica.capture();
  await replica.write();
  await replica.reopen();
  const { claims } = replica.store.state.leases;
  expect([claims.restoredAt, ...claims.values()]).toEqual([100, leases.claims.find(1)]);
});

it('only its owner releases a claim, with the right to delete the key', () => {
  const { run, hold, leases } = replicaWith();
  const release = (owner: string, prefix: string): void =>
    run({ ...RELEASE, actor: { owner, deletable: [prefixRange(toUtf8(prefix))] } });
  hold(1);
  run({ type: 'revoke', lease: 1 });
  expect(() => release('tenant:other', 'job/')).toThrow('does not exist');
  expect(() => release('tenant:acme', 'other/')).toThrow('may not delete');
  expect(leases.claims.size).toBe(1);
  release('tenant:acme', 'job/');
  expect(leases.claims.size).toBe(0);
});

it('a claim needs a key with its lease and its fencing token', () => {
  const { replica, run, leases } = replicaWith();
  for (const lease of [1, 2]) run({ type: 'grant', lease, ttlSeconds: 60 });
  run({ type: 'put', key: toUtf8('job/1'), value: toUtf8(''), lease: 1 });
  const { revision } = replica.store.state.keyspace.state;
  for (const claim of [claimOf(2, revision), claimOf(2, revision, 'job/1'), claimOf(1, revision + 1)]) run(claim);
  expect(leases.claims.size).toBe(0);
});

it('the keys of all claims are limited to 16 MiB', () => {
  const { run, hold } = replicaWith();
  const holdLongKey = (lease: number): void => hold(lease, `${lease}/`.padEnd(4096, 'a'));
  for (let lease = 1; lease <= 4096; lease++) holdLongKey(lease);
  expect(() => holdLongKey(5000)).toThrow('16777216 bytes');
  run(RELEASE);
  holdLongKey(5001);
});

it('feature version 2 refuses claims and releases in the log, as release 0.2.0 does', () => {
  const { run } = replicaWith({ featureVersion: 2 });
  for (const command of [claimOf(1, 1), RELEASE]) expect(() => run(command)).toThrow('not a valid store request');
});
