// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HyperSyncError } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { collectGarbage } from '@hypersync/testkit';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { replace } from '../../../../../test/world/virtual-clock.ts';
import type { Host } from '../../src/plugins/host.ts';
import { createNode } from '../../src/create-node.ts';
import { durableStorage } from '../../src/datadir/durable-storage.ts';
import { EpochMember } from '../../src/member/epoch-member.ts';
import type { NodeDeps } from '../../src/runner/deps.ts';
import { reportOf } from '../../src/node/report.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { faultyNodes } from '../faulty-nodes.ts';
import { startNodes } from '../running-nodes.ts';

/**
 * Fails one call of n3's plugin, after skipping `after` calls of that operation, as on a briefly overloaded machine.
 */
function failsOnce(
  mechanism: string,
  operation: string,
  after: number,
): (id: string, parts: NodeDeps) => Partial<NodeDeps> {
  let calls = 0;
  return (id, { openRealm }) => ({
    openRealm: async (plugin) => {
      const realm = await openRealm(plugin);
      if (id !== 'n3' || plugin.id !== mechanism) return realm;
      return {
        release: realm.release,
        call: (asked, request) => {
          if (asked !== operation || calls++ !== after) return realm.call(asked, request);
          return Promise.reject(new HyperSyncError('HS-2010', `${operation} did not return in time.`));
        },
      };
    },
  });
}

it('a node does not keep the members of ended epochs in memory', async () => {
  const host = await fixtureHost([await realMechanism('raft'), await realMechanism('paxos')]);
  const loaded: WeakRef<EpochMember>[] = [];
  const { load } = EpochMember.prototype;
  // A spy would keep each member alive.
  const restore = replace(EpochMember.prototype, 'load', function (this: EpochMember) {
    loaded.push(new WeakRef(this));
    return load.call(this);
  });
  onTestFinished(restore);
  const countMembers = (): number => {
    collectGarbage();
    return loaded.filter((member) => member.deref() !== undefined).length;
  };
  await using running = await startNodes({ host, mechanism: 'raft', nodes: 1 });
  for (const mechanism of ['paxos', 'raft']) await running.nodes[0]!.migration.start({ mechanism });
  expect(loaded.length).toBeGreaterThanOrEqual(3);
  await expect.poll(countMembers, { interval: 500 }).toBe(1);
});

it('a member whose mechanism is not running does not count toward fault tolerance', async () => {
  const host = await fixtureHost([await realMechanism('raft')]);
  let isBroken = false;
  await using nodes = await faultyNodes(host, 'raft', (id, { openRealm }) => ({
    openRealm: async (plugin) => {
      const realm = await openRealm(plugin);
      const broken = new HyperSyncError('HS-2010', 'The plugin does not answer.');
      const call: typeof realm.call = (...asked) =>
        isBroken && id === 'n3' ? Promise.reject(broken) : realm.call(...asked);
      return { release: realm.release, call };
    },
  }));
  const [first, , third] = nodes;
  const seen = async () => {
    const { members, mayStillFail } = await reportOf(first);
    return { mayStillFail, problem: members.at(-1)?.peer?.problem };
  };
  await first.propose({ key: 'color', value: 'blue' });
  await expect.poll(seen).toEqual({ mayStillFail: 1, problem: null });
  isBroken = true;
  await first.propose({ key: 'color', value: 'green' });
  await expect
    .poll(seen)
    .toEqual({ mayStillFail: 0, problem: 'its mechanism is not running, or it is still fetching the state' });
  expect(await reportOf(third)).toMatchObject({ mayStillFail: 0, fault: { code: 'HS-2010' } });
  isBroken = false;
  await expect.poll(seen).toEqual({ mayStillFail: 1, problem: null });
});

it('a node restarts although convictions have left fewer members than the minimum cluster size', async () => {
  const host = await fixtureHost([await realMechanism('raft', { minNodes: 4 })]);
  const dataDir = mkdtempSync(join(tmpdir(), 'hypersync-present-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const members = ['a', 'b', 'c'].map((id) => ({ id, address: '127.0.0.1:1', weight: 1, publicKey: '' }));
  const storage = await durableStorage(dataDir, 'a');
  const epoch = { number: 2, mechanism: 'raft', config: {}, members };
  await storage.begin({ genesis: { epoch, transferred: { kind: 'nothing' } }, offer: null });
  const bindAddress = `127.0.0.1:${await freePort()}`;
  const options = { host, nodeId: 'a', bindAddress, peers: [], mechanism: 'raft', credentials: null };
  const node = await createNode({ ...options, dataDir }).start();
  expect(node.epoch.members).toHaveLength(3);
  await node.stop({ drainMs: 0 });
  const founded = createNode({ ...options, dataDir: join(dataDir, 'another') }).start();
  await expect(founded).rejects.toMatchObject({ code: 'HS-2014' });
});

describe('an epoch transition', () => {
  let host: Host;
  beforeAll(async () => {
    host = await fixtureHost(await Promise.all(['raft', 'paxos', 'crdt', 'quorum'].map((id) => realMechanism(id))));
  });

  it.each([
    ['paxos', 'create', 0],
    ['crdt', 'inherit', 1], // after the trial import of the preflight
    ['crdt', 'inherit', 2], // and after the one at the end of the epoch
  ])('is retried if the mechanism fails to start (%s, %s)', async (mechanism, operation, after) => {
    await using nodes = await faultyNodes(host, 'raft', failsOnce(mechanism, operation, after));
    const [first, , third] = nodes;
    await first.propose({ key: 'color', value: 'blue' });
    await first.migration.start({ mechanism }, { allowWeaker: true });
    expect(await third.until(() => third.epoch.number === 2 && third.isReady, 20_000)).toBe(true);
    expect((await third.read('color', { timeoutMs: 20_000 })).values).toHaveLength(1);
  });

  it('offers the state even if the mechanism fails its first start', async () => {
    await using nodes = await faultyNodes(host, 'quorum', failsOnce('raft', 'create', 0));
    const third = nodes[2];
    await third.propose({ key: 'color', value: 'blue' });
    const target = { mechanism: 'raft', members: third.epoch.members.slice(2) };
    await third.migration.start(target, { allowWeaker: true, timeoutMs: 15_000 });
    expect((await third.read('color')).values).toHaveLength(1);
  });

  it('never restarts the previous epoch once the application has the state of the next', async () => {
    const tried = Promise.withResolvers<void>();
    await using nodes = await faultyNodes(host, 'raft', (id, { network }) => {
      if (id !== 'n3') return {};
      return {
        // This node receives no mechanism messages, so it misses the end of the epoch.
        network: (handlers) =>
          network({
            ...handlers,
            message: (...delivery) => {
              if (delivery[1] === 0) handlers.message(...delivery);
            },
          }),
        record: async (realm, _plugin, epoch) => {
          if (epoch === 1) return realm;
          tried.resolve();
          throw new HyperSyncError('HS-2027', 'no space left');
        },
      };
    });
    await nodes[0].migration.start({ mechanism: 'raft' });
    await tried.promise;
    await expect(nodes[2].restart()).rejects.toMatchObject({ message: 'The cluster has moved on to epoch 2.' });
  });

  it('waits for a new member that reuses the name of an unreachable one', async () => {
    let isGone = false;
    await using nodes = await faultyNodes(host, 'raft', (self, { network }) => ({
      network: async (handlers) => {
        const transport = await network(handlers);
        const peers = transport.peers.bind(transport);
        const send = transport.send.bind(transport);
        const misses = (id: string): boolean => isGone && self === 'n1' && id === 'n3';
        transport.peers = () =>
          peers().map((peer) => (misses(peer.id) ? { ...peer, connected: false, suspected: true } : peer));
        transport.send = (to, ...message) => !misses(to) && send(to, ...message);
        return transport;
      },
    }));
    const [first] = nodes;
    const { members } = first.epoch;
    await first.migration.start({ mechanism: 'raft', members: members.slice(0, 2) });
    isGone = true;
    const plan = first.migration.plan({ mechanism: 'raft', members });
    await first.propose({ key: 'color', value: 'blue' });
    isGone = false;
    expect((await plan).problem).toBeNull();
  });

  it('delivers the messages that faster members sent early', async () => {
    const early = Promise.withResolvers<Buffer>();
    const steps: Buffer[] = [];
    await using nodes = await faultyNodes(host, 'raft', (id, { network, storage, openRealm }) => {
      if (id !== 'n3') return {};
      let heard = 0;
      return {
        network: (handlers) =>
          network({
            ...handlers,
            message: (from, channel, bytes, lane) => {
              if (channel === 2) early.resolve(Buffer.from(bytes));
              if (channel !== 2 || heard++ === 0) handlers.message(from, channel, bytes, lane);
            },
          }),
        storage: {
          ...storage,
          begin: async (entry) => {
            if (entry.genesis.epoch.number === 2) await early.promise;
            return storage.begin(entry);
          },
        },
        openRealm: async (plugin) => {
          const { release, call } = await openRealm(plugin);
          const noting: typeof call = (operation, request) => {
            if (operation === 'step') steps.push(Buffer.from(request));
            return call(operation, request);
          };
          return { release, call: noting };
        },
      };
    });
    await nodes[0].migration.start({ mechanism: 'raft' });
    const delivery = await early.promise;
    await expect.poll(() => steps.some((step) => step.includes(delivery)), { timeout: 5000 }).toBe(true);
  });

  it('drops the previous epoch on the last member to enter the next', async () => {
    const turn = Promise.withResolvers<void>();
    const retired: string[] = [];
    // These members are silent after the epoch ends, so none of them announces its epoch again.
    await using nodes = await faultyNodes(host, 'quorum', (self, { storage }) => ({
      storage: {
        ...storage,
        async begin(entry) {
          if (self === 'n3' && entry.genesis.epoch.number === 2) await turn.promise;
          await storage.begin(entry);
        },
        retire: async () => void retired.push(self),
      },
    }));
    const [first, second, last] = nodes;
    await first.migration.start({ mechanism: 'raft' });
    await second.until(() => second.epoch.number === 2, 20_000);
    await last.until(() => last.member.sealed, 20_000);
    turn.resolve();
    await expect.poll(() => retired).toContain('n3');
  });
});
