import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Descriptor, NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import {
  Application,
  applicationPersistence,
  captureApplication,
  CheckpointLog,
  GEOMETRY,
  isSameCheckpoint,
  KeyValue,
  ReplicatedState,
  requireApplication,
  Store,
  unrepairableError,
  type ApplicationRules,
  type Checkpoint,
  type Damage,
  type Persistence,
  type Machine,
} from '@hypersync/state';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { Epoch, Genesis, TransferredState } from '../epoch/epoch.ts';
import type { EpochMember, MemberDeps } from '../member/epoch-member.ts';
import { applicationOf, namesApplication } from '../epoch/features.ts';
import { faultModelOf } from '../epoch/fault-model.ts';
import { featureVersionOf, hasCheckpoints, hasPackedEntries, isOldEpoch } from '../epoch/old-rules.ts';
import { InlineSnapshots } from '../member/inline-snapshots.ts';
import { storeRulesOf } from '../epoch/store-rules.ts';
import type { TransferMessage } from '../epoch/transfer-messages.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import { cleanUpOnError } from '../primitives/clean-up-on-error.ts';
import type { TransferPeers } from '../transfer/links.ts';
import { CopyFetcher } from '../transfer/copy-fetcher.ts';
import { Prefetcher } from '../transfer/prefetcher.ts';
import { CheckpointTransfer } from './checkpoint-transfer.ts';
import type { NodeDeps, StateObserver } from './deps.ts';
import { HeldBackups } from './held-backups.ts';

export interface NodeStateEvents {
  /** Called when the state starts or stops waiting for a checkpoint. */
  readonly loading: (isLoading: boolean) => void;
  /** Called when the built-in store may have gained background work. */
  readonly storeChanged: () => void;
  readonly observer: StateObserver | undefined;
}

/** A state machine together with its checkpoints. */
export interface Checkpointed {
  readonly machine: Machine;
  readonly persistence: Persistence;
  readonly log: CheckpointLog;
  readonly transfer: CheckpointTransfer;
  /** Null for the built-in store, which restores through its log. */
  readonly backups: HeldBackups | null;
}

const EMPTY_DEDUP_TABLE = Uint8Array.of(0);

/** A node's application state across epochs. It decides which state machine an epoch uses, and how that is saved. */
export class NodeState {
  readonly #deps: NodeDeps;
  readonly #peers: TransferPeers;
  readonly #events: NodeStateEvents;
  /** The state machine that the node was given. A `KeyValue` stands for the built-in state. */
  readonly #given: KeyValue | Application;
  /** Null until an epoch needs checkpoints. */
  #checkpointed: Checkpointed | null = null;
  /**
   * The checkpoint with which this node last ended an epoch. The state machine stays at this checkpoint until the next
   * epoch starts.
   */
  #final: Checkpoint | null = null;
  /** Whether the state in memory must not be used again. */
  #isInvalid = false;
  /** Whether the checkpoints are diverged and have not been discarded yet. */
  #isDiverged = false;
  /** The checkpoint of the other members that replaces a discarded state; null to replay the log instead. */
  #replacement: Checkpoint | null = null;
  #isEntering = false;
  #isUnused = true;
  #opening: Promise<Checkpointed> | null = null;
  readonly copies = new CopyFetcher();
  readonly prefetcher = new Prefetcher({
    fetch: async (checkpoint, signal) => (await this.#open()).transfer.fetchOnce(checkpoint, signal),
    progress: () => this.#checkpointed?.transfer.progress ?? null,
    index: (checkpoint) => this.#buildIndex(checkpoint),
  });

  constructor(deps: NodeDeps, peers: TransferPeers, events: NodeStateEvents) {
    this.#deps = deps;
    this.#peers = peers;
    this.#events = events;
    this.#given = deps.machine instanceof KeyValue ? deps.machine : new Application(deps.machine);
  }

  get checkpoints(): readonly Checkpoint[] {
    return this.#checkpointed?.log.recent ?? [];
  }

  /** Null until an epoch has needed checkpoints. */
  get checkpointed(): Checkpointed | null {
    return this.#checkpointed;
  }

  /** Whether the state must be loaded again before the mechanism restarts, as after a command that failed halfway. */
  get needsReload(): boolean {
    const machine = this.#checkpointed?.machine;
    if (this.#given instanceof Application && this.#given.isBroken) return true;
    return this.#isInvalid || (machine instanceof Store && !machine.isUsable && !machine.isLoading);
  }

  /** Whether `enter` is bringing the state to the start of a member. */
  get isEntering(): boolean {
    return this.#isEntering;
  }

  /** Whether the state has been neither entered nor closed. */
  get isUnused(): boolean {
    return this.#isUnused;
  }

  /** Takes the state out of use until the next `enter`. The caller must stop the member that uses it. */
  invalidate(reason?: HyperSyncError): void {
    this.#isInvalid = true;
    const machine = this.#checkpointed?.machine;
    if (machine instanceof Store) machine.suspend(reason);
  }

  /**
   * Like `invalidate`, but the checkpoints are wrong too, and no peer gets them any more. Watches end with the
   * `reason`, because the revisions that they have reached may be wrong.
   */
  async discard(reason?: HyperSyncError, replacement: Checkpoint | null = this.#replacement): Promise<void> {
    this.invalidate(reason);
    this.#replacement = replacement;
    this.#isDiverged = true;
    await this.#checkpointed?.log.discard();
    this.#isDiverged = false;
  }

  /** Deletes the checkpoints on disk. Call it before the first `enter`. */
  async discardStored(): Promise<void> {
    await (await this.#open()).log.discard();
  }

  /** @throws HS-2065 if this node's state machine cannot run the epoch. */
  requireFit(epoch: Epoch): void {
    const { machine } = this.#deps;
    requireApplication(applicationOf(epoch, machine), machine);
  }

  /** @throws HS-2064 if the next epoch has new rules, and the application could not start it from its snapshot. */
  rehearse(next: Epoch): void {
    const [given, rules] = [this.#given, this.#rulesOf(next)];
    if (given instanceof Application && rules.hasKeys && !isDeepStrictEqual(rules, given.rules)) given.rehearse(rules);
  }

  /** Returns the state with which a member starts or resumes an epoch. No other member may be applying decisions. */
  async enter(
    genesis: Genesis,
    descriptor: Descriptor,
  ): Promise<{ state: ReplicatedState } & Pick<MemberDeps, 'snapshots'>> {
    const { epoch } = genesis;
    const { loading, observer } = this.#events;
    const applied = (): void => observer?.onEntryApplied();
    this.requireFit(epoch);
    await this.#endPrefetch();
    if (this.#isDiverged) await this.discard();
    if (this.needsReload) {
      this.invalidate();
      this.#final = null;
    }
    if (this.#given instanceof Application) await this.#given.enter(this.#rulesOf(epoch));
    if (!this.#usesCheckpoints(epoch, descriptor)) {
      const state = await this.#enterWith(() => inlineStateAt(genesis, this.#given));
      const taken = async (position: LogPosition): Promise<void> => observer?.onCheckpoint(position);
      return { state, snapshots: (member) => new InlineSnapshots(member, { applied, taken }) };
    }
    const checkpointed = await this.#open();
    const { machine, persistence, log, transfer } = checkpointed;
    checkpointed.backups?.enter(epoch.number);
    if (machine instanceof Store) {
      machine.rules = storeRulesOf(epoch, descriptor);
      machine.revisionFloor = genesis.revision ?? 0;
      if (this.#given instanceof KeyValue) this.#given.clear();
    }
    const state = new ReplicatedState(machine);
    const start = await this.#enterWith(() => this.#position(state, genesis, checkpointed));
    const onUnavailable = (checkpoint: Checkpoint): void => {
      // The only member of an epoch may still be waiting for the state of the members that it has replaced.
      const isOwn = checkpoint.epoch === epoch.number || log.damaged.size > 0;
      if (epoch.members.length === 1 && isOwn)
        throw unrepairableError(log.damaged.size > 0 ? [...log.damaged] : log.lackingOf(checkpoint));
    };
    const fetch = (wanted: Checkpoint, signal: AbortSignal): Promise<Checkpoint> =>
      transfer.fetch(wanted, { ...faultModelOf(descriptor, epoch), onUnavailable }, signal);
    const taken = async (checkpoint: Checkpoint): Promise<void> => observer?.onCheckpoint(checkpoint);
    const deps = {
      log,
      machine: persistence,
      maxBacklog: this.#deps.plan.unwrittenCheckpoints,
      fetch,
      loading,
      applied,
      taken,
    };
    return { state, snapshots: (member) => new CheckpointSnapshots(member, deps, start) };
  }

  /** Returns the final state of a sealed total-order epoch, for a next epoch that has total order too. */
  async handOver(member: EpochMember, next: Epoch, descriptor: Descriptor): Promise<TransferredState> {
    const { snapshots, state } = member;
    if (!this.#usesCheckpoints(next, descriptor)) return { kind: 'application', snapshot: state.snapshot() };
    if (this.#changesSnapshots(next)) return { kind: 'checkpoint', checkpoint: await this.#stageFor(next, member) };
    const checkpoint = await (snapshots instanceof CheckpointSnapshots
      ? snapshots.final()
      : this.#convert(member, next, descriptor));
    this.#final = checkpoint;
    return { kind: 'checkpoint', checkpoint };
  }

  receive(from: NodeId, message: TransferMessage): void {
    const isWithheld =
      this.#isDiverged || (message.t === 'want-blob' && this.#events.observer?.mayServe(message.blob) === false);
    if (this.#checkpointed !== null && !isWithheld) this.#checkpointed.transfer.receive(from, message);
    else if (message.t === 'want-blob') this.#peers.send(from, { ...message, t: 'blob', bytes: new Uint8Array() });
    if (message.t === 'checkpoints') this.#events.observer?.onCheckpointsListed();
  }

  /** Call after all members have ended. */
  async close(): Promise<void> {
    await this.#endPrefetch();
    if (this.#checkpointed === null) return;
    const { machine, log } = this.#checkpointed;
    await log.idle();
    if (machine instanceof Store) await machine.close();
    log.blobs.close();
  }

  #usesCheckpoints(epoch: Epoch, descriptor: Descriptor): boolean {
    const isInline = this.#given instanceof Application && !namesApplication(epoch) && !this.#rulesOf(epoch).streams;
    return hasCheckpoints(epoch) && kindOf(descriptor).hasLog && !isInline;
  }

  /** Returns how an epoch uses the application's state machine. */
  #rulesOf(epoch: Epoch): ApplicationRules {
    const { version = 1, streams = false } = applicationOf(epoch, this.#deps.machine) ?? {};
    return { version, streams, hasKeys: namesApplication(epoch) };
  }

  /** Whether the application's snapshots have another form in the next epoch. */
  #changesSnapshots(next: Epoch): boolean {
    if (!(this.#given instanceof Application)) return false;
    const { rules } = this.#given;
    return !isDeepStrictEqual({ ...this.#rulesOf(next), hasKeys: rules.hasKeys }, rules);
  }

  /**
   * Stores the application's final state in the form of the next epoch, which then restores it. No later code needs the
   * old rules or their snapshots. The checkpoint does not become the latest, because a restart may still end up in the
   * old epoch. Its position is in the next epoch, so that a member that is behind never takes it for an old state.
   */
  async #stageFor(next: Epoch, { state }: EpochMember): Promise<Checkpoint> {
    this.requireFit(next);
    const { log } = await this.#open();
    const capture = captureApplication(this.#given as Application, this.#rulesOf(next));
    return log.stage({ epoch: next.number, index: 0 }, state.encodeDedupTable(), capture);
  }

  /** Runs the work that brings the state to the start of a member. If it fails, the state stays out of use. */
  #enterWith<T>(position: () => Promise<T>): Promise<T> {
    this.#isInvalid = false;
    this.#isEntering = true;
    const positioned = position().finally(() => (this.#isEntering = false));
    return cleanUpOnError(positioned, async () => this.invalidate());
  }

  #endPrefetch(): Promise<void> {
    this.#isUnused = false;
    this.copies.clear();
    return this.prefetcher.stop();
  }

  /** Writes the index file of a checkpoint. The store later adds only the segments that have followed. */
  async #buildIndex(checkpoint: Checkpoint): Promise<void> {
    const { machine, log } = await this.#open();
    if (!this.#isUnused || !(machine instanceof Store)) return;
    const { meta, blobs } = log.headOf(checkpoint);
    const { plan, geometry = GEOMETRY } = this.#deps;
    const store = new Store({ blobs: log.blobs, geometry, plan, now: () => 0 });
    try {
      await store.open(meta, blobs);
      await store.state.keyspace.index.idle();
    } finally {
      await store.close();
    }
  }

  #open(): Promise<Checkpointed> {
    this.#opening ??= cleanUpOnError(this.#create(), async () => void (this.#opening = null));
    return this.#opening;
  }

  async #create(): Promise<Checkpointed> {
    const own = this.#given;
    const { storage, plan, time, geometry = GEOMETRY, keepsRecentValues } = this.#deps;
    const { blobs } = storage;
    blobs.onDamage = this.#onDamage;
    const log = await CheckpointLog.open(blobs);
    if (this.#deps.reporting !== undefined) log.awaitConfirmation();
    const common = { log, transfer: new CheckpointTransfer(log, this.#peers, plan.parallelBlobs) };
    if (own instanceof Application) {
      const persistence = applicationPersistence(own, blobs);
      const interval =
        geometry === GEOMETRY ? persistence.interval : { decisions: geometry.records, bytes: geometry.bytes };
      const backups = new HeldBackups(log, common.transfer);
      return (this.#checkpointed = { ...common, backups, machine: own, persistence: { ...persistence, interval } });
    }
    const recent = keepsRecentValues === true ? own.recentValues : undefined;
    const store = new Store({ blobs, geometry, plan, now: () => time.monotonic() / 1000 }, recent);
    store.onCommand = this.#events.storeChanged;
    log.heldBlobs = () => store.heldBlobs();
    return (this.#checkpointed = { ...common, backups: null, machine: store, persistence: store });
  }

  /** Brings the machine to the latest point of the epoch that is on disk. Returns the checkpoint there, if any. */
  async #position(state: ReplicatedState, genesis: Genesis, checkpointed: Checkpointed): Promise<Checkpoint | null> {
    const { epoch, transferred } = genesis;
    const { machine, persistence, log } = checkpointed;
    if (transferred.kind === 'application' && !isOldEpoch(epoch))
      throw new HyperSyncError(
        codes.applicationMismatch,
        "The cluster's snapshots are those of another state machine.",
      );
    const replacement = this.#replacement?.epoch === epoch.number ? this.#replacement : null;
    this.#replacement = null;
    const first = transferred.kind === 'checkpoint' ? transferred.checkpoint : null;
    state.enter(epoch.number, hasPackedEntries(epoch), featureVersionOf(epoch));
    if (first !== null && isSameCheckpoint(this.#final, first)) {
      state.resume(0, log.headOf(first).dedup);
      return first;
    }
    await log.idle();
    const { latest } = log;
    state.resume(0, EMPTY_DEDUP_TABLE);
    if (transferred.kind === 'awaited') state.awaitOffer();
    if (replacement !== null) {
      state.awaitCheckpoint();
      return replacement;
    }
    if (latest !== null && (latest.epoch === epoch.number || isSameCheckpoint(first, latest))) {
      const dedup = await this.#restore(latest, epoch, checkpointed);
      if (dedup === null) state.awaitCheckpoint();
      else state.resume(latest.epoch === epoch.number ? latest.index : 0, dedup);
      return latest;
    }
    if (first !== null) {
      state.awaitCheckpoint();
      return first;
    }
    if (machine instanceof Application) await machine.reset();
    if (transferred.kind === 'keyed') machine.load?.(transferred.entries);
    else if (machine instanceof Store) machine.load([]);
    if (!(machine instanceof Application) || !state.complete || !namesApplication(epoch)) return null;
    // Later code may start with another state, so every replay begins with this one.
    const { durable, settled } = log.write({ epoch: epoch.number, index: 0 }, EMPTY_DEDUP_TABLE, persistence.capture());
    await settled;
    return durable;
  }

  /**
   * Loads a checkpoint from the disk, and returns its deduplication table. Returns null if a blob is damaged, so that
   * the member fetches it once it has peers.
   */
  async #restore(checkpoint: Checkpoint, epoch: Epoch, { log, persistence }: Checkpointed): Promise<Uint8Array | null> {
    try {
      return await log.restore(checkpoint, persistence);
    } catch (thrown) {
      if (errorFrom(thrown).code !== codes.storageCorrupt || log.damaged.size === 0) throw thrown;
      // If the head is missing, the root file may merely be outdated. The mechanism then has the descriptor of a later
      // checkpoint.
      const isAlone = epoch.members.length === 1 && (log.has(checkpoint.head) || log.isEmpty);
      if (isAlone || !this.#deps.autoRestart) throw unrepairableError([...log.damaged]);
      return null;
    }
  }

  readonly #onDamage = (damage: Damage): void => {
    if (damage.kind === 'blob') this.#checkpointed?.log.markDamaged(damage.hash);
    this.#events.observer?.onDamage(damage);
  };

  /**
   * Writes the first checkpoint of a cluster whose feature version is being raised. The old epoch is untouched, so a
   * node that crashes before it has stored the next epoch repeats the conversion.
   */
  async #convert({ state, genesis }: EpochMember, next: Epoch, descriptor: Descriptor): Promise<Checkpoint> {
    const { machine, persistence, log } = await this.#open();
    const old = this.#given;
    if (machine instanceof Store && old instanceof KeyValue) {
      machine.rules = storeRulesOf(next, descriptor);
      machine.load(old.eachEntry());
      state.machine = machine;
    }
    const position = { epoch: genesis.epoch.number, index: state.logIndex };
    const { durable, settled } = log.write(position, state.encodeDedupTable(), persistence.capture());
    // If indexing fails, the next checkpoint tries again and reports it.
    settled.catch(() => {});
    return durable;
  }
}

/** Returns the state at the start of an epoch that does not use checkpoints. */
async function inlineStateAt({ epoch, transferred }: Genesis, machine: Machine): Promise<ReplicatedState> {
  if (transferred.kind === 'checkpoint')
    throw new HyperSyncError(
      codes.applicationMismatch,
      'The cluster keeps its state in checkpoints, but the state machine of this node lacks snapshotChunks() and restoreChunks().',
    );
  if (machine instanceof Application && transferred.kind !== 'application') await machine.reset();
  const state = new ReplicatedState(machine);
  state.enter(epoch.number, hasPackedEntries(epoch), featureVersionOf(epoch));
  if (transferred.kind === 'application') state.restore(0, transferred.snapshot);
  if (transferred.kind === 'keyed') machine.load?.(transferred.entries);
  if (transferred.kind === 'awaited') state.awaitOffer();
  return state;
}
