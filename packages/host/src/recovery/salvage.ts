import { codes, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import type { Descriptor, DurableImage, NodeId } from '@hypersync/interface';
import { MemoryNetwork } from '@hypersync/network';
import { claimForMachine, durableStorage } from '../datadir/durable-storage.ts';
import { memoryStorage } from '../datadir/node-storage.ts';
import { createKeyRing } from '../driver/key-ring.ts';
import type { NodeDriver } from '../driver/node-driver.ts';
import type { Beginning, Entrance, Epoch } from '../epoch/epoch.ts';
import { canGoOn } from '../migration/compatibility.ts';
import { Node } from '../node/node.ts';
import type { Host } from '../plugins/host.ts';
import { realmSource, type RealmSource } from '../plugins/realms.ts';
import { EventStream } from '../primitives/event-stream.ts';
import { News } from '../primitives/notifier.ts';
import { systemTime } from '../primitives/time.ts';
import { DEFAULT_LIMITS } from '../sandbox/plugin-worker.ts';
import { KeyValue } from '../state/key-value.ts';
import type { StateMachine } from '../state/state-machine.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';
import { standIn } from './simulated-member.ts';

/** More epochs than a survivor can have missed: members follow whoever is in a later one, and would give up all that they wrote since. */
const FENCE = 100_000;

/**
 * Has the data folder that was salvaged, or an empty one, begin in one step with what `salvage` found,
 * in an epoch far beyond the one that it is from, so that members left over from
 * then follow or are turned away. Partly by chance: of two survivors that were both recovered, one has to follow the other.
 * Throws HS-2051 for a folder that is in another epoch.
 */
export async function refound(
  { epoch, ...left }: Beginning,
  { dataDir, founding, self }: { readonly dataDir: string; readonly founding: Epoch; readonly self: NodeId },
  random: Random = systemRandom,
): Promise<Epoch> {
  const storage = await durableStorage(dataDir, self);
  const latest = await storage.latest();
  if (latest !== null && latest.beginning.epoch.number !== epoch.number)
    throw new HyperSyncError(codes.dataDirectoryMismatch, `${dataDir} holds the data of a node already.`, {
      hint: 'Begin in an empty folder, or move the old one away.',
    });
  const next = { ...founding, number: epoch.number + FENCE + Buffer.from(random.bytes(2)).readUInt16BE() };
  await storage.begin({ beginning: { ...left, epoch: next }, offer: null });
  return next;
}

/**
 * What a node that lost its majority still has: its own copy of the log, taken as if a quorum had the same. Nothing of the data folder
 * changes. Decisions that only the lost members knew are gone; what they had not decided yet may be in. Throws HS-2050 for an
 * empty folder, HS-2051 for one of another machine, HS-2053 for a mechanism whose members must outvote liars, or that holds its own state.
 */
export async function salvage(
  host: Host,
  dataDir: string,
  self: NodeId,
  machine: StateMachine = new KeyValue(),
): Promise<Beginning> {
  const storage = await durableStorage(dataDir, self);
  const entrance = await storage.latest();
  if (entrance === null) throw new HyperSyncError(codes.invalidEpoch, `${dataDir} holds no epoch to recover.`);
  await claimForMachine(dataDir, machine, false);
  const last = entrance.beginning;
  const { descriptor } = host.plugin(last.epoch.mechanism);
  if (descriptor.guarantee !== 'total-order') throw holdsItself(descriptor.id);
  if (descriptor.faults.model !== 'crash') {
    const what = `One member of ${descriptor.id} cannot speak for the others: it may be the one that lies.`;
    throw new HyperSyncError(codes.migrationNotPossible, what, {
      hint: 'Restore a snapshot: hypersync snapshot restore.',
    });
  }
  const disk = await storage.openDisk(last.epoch.number);
  const image = disk.image();
  await disk.close();
  const snapshot = await decideAll(host, { self, entrance, image, machine });
  return { ...last, carried: { kind: 'application', snapshot } };
}

interface Survivor {
  readonly self: NodeId;
  readonly entrance: Entrance;
  readonly image: DurableImage;
  readonly machine: StateMachine;
}

const DECIDE_MS = 60_000;

/** The state after all that the log holds. It cannot be told that it is alone: a mechanism may keep its members in the log itself, as Raft does. */
async function decideAll(host: Host, survivor: Survivor): Promise<Uint8Array> {
  const { epoch } = survivor.entrance.beginning;
  const plugin = host.plugin(epoch.mechanism);
  const [network, realms] = [new MemoryNetwork(), realmSource(host.parts, DEFAULT_LIMITS, 'per-node')];
  const node = nodeInMemory(host, survivor, network, realms);
  const standIns: NodeDriver[] = [];
  const { promise: failure, reject: failed } = Promise.withResolvers<never>();
  failure.catch(() => {});
  try {
    const common = { epoch, plugin, image: survivor.image, network, failed };
    for (const self of missingForQuorum(plugin.descriptor, epoch, survivor.self))
      standIns.push(standIn({ ...common, self, realm: await realms.open(plugin) }));
    await node.start();
    for (const driver of standIns) await driver.start();
    let isOver = false;
    const last = node.propose(new Uint8Array(), { timeoutMs: DECIDE_MS }).finally(() => (isOver = true));
    // Nothing is decided after a stop sign: then the majority was lost in a migration.
    await Promise.race([failure, last.catch(() => {}), node.until(() => isOver || node.member.sealed, DECIDE_MS)]);
    if (!node.member.sealed) await last;
    return node.member.state.snapshot();
  } finally {
    const reason = new HyperSyncError(codes.clusterStopped, 'The salvage is over.');
    for (const driver of standIns) driver.stop(reason);
    await node.stop({ drainMs: 0 });
    await realms.end(reason);
  }
}

function missingForQuorum(descriptor: Descriptor, { members, config }: Epoch, self: NodeId): readonly NodeId[] {
  const here = members.filter(({ id }) => id === self);
  for (const other of members) if (other.id !== self && !canGoOn(descriptor, config, members, here)) here.push(other);
  return here.slice(1).map(({ id }) => id);
}

function nodeInMemory(host: Host, survivor: Survivor, network: MemoryNetwork, realms: RealmSource): Node {
  const { self, entrance, image, machine } = survivor;
  const keys = createKeyRing([self]);
  return new Node(
    {
      self,
      founding: entrance.beginning,
      joins: false,
      plugin: (mechanism) => host.plugin(mechanism),
      admit: () => {},
      openRealm: realms.open,
      storage: {
        ...memoryStorage(),
        latest: async () => entrance,
        begin: () =>
          Promise.reject(new HyperSyncError(codes.clusterStopped, 'What is salvaged enters no further epoch.')),
        openDisk: async () => new MemoryDisk(image),
      },
      addressOf: () => null,
      network: async (handlers) => network.open(self, handlers),
      keys: () => keys,
      machine,
      time: systemTime,
      random: systemRandom,
      heals: false,
    },
    new EventStream(1000),
    new News(),
  );
}

function holdsItself(mechanism: string): HyperSyncError {
  return new HyperSyncError(codes.migrationNotPossible, `${mechanism} holds the state itself, on every member.`, {
    hint: 'Copy the data folder of a stopped node, or migrate to a total-order mechanism first.',
  });
}
