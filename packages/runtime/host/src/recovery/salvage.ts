import { codes, HyperSyncError, systemRandom, toHex, type Random } from '@hypersync/base';
import { planForProcess, type MemoryPlan } from '@hypersync/base/memory-plan';
import type { Descriptor, DurableImage, NodeId } from '@hypersync/interface';
import { rebuiltRevision } from '@hypersync/kv-model';
import { MemoryNetwork } from '@hypersync/network';
import { KeyValue, Store, type BlobStore, type StateMachine } from '@hypersync/state';
import { MemoryDisk } from '@hypersync/storage';
import { claimForMachine, durableStorage } from '../datadir/durable-storage.ts';
import { memoryStorage, type NodeStorage } from '../datadir/node-storage.ts';
import { createKeyRing } from '../driver/key-ring.ts';
import type { NodeDriver } from '../driver/node-driver.ts';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { Epoch, EpochEntry, Genesis, TransferredState } from '../epoch/epoch.ts';
import { extendHistory } from '../epoch/epoch-history.ts';
import { EPOCH_JUMP, withIdentity } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { commitsLocally, kindOf } from '../epoch-kinds/kind-of.ts';
import { Node } from '../node/node.ts';
import type { Host } from '../plugins/host.ts';
import { realmSource, type RealmSource } from '../plugins/realms.ts';
import { EventStream } from '../primitives/event-stream.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import { systemTime } from '../primitives/time.ts';
import { simulateMember } from './simulated-member.ts';

const SAVE_AND_REBUILD =
  'Start this node, and save its copy with hypersync snapshot save FILE --local, which needs no quorum. Then found a new cluster, and run hypersync snapshot restore FILE there. See "Disaster recovery" in the manual.';
const REMOVE_LOST_MEMBERS =
  'Start this node, and remove all lost members in one command, which needs no quorum: hypersync members remove NAME... --allow-weaker. Writes that only they had are lost.';

/**
 * Atomically starts a new epoch from a salvaged state, in the salvaged data directory, which holds its
 * checkpoint. The epoch number is far ahead, so that former members that return follow it or are refused. It is also
 * partly random, so that if two survivors are both recovered, one follows the other.
 */
export async function beginRecovered(
  { epoch, ...left }: Genesis,
  { storage, bootstrap, self }: { readonly storage: NodeStorage; readonly bootstrap: Epoch; readonly self: NodeId },
  random: Random = systemRandom,
): Promise<Epoch> {
  const number = epoch.number + EPOCH_JUMP + Buffer.from(random.bytes(2)).readUInt16BE();
  const { storageId: own, clusterId: founded } = storage.storageIds.identity;
  const clusterId = epoch.clusterId ?? founded ?? toHex(random.bytes(16));
  // The survivor cannot know the storage IDs of the others, so the epoch accepts any ID from them, as the first epoch
  // does.
  const identity = hasIdentity(bootstrap) ? { clusterId, incarnations: { [self]: own }, recoveredIn: number } : {};
  const next = withIdentity({ ...bootstrap, number }, identity);
  const history = extendHistory({ ...left, epoch }, next);
  await storage.begin({ genesis: { ...left, epoch: next, history }, offer: null });
  return next;
}

/**
 * Opens a data directory for `read`, and ends the sandboxes afterwards.
 *
 * @throws HS-2050 if the data directory holds no epoch.
 * @throws HS-2051 if it belongs to another kind of state machine.
 */
export async function salvageWith<T>(
  read: (entry: EpochEntry, storage: NodeStorage, deps: SalvageDeps) => Promise<T>,
  { host, dataDir, self, machine }: Pick<SalvageDeps, 'host' | 'self' | 'machine'> & { readonly dataDir: string },
): Promise<T> {
  const storage = await durableStorage(dataDir, self);
  const entry = await storage.latest();
  if (entry === null)
    throw new HyperSyncError(codes.invalidEpoch, `The data directory ${dataDir} contains no epoch to recover.`);
  await claimForMachine(dataDir, machine, { isNew: false });
  const { clusterId, lostIn, replacedIdIn } = storage.storageIds.identity;
  // A node that has taken a new storage ID in order to rejoin, and has not learned its cluster's ID, is still blank.
  const hasReplacedId = replacedIdIn === lostIn;
  if (entry.genesis.epoch.number === 1 && hasReplacedId && clusterId === null)
    throw new HyperSyncError(codes.invalidEpoch, `The data directory ${dataDir} has none of the cluster's data.`, {
      hint: 'Run the recovery on a member that has its data.',
    });
  const plan = planForProcess();
  const realms = realmSource(host.parts, {}, 'per-node', plan.limit);
  try {
    return await read(entry, storage, { host, self, machine, plan, realms, random: systemRandom });
  } finally {
    await realms.end(finished());
  }
}

const finished = (): HyperSyncError =>
  new HyperSyncError(codes.clusterStopped, 'Salvaging the local state has finished.');

/** What a salvage runs on. */
export interface SalvageDeps {
  readonly plan: MemoryPlan;
  readonly host: Host;
  readonly self: NodeId;
  readonly machine: StateMachine;
  readonly realms: Pick<RealmSource, 'open'>;
  readonly random: Random;
}

/**
 * Computes the state of a node that has lost its majority, by treating its local log as if a quorum had it. The stored
 * data is left as it is. Decisions known only to the lost members are lost, and entries that were not yet committed may
 * be included.
 *
 * @throws HS-2024 if the checkpoint of its state is missing.
 * @throws HS-2053 if the mechanism is Byzantine fault tolerant or does not provide total order.
 */
export async function salvageEntry(entry: EpochEntry, storage: NodeStorage, deps: SalvageDeps): Promise<Genesis> {
  const { host } = deps;
  const last = entry.genesis;
  const { descriptor } = host.plugin(last.epoch.mechanism);
  if (!kindOf(descriptor).hasLog) throw notTotalOrder(descriptor);
  if (descriptor.faults.model !== 'crash') {
    const what = `A cluster running "${descriptor.id}" cannot be recovered from one member, because that member may be Byzantine.`;
    throw new HyperSyncError(codes.migrationNotPossible, what, { hint: SAVE_AND_REBUILD });
  }
  const disk = await storage.openDisk(last.epoch.number);
  const image = disk.image();
  await disk.close();
  return { ...last, transferred: await commitWholeLog(entry, image, storage, deps) };
}

/**
 * Returns a view that only adds blobs. The salvaged state may include uncommitted entries, so it must not become the
 * latest checkpoint before the recovered epoch is stored.
 */
function withoutCommits(blobs: BlobStore): BlobStore {
  return {
    indexFile: blobs.indexFile,
    onDamage: () => {},
    list: () => blobs.list(),
    write: (hash, bytes) => blobs.write(hash, bytes),
    read: (hash, offset, length) => blobs.read(hash, offset, length),
    readStored: (ref) => blobs.readStored(ref),
    readRoot: () => blobs.readRoot(),
    diskBytes: () => blobs.diskBytes(),
    close: () => blobs.close(),
    remove: async () => {},
    writeRoot: async () => {},
    removeRoot: async () => {},
  };
}

interface Survivor extends SalvageDeps {
  readonly entry: EpochEntry;
  readonly image: DurableImage;
  readonly blobs: BlobStore;
}

const DECIDE_MS = 60_000;

/**
 * Commits the survivor's whole log and returns the resulting state. Simulated members supply the quorum. The
 * survivor cannot simply run as a cluster of one, because a mechanism may store its membership in the log, as Raft
 * does.
 */
export async function commitWholeLog(
  entry: EpochEntry,
  image: DurableImage,
  storage: NodeStorage,
  deps: SalvageDeps,
): Promise<TransferredState> {
  const survivor = { ...deps, entry, image, blobs: withoutCommits(storage.blobs) };
  const { host, realms } = survivor;
  const { epoch } = survivor.entry.genesis;
  const plugin = host.plugin(epoch.mechanism);
  const network = new MemoryNetwork();
  const node = nodeInMemory(survivor, network);
  const hasNoBlobs = (await survivor.blobs.list()).length === 0;
  const simulated: NodeDriver[] = [];
  const { promise: failure, reject: failed } = Promise.withResolvers<never>();
  // The race below reports the failure. This handler only keeps an earlier failure from counting as unhandled.
  failure.catch(() => {});
  try {
    const common = { epoch, plugin, plan: survivor.plan, image: survivor.image, network, failed };
    for (const self of missingForQuorum(plugin.descriptor, epoch, survivor.self))
      simulated.push(await simulateMember({ ...common, self, realm: await realms.open(plugin) }));
    await node.start();
    for (const driver of simulated) await driver.start();
    let isOver = false;
    const last = followLog(node, survivor.machine).finally(() => (isOver = true));
    // If the log ends with a stop sign, the majority was lost during a migration, and the request will never end.
    // Nor will it if the member waits for a checkpoint and has no blobs, because simulated members serve none.
    const isDone = (): boolean => isOver || node.member.sealed || (hasNoBlobs && node.member.state.isLoading);
    // A failure of the request is thrown further down, unless the epoch turns out to be sealed.
    await Promise.race([failure, last.catch(() => {}), node.until(() => isDone() || node.fault !== null, DECIDE_MS)]);
    if (node.fault !== null) throw node.fault;
    if (node.member.state.isLoading) throw missingState();
    if (!node.member.sealed) await last;
    await skipLostRevisions(node);
    return await node.finalState();
  } finally {
    for (const driver of simulated) driver.stop(finished());
    await node.stop({ drainMs: 0 });
  }
}

/**
 * Makes a request that comes after every entry of the log, all of which a quorum now has. The built-in store ignores an
 * empty write, which every mechanism offers. An application would apply that write, so it needs a linearizable read.
 */
function followLog(node: Node, machine: StateMachine): Promise<unknown> {
  if (machine instanceof KeyValue) return node.propose(new Uint8Array(), { timeoutMs: DECIDE_MS });
  return node.readBarrier({ level: 'linearizable', timeoutMs: DECIDE_MS });
}

/**
 * Advances the store's revision. The lost members may have issued revisions, and so fencing tokens, that the survivor
 * has never seen.
 */
async function skipLostRevisions({ member: { state, snapshots } }: Node): Promise<void> {
  const { machine } = state;
  if (!(machine instanceof Store && snapshots instanceof CheckpointSnapshots)) return;
  await machine.untilIdle();
  machine.skipToRevision(rebuiltRevision(machine.state.keyspace.state.revision, Date.now()));
  snapshots.invalidateLast();
}

/** Returns the other members, in the epoch's order, that the survivor needs in order to form a quorum. */
function missingForQuorum(descriptor: Descriptor, epoch: Epoch, self: NodeId): readonly NodeId[] {
  const { members } = epoch;
  const here = members.filter(({ id }) => id === self);
  const { isMetBy } = quorumOf(descriptor, epoch);
  for (const other of members) if (other.id !== self && !isMetBy(here.map(({ id }) => id))) here.push(other);
  return here.slice(1).map(({ id }) => id);
}

/** A node that also answers in an old epoch. Its only request is the one that follows the log's tail. */
class SalvagingNode extends Node {
  override get isInOldEpoch(): boolean {
    return false;
  }
}

function nodeInMemory(survivor: Survivor, network: MemoryNetwork): Node {
  const { host, self, entry, image, machine, plan, blobs, realms, random } = survivor;
  const keys = createKeyRing([self]);
  return new SalvagingNode(
    {
      self,
      bootstrap: entry.genesis,
      joins: false,
      plugin: (mechanism) => host.plugin(mechanism),
      admit: () => {},
      openRealm: realms.open,
      storage: {
        ...memoryStorage(),
        blobs,
        latest: async () => entry,
        begin: () =>
          Promise.reject(
            new HyperSyncError(codes.clusterStopped, 'A node that is being salvaged cannot enter another epoch.'),
          ),
        openDisk: async () => new MemoryDisk(image),
      },
      addressOf: () => null,
      network: async (handlers) => network.open(self, handlers),
      keys: () => keys,
      machine,
      plan,
      time: systemTime,
      random,
      autoRestart: false,
    },
    new EventStream(1000),
    new ChangeNotifier(),
  );
}

function missingState(): HyperSyncError {
  return new HyperSyncError(
    codes.storageCorrupt,
    'The directory state/ of this member lacks the checkpoint that its log continues from.',
    { hint: 'Recover from another member, or restore a snapshot into a new cluster with hypersync snapshot restore.' },
  );
}

function notTotalOrder(descriptor: Descriptor): HyperSyncError {
  return new HyperSyncError(
    codes.migrationNotPossible,
    `Mechanism "${descriptor.id}" stores the state on every member itself, and does not support recovery.`,
    { hint: commitsLocally(descriptor) ? REMOVE_LOST_MEMBERS : SAVE_AND_REBUILD },
  );
}
