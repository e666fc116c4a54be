import { codes, errorFrom, HyperSyncError, InvariantError, isHyperSyncError, toUtf8 } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import {
  wantsClock,
  type Decision,
  type Descriptor,
  type KeyedValues,
  type Lane,
  type MechanismInit,
  type Membership,
  type Misbehaviour,
  type NodeId,
  type Position,
  type Sealed,
  type Status,
  type VersionVector,
} from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import {
  BuiltInMachine,
  complete,
  DEFAULT_KEY,
  readCoordinates,
  unpackWrites,
  type LogEntry,
  type ReplicatedState,
  type Work,
} from '@hypersync/state';
import type { Disk } from '@hypersync/storage';
import { BatchLimit } from '../driver/batch-limit.ts';
import { withFormerKeys, type KeyRing } from '../driver/key-ring.ts';
import { NodeDriver } from '../driver/node-driver.ts';
import type { NodePort } from '../driver/node-port.ts';
import { outcomeOf } from '../driver/outcome-listener.ts';
import { WriteFence } from '../driver/write-fence.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { EpochKind } from '../epoch-kinds/epoch-kind.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import { inheritedBytes, writeImage } from '../epoch/state-import.ts';
import { imageBytes } from '../plugins/state-capacity.ts';
import type { Time } from '../primitives/time.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { setupToRun } from '../epoch/settings.ts';
import { InlineSnapshots } from './inline-snapshots.ts';
import { frontierOf } from '../epoch/lineage.ts';
import { limitLogRetention } from '../plugins/log-retention.ts';
import type { Snapshots } from './snapshots.ts';

/** Wraps a realm so that its inputs are recorded for a replay. */
export type RealmRecorder = (realm: Realm, plugin: AdmittedPlugin, epoch: number) => Promise<Realm>;

/** The dependencies of an {@link EpochMember}. */
export interface MemberDeps {
  readonly plugin: AdmittedPlugin;
  readonly keys: KeyRing;
  /** The keys of former members, with which the mechanism may still verify their writes. */
  readonly formerKeys?: readonly (readonly [NodeId, KeyRing])[];
  readonly plan: MemoryPlan;
  readonly time: Time;
  /** The previous epoch's `dedupSince`, if this process took part in that epoch. */
  readonly dedupSince?: number | undefined;
  /** Returns 32 random bits to seed a run. */
  readonly seed: () => number;
  /** Loads the plugin into a new realm, which lasts for one run. */
  readonly openRealm: (plugin: AdmittedPlugin, stateBytes?: number) => Promise<Realm>;
  /** Wraps the realm to record its inputs for replay. */
  readonly record?: RealmRecorder;
  /** Opens the epoch's disk, with the contents that the last run left. */
  readonly openDisk: (epoch: number) => Promise<Disk>;
  readonly send: (to: NodeId, bytes: Uint8Array, lane: Lane) => void;
  readonly events: MemberEvents;
  /** The default passes whole snapshots through the mechanism. */
  readonly snapshots?: (member: EpochMember) => Snapshots;
  /** Exports the member's state. It is injected because the export itself creates an {@link EpochMember}. */
  readonly exportState: (member: EpochMember) => Promise<ExportedState>;
}

/** A member's key-value state and the position that it reflects. */
export interface ExportedState extends Pick<Sealed, 'position'> {
  readonly entries: readonly KeyedValues[];
}

/** Callbacks for the mechanism's outputs, called in the order in which they occur. */
export interface MemberEvents {
  /** `applied` is false if the decision changed nothing in the host's state machine, as with a duplicate. */
  decided(decision: Decision, applied: boolean): void;
  membership(membership: Membership): void;
  sealed(end: Sealed): void;
  evidence(report: Misbehaviour): void;
  status(status: Status): void;
  stepped(): void;
  failed(error: HyperSyncError): void;
}

/** The stages of a member. A restart of the mechanism does not reset them. A drained member receives no messages. */
type Stage = { readonly kind: 'active' | 'drained' } | { readonly kind: 'retired'; readonly reason: HyperSyncError };

const CERTIFICATES_KEPT = 1024;
const NO_CERTIFICATE = new Uint8Array();

/**
 * This node's participation in one epoch. It spans several runs of the mechanism: a restart replaces the realm
 * and the driver, and keeps the disk's contents and the application state.
 */
export class EpochMember {
  readonly genesis: Genesis;
  readonly state: ReplicatedState;
  readonly self: NodeId;
  /** The other members of the epoch. */
  readonly peers: readonly NodeId[];
  /**
   * Retries can be deduplicated only for operations first sent after this time (`performance.now()`). State that is
   * transferred as key-value entries arrives without the deduplication table.
   */
  readonly dedupSince: number;
  readonly deps: MemberDeps;
  readonly kind: EpochKind;
  readonly snapshots: Snapshots;
  /** Null unless the mechanism can continue an epoch. */
  readonly fence: WriteFence | null;
  /** While it is set, the mechanism neither sends nor receives messages, as in a partition. */
  isWithdrawn = false;
  /** The peers whose writes a new member lacks. It serves no clients until there are none. */
  awaitedPeers: readonly NodeId[] = [];
  #stage: Stage = { kind: 'active' };
  #driver: NodeDriver | null = null;
  #realm: Realm | null = null;
  #disk: Disk | null = null;
  /** The last disk that was opened. Unlike `#disk`, it is kept while the mechanism is stopped. */
  #log: Pick<Disk, 'records'> | null = null;
  #recordsAtStart: number | null = null;
  #lastOutput: Uint8Array | null = null;
  #sealed = false;
  #export: Promise<ExportedState> | null = null;
  /** The certificates of the most recent log entries, by index. */
  readonly #certificates = new Map<number, Uint8Array>();
  /** Aborted when the current run ends. */
  #currentRun = new AbortController();

  constructor(self: NodeId, genesis: Genesis, state: ReplicatedState, deps: MemberDeps) {
    this.self = self;
    this.genesis = genesis;
    this.peers = genesis.epoch.members.map(({ id }) => id).filter((id) => id !== self);
    this.state = state;
    this.deps = deps;
    this.kind = kindOf(deps.plugin.descriptor);
    const { faults, authentication } = deps.plugin.descriptor;
    state.keepsProvenance = this.kind.hasLog && faults.model === 'byzantine' && authentication === 'signed';
    const { kind } = genesis.transferred;
    const keepsDedupTable = genesis.epoch.number === 1 || kind === 'application' || kind === 'checkpoint';
    this.dedupSince = keepsDedupTable ? (deps.dedupSince ?? Number.NEGATIVE_INFINITY) : performance.now();
    this.fence = this.descriptor.capabilities.continues === undefined ? null : new WriteFence(this.descriptor);
    this.snapshots = deps.snapshots?.(this) ?? new InlineSnapshots(this);
  }

  /** Exports the mechanism's own state. Concurrent callers share one export. */
  exportState(): Promise<ExportedState> {
    return (this.#export ??= this.deps.exportState(this).finally(() => (this.#export = null)));
  }

  /**
   * Returns how much room the sandbox needs for a state that is on the disk or, if that is empty, in the
   * genesis.
   */
  capacityFor(diskBytes: number): number {
    const { epoch, transferred } = this.genesis;
    const init = transferred.kind === 'continued' ? { ...epoch, lineage: transferred.lineage } : epoch;
    return this.kind.capacity(this.descriptor, init, diskBytes || inheritedBytes(transferred));
  }

  get driver(): NodeDriver {
    if (this.#driver === null) throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.self}" has not started.`);
    return this.#driver;
  }

  get isCatchingUp(): boolean {
    return this.awaitedPeers.length > 0;
  }

  /** Whether the epoch has ended on this node, so that nothing more is decided in it. */
  get sealed(): boolean {
    return this.#sealed;
  }

  /** The number of durable records in the epoch's write-ahead log. It is 0 until the log is open. */
  get records(): number {
    return this.#log?.records ?? 0;
  }

  /** The value of `records` when this process first opened the log. */
  get recordsAtStart(): number {
    return this.#recordsAtStart ?? 0;
  }

  get descriptor(): Descriptor {
    return this.deps.plugin.descriptor;
  }

  /** Under approximate agreement, the last agreed point as JSON text, for transfer to the next epoch. */
  get lastOutput(): readonly KeyedValues[] {
    const point = this.#lastOutput === null ? null : readCoordinates(this.#lastOutput);
    return point === null ? [] : [{ key: DEFAULT_KEY, values: [toUtf8(JSON.stringify(point))] }];
  }

  /** Returns the mechanism's own certificate of a recent log entry, or empty bytes if there is none. */
  certificateOf(index: number): Uint8Array {
    return this.#certificates.get(index) ?? NO_CERTIFICATE;
  }

  /** The plugin's realm, once loaded. */
  get realm(): Realm {
    if (this.#realm === null) throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.self}" has not started.`);
    return this.#realm;
  }

  receive(from: NodeId, bytes: Uint8Array, lane: Lane): void {
    if (this.#stage.kind === 'active' && !this.isWithdrawn) this.#driver?.receive(from, bytes, lane);
  }

  /**
   * Whether the member refuses writes, because it has handed its writes over to the members that stay in the cluster.
   */
  get isLeaving(): boolean {
    return this.fence?.isClosed === true;
  }

  set isLeaving(isLeaving: boolean) {
    if (this.fence !== null) this.fence.isClosed = isLeaving;
  }

  /**
   * Returns the writes that the member has, once they are durable and delivered, or null while it fetches the state.
   *
   * @throws HS-2020 if the mechanism is not running.
   */
  async readFrontier(): Promise<VersionVector | null> {
    const { driver, descriptor } = this;
    const outcome = await outcomeOf((listener) => driver.read(listener, descriptor.reads[0]!, ''));
    if (outcome.kind === 'values') return frontierOf(outcome.position);
    if (outcome.kind === 'rejected' && outcome.reason === 'no-quorum' && driver.ended === null) return null;
    throw new HyperSyncError(codes.nodeNotRunning, `The mechanism on node "${this.self}" does not answer.`);
  }

  /** Takes no more input, and resolves when no client or watch would miss an outcome if the member ended. */
  async drain(): Promise<void> {
    this.fence?.hold();
    await this.fence?.idle();
    if (!this.isRetired) this.#stage = { kind: 'drained' };
    await Promise.allSettled([this.readFrontier()]);
  }

  /**
   * Opens the realm and the disk. Messages that arrive between `load` and `run` are queued, so peers' first messages
   * are not lost.
   */
  async load(): Promise<void> {
    const { plugin, keys, plan, time, openRealm, openDisk, record } = this.deps;
    const { number } = this.genesis.epoch;
    this.#disk = await openDisk(number);
    const image = this.#disk.image();
    const storedBytes = imageBytes(image);
    this.#realm = await openRealm(plugin, this.capacityFor(storedBytes));
    if (record !== undefined) this.#realm = await record(this.#realm, plugin, number);
    // With checkpoints, a snapshot is a small descriptor, so `maxSnapshotBytes` limits nothing but the retained log.
    const setting = this.snapshots instanceof InlineSnapshots ? this.kind.backlogSetting : 'maxSnapshotBytes';
    const init = await limitLogRetention(await this.#init(), this.#realm, setting, plan.retainedLogBytes);
    this.#recordsAtStart ??= this.#disk.records ?? 0;
    if (storedBytes === 0) await this.#seedDisk(init);
    const records = storedBytes === 0 ? this.#disk.image() : image;
    const batchLimit = this.kind.holdsKeys ? new BatchLimit(records, plan.deliveryBytes) : null;
    this.#log = this.#disk;
    this.#driver = new NodeDriver({
      realm: this.#realm,
      init,
      wantsWallTime: wantsClock(plugin.descriptor),
      disk: this.#disk,
      keys: withFormerKeys(keys, this.deps.formerKeys ?? []),
      plan,
      batchLimit,
      fence: this.fence,
      time,
      port: this.#openPort(),
    });
  }

  async run(): Promise<void> {
    const { driver } = this;
    try {
      await driver.start();
    } catch (thrown) {
      driver.stop(errorFrom(thrown));
      throw thrown;
    }
  }

  /**
   * Restarts the mechanism from its durable state, in a new realm.
   *
   * @throws The reason for retiring the member, if it was retired before or during the restart.
   */
  async restart(): Promise<void> {
    await this.end(new HyperSyncError(codes.nodeNotRunning, `Node "${this.self}" is restarting.`));
    await this.load();
    if (this.#stage.kind !== 'retired') return this.run();
    await this.end(this.#stage.reason);
    throw this.#stage.reason;
  }

  /** Stops the member permanently. */
  retire(reason: HyperSyncError): Promise<void> {
    this.#stage = { kind: 'retired', reason };
    return this.end(reason);
  }

  get isRetired(): boolean {
    return this.#stage.kind === 'retired';
  }

  /** The epoch's disk, once loaded. */
  get disk(): Disk {
    if (this.#disk === null) throw new HyperSyncError(codes.nodeNotRunning, `Node "${this.self}" has not started.`);
    return this.#disk;
  }

  /** Ends the current run, and releases its realm and disk. Unlike `retire`, it allows a later restart. */
  async end(reason: HyperSyncError): Promise<void> {
    this.#driver?.stop(reason);
    this.#currentRun.abort(reason);
    const [realm, disk] = [this.#realm, this.#disk];
    this.#realm = null;
    this.#disk = null;
    await realm?.release(reason);
    await disk?.close();
  }

  async #init(): Promise<MechanismInit> {
    const { epoch, transferred } = this.genesis;
    const setup = await setupToRun(this.deps.plugin, this.realm, epoch);
    return {
      self: this.self,
      members: epoch.members.map(({ id, weight }) => ({ id, weight })),
      epoch: epoch.number,
      seed: this.deps.seed(),
      now: this.deps.time.monotonic(),
      applied: this.state.logIndex,
      ...setup,
      ...(transferred.kind === 'continued' && { lineage: transferred.lineage }),
    };
  }

  /** Fills an empty disk with the state that the mechanism inherits from the genesis, if there is any. */
  async #seedDisk(init: MechanismInit): Promise<void> {
    const image = await this.kind.restore(this, init);
    if (image === null) return;
    const disk = this.#disk!;
    await writeImage(disk, image);
    await disk.close();
    this.#disk = await this.deps.openDisk(init.epoch);
  }

  #openPort(): NodePort {
    const { events, send } = this.deps;
    const { signal } = (this.#currentRun = new AbortController());
    return {
      send: (to, bytes, lane) => {
        if (!this.isWithdrawn) send(to, bytes, lane);
      },
      // A sliced member waits for its disk before each entry instead, so that the mechanism goes on meanwhile.
      prepare: (install) =>
        install === null && this.#isSliced && !this.state.isLoading ? null : this.snapshots.prepare(install, signal),
      deliver: (decision) => this.#deliver(decision, signal),
      install: (snapshot) => this.snapshots.install(snapshot),
      evidence: (report) => events.evidence(report),
      membership: (membership) => events.membership(membership),
      sealed: (end) => {
        this.#sealed = true;
        events.sealed({ ...end, position: this.#renumbered(end.position) });
      },
      status: (status) => events.status(status),
      stepped: () => events.stepped(),
      failed: (error) => {
        events.failed(error);
        void this.#realm?.release(error);
      },
    };
  }

  /**
   * Whether decisions are applied in slices, between which the node answers its peers. The built-in store can pause
   * within a command, and an application's state machine between commands.
   */
  get #isSliced(): boolean {
    return this.state.machine instanceof BuiltInMachine || !(this.snapshots instanceof InlineSnapshots);
  }

  #deliver(decision: Decision, signal: AbortSignal): Work | undefined {
    const { position } = decision;
    if (position.class !== 'total-order') {
      if (position.class === 'approximate') this.#lastOutput = decision.value.slice();
      this.deps.events.decided(decision, true);
    } else if (!this.snapshots.includes(position.index)) {
      const work = this.#applyEntry(decision, position.index, signal);
      if (this.#isSliced) return work;
      complete(work);
    }
    return undefined;
  }

  /** Applies a log entry. A gap, duplicate or reordering stops the node before it can corrupt the application state. */
  *#applyEntry(entry: Decision, index: number, signal: AbortSignal): Work {
    const { state } = this;
    const { proposer, key } = entry;
    const { epoch } = entry.position;
    const prepared = this.#isSliced ? this.snapshots.prepare(null, signal) : null;
    if (prepared !== null) yield prepared;
    const packed = state.isPacking ? unpackWrites(entry) : null;
    // A request for a checkpoint is no decision, so that an application sees neither it nor a gap.
    const writes = packed ?? (state.asksForCheckpoint(entry.value) ? [] : [entry]);
    // The certificate of a packed entry proves the whole entry, and cannot be verified with one of its writes.
    const certificate = packed === null ? entry.certificate : NO_CERTIFICATE;
    this.#keepCertificate(index, certificate);
    const decided: LogEntry['decided'] = ({ session, sequence, value }, applied) => {
      const position = { class: 'total-order', epoch, index: state.applied } as const;
      this.deps.events.decided({ position, proposer, session, sequence, key, value, certificate }, applied);
    };
    const finish = (): Work | null => this.#prepareCheckpoint(entry.value, packed?.length ?? 1);
    try {
      yield* state.applyInSteps({ index, proposer, writes, decided, finish, canPause: this.#isSliced });
    } catch (cause) {
      if (cause instanceof InvariantError || isHyperSyncError(cause)) throw cause;
      const message = `Node "${this.self}" cannot apply decision ${index}: ${(cause as Error).message}.`;
      throw new HyperSyncError(codes.pluginViolatedInterface, message, { cause });
    }
    this.snapshots.applied(index, entry.value, packed?.length ?? 1);
  }

  /**
   * Returns the long part of the checkpoint that is certain to follow the current entry, or null if no checkpoint is
   * due.
   */
  #prepareCheckpoint(value: Uint8Array, writes: number): Work | null {
    const { machine } = this.state;
    const isDue = machine instanceof BuiltInMachine && this.snapshots.isCheckpointDue(value, writes);
    return isDue ? machine.prepareCheckpoint() : null;
  }

  /** Converts the mechanism's position of the last applied entry to that of the last decision. */
  #renumbered(position: Position): Position {
    return position.class === 'total-order' && this.state.isPacking
      ? { ...position, index: this.state.applied }
      : position;
  }

  #keepCertificate(index: number, certificate: Uint8Array): void {
    if (certificate.length > 0) this.#certificates.set(index, certificate.slice());
    if (this.#certificates.size > 0) this.#certificates.delete(index - CERTIFICATES_KEPT);
  }
}
