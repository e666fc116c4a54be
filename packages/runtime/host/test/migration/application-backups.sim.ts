import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import type { KeyedValues } from '@hypersync/interface';
import { snapshotLines, type RulesContext, type StateMachine } from '@hypersync/state';
import { expect, it } from 'vitest';
import { eventually } from '../../../../../test/world/member.ts';
import {
  FOUR_NODES,
  inServedCluster,
  type ServedCluster,
  type ServedOptions,
  type SimulatedMember,
} from '../../../../../test/world/served-cluster.ts';

const PATIENT = { timeoutMs: 60_000 };
const MIB = 1024 * 1024;

/** Adds up its commands. Its snapshot names the version, and cannot be restored under another one. */
class Sum implements StateMachine {
  readonly applicationName: string;
  readonly ruleVersions: readonly number[];
  readonly padding: number;
  sum = 0;

  constructor({ name = 'sum', versions = [1], padding = 0 } = {}) {
    this.applicationName = name;
    this.ruleVersions = versions;
    this.padding = padding;
  }

  apply(command: Uint8Array): Uint8Array {
    this.sum += Number(fromUtf8(command));
    return toUtf8(String(this.sum));
  }

  read(): readonly Uint8Array[] {
    return [toUtf8(String(this.sum))];
  }

  snapshot({ version }: RulesContext): Uint8Array {
    return toUtf8(`${' '.repeat(this.padding)}${version} ${this.sum}`);
  }

  restore(snapshot: Uint8Array, { version }: RulesContext): void {
    const [saved, sum] = fromUtf8(snapshot).trim().split(' ').map(Number);
    this.sum = sum!;
    if (saved !== version) throw new Error(`a snapshot of version ${saved}`);
  }
}

class StreamingSum extends Sum {
  *snapshotChunks(context: RulesContext): Generator<Uint8Array> {
    const bytes = this.snapshot(context);
    for (let at = 0; at < bytes.length; at += MIB) yield bytes.subarray(at, at + MIB);
  }

  async restoreChunks(chunks: AsyncIterable<Uint8Array>, context: RulesContext): Promise<void> {
    this.restore(Buffer.concat(await Array.fromAsync(chunks)), context);
  }
}

class LoadingSum extends Sum {
  load(entries: readonly KeyedValues[]): void {
    this.sum = entries.reduce((sum, { values }) => sum + Number(fromUtf8(values[0]!)), 0);
  }
}

/** Saves backups that `Sum` rejects. */
class UnreadableSum extends Sum {
  override snapshot = (): Uint8Array => toUtf8(`9 ${this.sum}`);
  override restore = (): void => {};
}

function inCluster<T>(options: Partial<ServedOptions>, scenario: (cluster: ServedCluster) => Promise<T>): Promise<T> {
  return inServedCluster({ mechanisms: ['raft'], machine: () => new Sum(), ...options }, scenario);
}

const add = ({ node }: SimulatedMember, amount: number): Promise<unknown> => node.propose(String(amount), PATIENT);
const fileIn = ({ folder }: ServedCluster, name: string): string => readFileSync(join(folder, name), 'utf8');

async function expectSum(members: readonly SimulatedMember[], sum: number): Promise<void> {
  for (const member of members)
    expect(fromUtf8((await eventually(() => member.node.read('', PATIENT))).values[0]!)).toBe(String(sum));
}

/** Returns the backup of a cluster of one member, whose sum is 100. */
function backupOf(options: Partial<ServedOptions>): Promise<string> {
  return inCluster({ nodes: ['n1'], seed: 99, ...options }, async (cluster) => {
    await add(cluster.members[0], 100);
    await cluster.members[0].cli('snapshot save saved');
    return fileIn(cluster, 'saved');
  });
}

/** Returns a file as release 0.5.0 has saved it from `entries`. */
function savedEntries(amounts: readonly number[]): string {
  const entries = amounts.map((amount, i) => ({ key: `k${i}`, values: [toUtf8(String(amount))] }));
  const position = { class: 'total-order', epoch: 1, index: 3 } as const;
  return [...snapshotLines({ mechanism: 'raft', position, entries }, '2026-01-01T00:00:00.000Z')].join('');
}

it.each([
  ['raft', 'whole', Sum],
  ['raft', 'streamed', StreamingSum],
  ['pbft', 'whole', Sum],
])('under %s, a large %s snapshot reaches members that are down, restarted or added later', (mechanism, _, Machine) => {
  const machine = (): StateMachine => new Machine({ padding: 5 * MIB });
  return inCluster({ mechanisms: [mechanism], nodes: FOUR_NODES, joiners: ['n5'], machine }, async (cluster) => {
    const [n1, n2, n3] = cluster.members;
    const [n4, n5] = [cluster.member('n4'), cluster.member('n5')];
    await add(n1, 100);
    expect(await n2.cli('snapshot save saved')).toMatchObject({ application: { name: 'sum', version: 1 } });
    await add(n1, -60);
    await n4.kill();
    expect(await n1.cli('snapshot restore saved')).toMatchObject({ atomic: true, savedTo: 'dropped/1' });
    await expectSum([n1, n2, n3], 100);
    await add(n3, 1);
    for (const member of [n1, n2, n3]) await member.kill();
    for (const member of [n1, n2, n3, n4, n5]) await member.start();
    await expectSum([n1, n2, n3, n4], 101);
    await n1.cli(...cluster.addCommand('n5'));
    await expectSum([n5], 101);

    await n1.cli('snapshot', 'restore', cluster.write('replaced', cluster.world.droppedAt('n2').get(1)!.join('')));
    await expectSum(cluster.members, 40);
  });
});

it('a Byzantine cluster restores only if enough members are asked', () =>
  inCluster({ mechanisms: ['pbft'], nodes: FOUR_NODES }, async ({ members }) => {
    const [n1, n2] = members;
    await add(n1, 1);
    await n1.cli('snapshot save saved');
    await add(n1, 5);
    await expect(n1.cli(`snapshot restore saved --api ${n1.api}`)).rejects.toThrow('--partial');
    await expect(n1.cli(`snapshot restore saved --clients ${n1.clientAddress}`)).rejects.toThrow('2 members must');
    await expect(n1.cli('snapshot restore saved --partial')).rejects.toThrow('at least 2 members');
    await expectSum(members, 6);
    await Promise.all([n1, n2].map((member) => member.cli('snapshot restore saved --partial')));
    await expectSum(members, 1);
  }));

it('a restore survives a power cut of all members after the stop sign', () =>
  inCluster({}, async ({ members, world }) => {
    await add(members[0], 100);
    await members[0].cli('snapshot save saved');
    await add(members[0], 1);
    world.onEvent = ({ type }) => {
      if (type === 'sealed') for (const { id } of members) world.kill(id);
    };
    const restoring = members[0].run('snapshot restore saved');
    await world.waitFor(() => world.isDead('n1'), 60_000, 'no stop sign was decided');
    world.onEvent = () => {};
    for (const member of members) await member.kill();
    await restoring;
    for (const member of members.slice(1)) await member.start();
    await expectSum(members.slice(1), 100);
  }));

it('writes go on during a restore, and none takes effect twice', () =>
  inCluster({ audited: true }, async ({ members, folder }) => {
    const [n1, n2] = members;
    const retry = (): Promise<unknown> => n2.node.propose('7', { ...PATIENT, session: { id: 5, sequence: 1 } });
    await retry();
    await n1.cli('snapshot save saved');
    const restore = { isOver: false };
    const restoring = n1
      .cli(`snapshot restore saved --clients ${n1.clientAddress}`)
      .finally(() => (restore.isOver = true));
    while (!restore.isOver)
      await Promise.all(members.flatMap((member) => [add(member, 0), member.node.read('', PATIENT)]));
    await restoring;
    await expect(retry()).rejects.toMatchObject({ code: 'HS-2058' });
    await expectSum(members, 7);
    const audit = join(folder, 'cluster/n1/data/audit');
    const logged = (): string =>
      readdirSync(audit)
        .flatMap((name) => readFileSync(join(audit, name), 'utf8'))
        .join('');
    await eventually(() => expect(logged()).toMatch(/snapshot\.taken[^]*restore\.asked[^]*restore\.done/));
  }));

it('a new cluster does not repeat a write that the backup includes', async () => {
  const write = ({ node }: SimulatedMember): Promise<unknown> => node.propose('7', { session: { id: 5, sequence: 1 } });
  const saved = await inCluster({ nodes: ['n1'], seed: 99 }, async (cluster) => {
    await write(cluster.members[0]);
    await cluster.members[0].cli('snapshot save saved');
    return fileIn(cluster, 'saved');
  });
  await inCluster({}, async (cluster) => {
    await cluster.members[0].cli('snapshot', 'restore', cluster.write('saved', saved));
    await expect(write(cluster.members[1])).rejects.toMatchObject({ code: 'HS-2058' });
    await expectSum(cluster.members, 7);
  });
});

it('a backup of older rules is converted, if every member can read it', async () => {
  const saved = await backupOf({});
  const versions: Record<string, number[]> = { n1: [1, 2], n2: [1, 2], n3: [2] };
  await inCluster({ machine: (id) => new StreamingSum({ versions: versions[id]! }) }, async (cluster) => {
    const [n1, , n3] = cluster.members;
    cluster.write('saved', saved);
    await expect(n1.cli('snapshot restore saved')).rejects.toThrow(/Node \\"n3\\"[^]*version 1 of the/);
    await expect(n3.cli('snapshot restore saved')).rejects.toThrow('has 1 in ruleVersions');
    await expectSum(cluster.members, 0);
    versions['n3'] = [1, 2];
    await n3.kill();
    await n3.start();
    await n3.untilConnected();
    for (let restores = 0; restores < 2; restores++) {
      await n1.cli('snapshot restore saved');
      expect(n1.node.epoch.application).toMatchObject({ version: 2, streams: true });
      await expectSum(cluster.members, 100);
      await add(n1, 1);
    }
  });
});

it('a backup that the new rules cannot read once it is converted is refused', async () => {
  const saved = await backupOf({});
  class Picky extends Sum {
    override restore(snapshot: Uint8Array, context: RulesContext): void {
      super.restore(snapshot, context);
      if (context.version === 2 && this.sum === 100) throw new Error('not under these rules');
    }
  }
  await inCluster({ machine: () => new Picky({ versions: [1, 2] }) }, async (cluster) => {
    await add(cluster.members[0], 7);
    cluster.write('saved', saved);
    await expect(cluster.members[0].cli('snapshot restore saved')).rejects.toThrow('not under these rules');
    await expectSum(cluster.members, 7);
  });
});

it('the initial state counts as empty under new rules too', () => {
  let versions = [1];
  return inCluster({ nodes: ['n1'], machine: () => new Sum({ versions }) }, async ({ members: [n1] }) => {
    versions = [1, 2];
    await n1.kill();
    await n1.start();
    await eventually(() => expect(n1.node.epoch.application).toMatchObject({ version: 2 }));
    expect(await n1.cli('snapshot save empty')).toMatchObject({ entries: 0 });
  });
});

it('a member is not ready while its application restores a backup', async () => {
  const saved = await backupOf({ machine: () => new StreamingSum() });
  let gate = Promise.resolve();
  class Slow extends StreamingSum {
    override restoreChunks = (chunks: AsyncIterable<Uint8Array>, context: RulesContext) =>
      gate.then(() => super.restoreChunks(chunks, context));
  }
  await inCluster({ nodes: ['n1'], machine: () => new Slow() }, async (cluster) => {
    const [n1] = cluster.members;
    const { promise, resolve } = Promise.withResolvers<void>();
    gate = promise;
    cluster.write('saved', saved);
    const restoring = n1.cli('snapshot restore saved');
    await eventually(() => expect(n1.node.unreadiness?.message).toContain('waits for the application'));
    resolve();
    await restoring;
    await expectSum(cluster.members, 100);
  });
});

it('the initial state neither replaces a backup nor is restored, unless that is forced', async () => {
  const saved = await backupOf({});
  await inCluster({}, async (cluster) => {
    const [n1] = cluster.members;
    expect(await n1.cli('snapshot save empty')).toMatchObject({ entries: 0 });
    cluster.write('saved', saved);
    await n1.cli('snapshot restore saved');
    await expect(n1.cli('snapshot restore empty')).rejects.toThrow('HS-2947');
    await expectSum(cluster.members, 100);
    await n1.cli('snapshot save full');
    await n1.cli('snapshot restore empty --force');
    await expectSum(cluster.members, 0);
    await expect(n1.cli('snapshot save full')).rejects.toThrow('It was not replaced');
  });
});

it('a file that does not fit is refused, and the cluster keeps its state', async () => {
  const own = await backupOf({});
  const store = await inServedCluster({ mechanisms: ['raft'], nodes: ['n1'] }, async (cluster) => {
    const [n1] = cluster.members;
    await n1.cli('propose color blue');
    await n1.cli('snapshot save saved');
    await expect(n1.cli('snapshot', 'restore', cluster.write('own', own))).rejects.toThrow('this cluster holds keys');
    expect(await n1.keys()).toEqual(['color']);
    return fileIn(cluster, 'saved');
  });
  const files = [
    [await backupOf({ machine: () => new Sum({ name: 'other' }) }), 'HS-2065', /of the application \\"other/],
    [await backupOf({ machine: () => new StreamingSum() }), 'HS-2065', /restoreChunks/],
    [store, 'HS-2065', /of the built-in store/],
    [savedEntries([1]), 'HS-2065', /a method load/],
    [own.slice(0, own.lastIndexOf('{')), 'HS-2029', /truncated/],
    [own.replace('"chunk":"M', '"chunk":"N'), 'HS-2029', /checksum/],
    [await backupOf({ machine: () => new UnreadableSum() }), 'HS-2064', /version 9. The cluster has kept its state/],
  ] as const;
  await inCluster({}, async (cluster) => {
    const [n1] = cluster.members;
    for (const [i, [data, code, message]] of files.entries()) {
      const refusal = { code, message: expect.stringMatching(message) };
      await expect(n1.cli('snapshot', 'restore', cluster.write('file', data))).rejects.toMatchObject(refusal);
      await expect(n1.rest('POST', '/v1/snapshot/restore', { data })).rejects.toMatchObject({ code });
      await add(n1, 1);
      await expectSum(cluster.members, i + 1);
    }
  });
});

it('a file from entries() is restored through load()', () =>
  inCluster({ machine: () => new LoadingSum() }, async (cluster) => {
    await add(cluster.members[0], 5);
    await cluster.members[0].cli('snapshot', 'restore', cluster.write('old', savedEntries([1, 20, 300])));
    await expectSum(cluster.members, 321);
  }));

it('members whose states differ save no backup, and a restore brings them together', () => {
  const machines = new Map<string, Sum>();
  return inCluster({ machine: (id) => machines.set(id, new Sum()).get(id)! }, async ({ members }) => {
    const [n1] = members;
    await add(n1, 100);
    await n1.cli('snapshot save saved');
    for (const [i, machine] of [...machines.values()].entries()) machine.sum += i;
    await add(n1, 1);
    await expect(n1.cli('snapshot save later')).rejects.toMatchObject({ code: 'HS-2059' });
    for (const { node } of members) await eventually(() => expect(node.integrity.report.damage).not.toEqual([]));
    await n1.cli('snapshot restore saved');
    await expectSum(members, 100);
    await add(n1, 1);
    await expectSum(members, 101);
  });
});

it('at feature version 5, a backup is saved, and restored only once the version has been raised', () =>
  inCluster({ featureVersion: 5 }, async ({ members }) => {
    const [n1] = members;
    await add(n1, 100);
    await n1.cli('snapshot save saved');
    await add(n1, 1);
    await expect(n1.cli('snapshot restore saved')).rejects.toThrow('feature-version raise');
    await n1.node.migration.start({ mechanism: 'raft', featureVersion: 6 });
    await n1.cli('snapshot restore saved');
    await expectSum(members, 100);
  }));

it("--local saves a Byzantine member's own snapshot", () =>
  inCluster({ mechanisms: ['pbft'], nodes: FOUR_NODES }, async ({ members: [n1, ...others] }) => {
    await add(n1, 100);
    for (const member of others) await member.kill();
    expect(await n1.cli('snapshot save saved --local')).toMatchObject({ localMember: 'n1' });
    for (const member of others) await member.start();
    await add(n1, 1);
    await n1.cli('snapshot restore saved');
    await expectSum(others, 100);
  }));

/** Has the listed members fail to restore the sum 100, saves that sum, and then adds 1. */
function withWeakMembers(weak: Set<string>, scenario: (cluster: ServedCluster) => Promise<void>): Promise<void> {
  class WeakSum extends Sum {
    override restore(snapshot: Uint8Array, context: RulesContext): void {
      super.restore(snapshot, context);
      if (this.sum === 100) throw new Error('out of memory');
    }
  }
  return inCluster({ machine: (id) => (weak.has(id) ? new WeakSum() : new Sum()) }, async (cluster) => {
    const [n1] = cluster.members;
    cluster.world.oracle.allowApplicationFaults();
    await add(n1, 100);
    await n1.cli('snapshot save saved');
    await add(n1, 1);
    await scenario(cluster);
  });
}

it('a backup that only the asked member can read is refused, and all members keep their state', () =>
  withWeakMembers(new Set(['n2', 'n3']), async ({ members }) => {
    await expect(members[0].cli('snapshot restore saved')).rejects.toThrow('other members. The cluster has kept');
    await add(members[0], 1);
    await expectSum(members, 102);
  }));

it('a restore method that keeps old state stops the members, and corrected code has the former state', () => {
  let isFixed = false;
  class MergingSum extends Sum {
    override restore(snapshot: Uint8Array, context: RulesContext): void {
      const before = isFixed ? 0 : this.sum;
      super.restore(snapshot, context);
      this.sum += before;
    }
  }
  return inCluster({ machine: () => new MergingSum() }, async ({ world, members }) => {
    world.oracle.allowApplicationFaults();
    await add(members[0], 100);
    await members[0].cli('snapshot save saved');
    await add(members[0], 1);
    await expect(members[0].cli('snapshot restore saved')).rejects.toThrow('The backup was not restored');
    isFixed = true;
    for (const member of members) await member.kill();
    for (const member of members) await member.start();
    await expectSum(members, 101);
  });
});

it.each(['n1', 'n2'])('if only %s cannot read a backup, it stops, and takes the restored state with new code', (id) => {
  const weak = new Set([id]);
  return withWeakMembers(weak, async (cluster) => {
    const member = cluster.member(id);
    const restoring = cluster.members[0].cli('snapshot restore saved');
    if (id === 'n1') await expect(restoring).rejects.toThrow('The other members may have restored the backup');
    else await restoring;
    expect(await member.node.fatalError).toMatchObject({ code: 'HS-2064' });
    await expectSum([cluster.member('n3')], 100);
    weak.clear();
    await member.kill();
    await member.start();
    await expectSum(cluster.members, 100);
  });
});

it('members that disagree about a backup wait for the member that is down', () =>
  withWeakMembers(new Set(['n2', 'n3']), async ({ members, world }) => {
    const [n1, , n3] = members;
    world.oracle.allowDamage();
    let waits = 0;
    world.onEvent = (event) => {
      if (event.type === 'sealed' && !world.isDead('n3') && waits === 0) world.kill('n3');
      if (event.type === 'node-failed' && event.error.message.includes('a quorum to agree')) waits++;
    };
    const restoring = n1.run('snapshot restore saved');
    await world.waitFor(() => waits > 0, 60_000, 'no member has waited');
    await n3.kill();
    await n3.start();
    await restoring;
    await expectSum(members, 101);
  }));

it('a dispute outlasts a rejected backup, and ends with a good one', async () => {
  const machines = new Map<string, Sum>();
  const bad = await backupOf({ machine: () => new UnreadableSum() });
  return inCluster({ machine: (id) => machines.set(id, new Sum()).get(id)! }, async (cluster) => {
    const { members } = cluster;
    const [n1] = members;
    await add(n1, 100);
    await n1.cli('snapshot save saved');
    for (const [i, machine] of [...machines.values()].entries()) machine.sum += i;
    for (const { node } of members) await eventually(() => expect(node.integrity.report.damage).not.toEqual([]));
    await expect(n1.cli('snapshot', 'restore', cluster.write('bad', bad))).rejects.toMatchObject({ code: 'HS-2064' });
    await expect(n1.node.read('')).rejects.toThrow('no majority says which is right');
    await n1.cli('snapshot restore saved');
    await expectSum(members, 100);
  });
});
