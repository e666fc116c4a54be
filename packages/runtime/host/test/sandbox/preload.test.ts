import { beforeEach, expect, it } from 'vitest';
import { codes, HyperSyncError } from '@hypersync/base';
import { AbiWriter, decodeInit, encodeProblems } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import { MemoryDisk } from '@hypersync/storage';
import type { AdmittedPlugin } from '../../src/plugins/admission.ts';
import type { Epoch } from '../../src/epoch/epoch.ts';
import { Preloader } from '../../src/runner/preload.ts';

const pluginOf = (id: string, guarantee: string) =>
  ({ id, descriptor: { guarantee }, entry: { config: {} } }) as AdmittedPlugin;
const [raft, paxos] = [pluginOf('raft', 'total-order'), pluginOf('paxos', 'total-order')];
const epoch = (number: number): Epoch => ({ number, mechanism: 'raft', config: {}, members: [] });

/** Fake realms and disks. As on a real disk, an epoch's log can be open only once. */
class World {
  readonly logs = new Set<number>();
  readonly realms = new Set<AdmittedPlugin>();
  readonly capacities: number[] = [];
  opened = 0;
  isFull = false;
  /** The operations called on any realm. The one named by `fails` throws. */
  readonly calls: string[] = [];
  fails = '';
  failsCheck = (_config: Readonly<Record<string, unknown>>): boolean => false;
  /** The settings of each check. A warm-up alone is not listed. */
  readonly checked: unknown[] = [];
  readonly preloader = new Preloader({
    openRealm: async (plugin, stateBytes = 0): Promise<Realm> => {
      this.capacities.push(stateBytes);
      this.realms.add(plugin);
      const call = async (operation: string, request: Uint8Array): Promise<Uint8Array> => {
        this.calls.push(operation);
        const rehearsal = operation === 'rehearse' ? decodeInit(request) : null;
        if (rehearsal?.image.size === 0) this.checked.push(rehearsal.init.config);
        if (rehearsal !== null && this.failsCheck(rehearsal.init.config))
          throw new HyperSyncError(codes.pluginCheckFailed, 'It has failed.');
        if (operation === this.fails) throw new Error(`no ${operation}`);
        const writer = new AbiWriter(1024);
        encodeProblems(writer, []);
        return writer.written();
      };
      return { call, release: async () => void this.realms.delete(plugin) };
    },
    openDisk: async (number) => {
      if (this.isFull) throw new Error('no space');
      if (this.logs.has(number)) throw new Error(`log ${number} is in use`);
      this.logs.add(number);
      this.opened++;
      const disk = new MemoryDisk();
      return Object.assign(disk, { close: async () => void this.logs.delete(number) });
    },
  });
}

let world: World;
beforeEach(async () => {
  world = new World();
  // Open the current epoch, whose log is not counted.
  await world.preloader.openDisk(1);
  world.logs.clear();
  world.opened = 0;
});

it('reuses a preloaded realm only if it has room for the state', async () => {
  const crdt = pluginOf('crdt', 'convergent');
  await world.preloader.preload(crdt, { ...epoch(2), config: { maxStateBytes: 100 } });
  await world.preloader.preload(crdt, { ...epoch(2), config: { maxStateBytes: 500 } });
  await world.preloader.openRealm(crdt, 3000);
  await world.preloader.openRealm(crdt, 1000);
  expect(world.capacities).toEqual([200, 1000, 3000]);
});

it('creates the next log in advance, once for concurrent callers', async () => {
  await Promise.all([world.preloader.preload(raft, epoch(2)), world.preloader.preload(raft, epoch(2))]);
  expect([...world.logs]).toEqual([2]);
  await world.preloader.openDisk(2);
  expect(world.opened).toBe(1);
});

it('uses the log that was created for a skipped epoch, if a later epoch continues that log', async () => {
  await world.preloader.preload(raft, epoch(2));
  await world.preloader.openDisk(3, 2);
  expect(world.opened).toBe(1);
});

it('closes the log that was created for a skipped epoch, if the later epoch has its own', async () => {
  await world.preloader.preload(raft, epoch(2));
  await world.preloader.openDisk(3);
  expect([...world.logs]).toEqual([3]);
});

it('creates no log for later epochs', async () => {
  for (const number of [3, 4, 5]) await world.preloader.preload(raft, epoch(number));
  expect(world.opened).toBe(0);
});

it('creates no log for an epoch that has started in the meantime', async () => {
  const late = world.preloader.preload(raft, epoch(2));
  await world.preloader.openDisk(2);
  await late;
  await world.preloader.preload(raft, epoch(2));
  expect(world.opened).toBe(1);
});

it('lets a restarting member reopen the current log', async () => {
  await world.preloader.openDisk(1);
  await world.preloader.preload(raft, epoch(2));
  world.logs.delete(1);
  await world.preloader.openDisk(1);
  expect([...world.logs].toSorted((a, b) => a - b)).toEqual([1, 2]);
});

it('reports a full disk at once, and tries again on the next call', async () => {
  world.isFull = true;
  await expect(world.preloader.preload(raft, epoch(2))).rejects.toThrow('no space');
  world.isFull = false;
  await world.preloader.preload(raft, epoch(2));
  expect([...world.logs]).toEqual([2]);
});

it('releases preloaded resources that are no longer needed', async () => {
  await world.preloader.preload(raft, epoch(2));
  await world.preloader.preload(paxos, epoch(2));
  expect([...world.realms]).toEqual([paxos]);
  await world.preloader.drop();
  expect([world.realms.size, world.logs.size]).toEqual([0, 0]);
});

it('warms up once for concurrent callers, and not for an epoch that is running', async () => {
  await Promise.all([world.preloader.preload(raft, epoch(2)), world.preloader.preload(raft, epoch(2))]);
  expect(world.calls.filter((operation) => operation === 'rehearse')).toHaveLength(1);
  await world.preloader.openRealm(raft);
  await world.preloader.openDisk(2);
  await world.preloader.preload(raft, epoch(2));
  expect(world.calls.filter((operation) => operation === 'rehearse')).toHaveLength(1);
});

it('checks each new mechanism or setting, but not a change of members', async () => {
  const current = epoch(1);
  const members = [{ id: 'a', weight: 1, address: '', publicKey: '' }];
  await world.preloader.preload(raft, { ...epoch(2), members }, { current });
  expect(world.checked).toEqual([]);
  for (const leaseMs of [1, 2, 2])
    await world.preloader.preload(raft, { ...epoch(2), config: { leaseMs } }, { current });
  await world.preloader.preload(paxos, { ...epoch(2), mechanism: 'paxos' }, { current });
  expect(world.checked).toEqual([{ leaseMs: 1 }, { leaseMs: 2 }, {}]);
});

it('checks a mechanism with its own state in a realm that will not serve', async () => {
  const crdt = pluginOf('crdt', 'convergent');
  await world.preloader.preload(crdt, { ...epoch(2), mechanism: 'crdt' }, { current: epoch(1) });
  expect([world.capacities.length, world.checked.length]).toEqual([2, 1]);
});

it('refuses settings that fail the check, unless the running plugin fails it with its present ones too', async () => {
  const [current, next] = [epoch(1), { ...epoch(2), config: { leaseMs: 1 } }];
  world.failsCheck = (config) => 'leaseMs' in config;
  await expect(world.preloader.preload(raft, next, { current })).rejects.toMatchObject({ code: 'HS-2099' });
  world.failsCheck = () => true;
  await world.preloader.preload(raft, next, { current });
  const migration = world.preloader.preload(paxos, { ...next, mechanism: 'paxos' }, { current });
  await expect(migration).rejects.toMatchObject({ code: 'HS-2099' });
});

it('reports a failed warm-up and discards its realm', async () => {
  world.fails = 'rehearse';
  await expect(world.preloader.preload(raft, epoch(2))).rejects.toThrow('no rehearse');
  expect(world.realms.size).toBe(0);
  world.fails = '';
  await world.preloader.preload(raft, epoch(2));
  expect([...world.realms]).toEqual([raft]);
});

it('opens nothing for a request that arrives while the node stops', async () => {
  const stopped = new HyperSyncError(codes.clusterStopped, 'The node has been stopped.');
  await world.preloader.close(stopped);
  await expect(world.preloader.preload(raft, epoch(2))).rejects.toBe(stopped);
  await expect(world.preloader.check(raft, epoch(2))).rejects.toBe(stopped);
  expect([world.realms.size, world.opened]).toEqual([0, 0]);
});

it('leaves nothing open if the node stops in the middle of a request', async () => {
  const stopped = new HyperSyncError(codes.clusterStopped, 'The node has been stopped.');
  const request = expect(world.preloader.preload(raft, epoch(2))).rejects.toBe(stopped);
  await world.preloader.close(stopped);
  await request;
  expect([world.realms.size, world.logs.size]).toEqual([0, 0]);
});
