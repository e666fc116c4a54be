/**
 * @file The one interface behind which the host treats its two kinds of epoch alike. In the first, the members decide a
 * log, which the host applies to the application's state. In the second, the mechanism holds its own state.
 */
import type {
  Descriptor,
  DurableImage,
  KeyedValues,
  MechanismInit,
  NodeId,
  ScanRequest,
  StateEntry,
} from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import type { ReplicatedState, Machine } from '@hypersync/state';
import type { NodeDriver } from '../driver/node-driver.ts';
import type { Convicted } from '../epoch/convictions.ts';
import type { Epoch, EpochEntry, Genesis, TransferredState } from '../epoch/epoch.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';

/** The size of a state, and the size at which writes are refused. */
export interface StateUsage {
  readonly bytes: number;
  readonly quotaBytes: number;
  /** Set in a report if the mechanism holds the state, and refuses writes for its size. */
  readonly isFull?: true;
}

/** A member as its kind sees it. */
export interface Replica {
  readonly self: NodeId;
  readonly descriptor: Descriptor;
  readonly kind: EpochKind;
  readonly genesis: Genesis;
  readonly state: ReplicatedState;
  readonly driver: NodeDriver;
  readonly realm: Realm;
  readonly deps: { readonly plugin: AdmittedPlugin };
  readonly lastOutput: readonly KeyedValues[];
  /** Reads the state of a plugin that answers no `scan`. */
  exportState(): Promise<{ readonly entries: readonly KeyedValues[] }>;
}

/** The epoch that is to follow a member's. */
export interface Successor {
  readonly epoch: Epoch;
  readonly descriptor: Descriptor;
  readonly kind: EpochKind;
}

/** What a sealed member passes on to the next epoch. */
export interface Handover extends Pick<EpochEntry, 'offer'> {
  readonly transferred: TransferredState;
  /** Zero for a state that stays in place, which counts its own revisions. The default is the last revision. */
  readonly revision?: 0;
}

/** How a member proposes its final state of the previous epoch. */
export interface OfferOptions {
  readonly session: number;
  readonly notifier: ChangeNotifier;
  readonly cancelled: () => boolean;
}

/** How the members of an epoch decide. */
interface Deciding {
  /** The built-in store, retries of writes, resumable watches and comparisons at one position all need a log. */
  readonly hasLog: boolean;
  /**
   * Whose answers a write waits for.
   *
   * - `quorum`: those of a quorum, so a write that stays pending shows a fault.
   * - `rounds`: those of a quorum whose members each hear a quorum, and have inputs of their own.
   * - `nobody`: a member may have the only copy of a write. A seal therefore needs every member that is not declared
   *   lost, and the members report their writes as version vectors.
   */
  readonly waitsFor: 'quorum' | 'rounds' | 'nobody';
  /** Whether a request can name the writes that it must follow. */
  readonly hasSessions: boolean;
  /**
   * What the hosts must agree on after the mechanism has sealed. Final registers may differ in writes that have failed,
   * and approximate results are close but not equal.
   */
  readonly votesOn: 'nothing' | 'stop-sign' | 'stop-sign-and-state';
  /** Submits a client's read. The host answers it from its own state if the outcome is a position in the log. */
  read(driver: NodeDriver, ...read: Parameters<NodeDriver['read']>): void;
  /** Whether a write may share a log entry with others. */
  mayPack(member: Replica): boolean;
  /** Whether the mechanism broadcasts its writes, and any member can supply those that another one lacks. */
  repairsFromAnyMember(descriptor: Descriptor): boolean;
}

/** How an epoch keeps its state. */
interface Keeping {
  /** Whether the keys are in the plugin's sandbox, and so count against the node's memory. */
  readonly holdsKeys: boolean;
  /** The setting that limits what the mechanism keeps for members that are behind, apart from checkpoints. */
  readonly backlogSetting: 'maxUnstableBytes' | null;
  /** Returns the bytes of state for which a sandbox needs room, if it starts with `storedBytes`. */
  capacity(
    descriptor: Descriptor,
    init: Pick<MechanismInit, 'config' | 'members' | 'lineage'>,
    storedBytes?: number,
  ): number;
  usage(member: Replica): Promise<StateUsage | null>;
  /** Whether the mechanism refuses writes for the size of its state. */
  isFull(usage: StateUsage, wasLastWriteTooMuch: boolean): boolean;
  /**
   * Returns this member's copy of the state. Writes continue meanwhile.
   *
   * @throws HS-2020 if the mechanism is not running, or is still fetching the state.
   */
  entries(member: Replica, form?: ScanRequest['form']): Promise<readonly StateEntry[]>;
}

/** How an epoch hands its state over. `sealed` is the final state of a member's mechanism. */
interface Ending {
  /** Whether the next mechanism can start from the members' final states, which may differ. */
  canHandOver(next: EpochKind, isSameMechanism: boolean): boolean;
  /** Returns the method that the application's state machine needs for the handover, if any. */
  methodNeededFor(next: EpochKind): 'entries' | 'load' | null;
  convicted(member: Replica, sealed: Uint8Array): readonly Convicted[];
  /**
   * Returns the entries for a trial import by the next mechanism, or null if it will import none.
   *
   * @throws HS-2053 if it cannot hold one of them.
   */
  entriesToImport(member: Replica, next: Successor): Promise<readonly KeyedValues[] | null>;
  /** @param inPlace Returns the application's state for a successor that leaves it where it is. */
  handOver(
    member: Replica,
    sealed: Uint8Array,
    next: Successor,
    inPlace: () => Promise<TransferredState>,
  ): Promise<Handover>;
}

/** How an epoch takes over from another. A problem is a sentence for the operator; null means none. */
interface TakingOver {
  /** Checks before the present epoch ends whether this member's state would fit. */
  fitProblem(member: Replica, next: Successor): Promise<string | null>;
  /** Checks the application's final state. All members get the same result, so it can undo a migration. */
  importProblem(machine: Machine, next: Successor): string | null;
  maxValueBytes(epoch: Epoch): number;
  /** Returns the entries that the mechanism takes over from the application's state. */
  takeFrom(machine: Machine): readonly KeyedValues[];
  /**
   * Returns the contents of a member's first disk, or null if that stays empty.
   *
   * @throws HS-2050 if the plugin cannot import the genesis.
   */
  restore(member: Replica, init: MechanismInit): Promise<DurableImage | null>;
  /** Gives the running mechanism what this member has kept of the previous epoch. */
  offer(member: Replica, offer: EpochEntry['offer'], options: OfferOptions): Promise<void>;
}

/** All that the host does differently for a mechanism's guarantee. `kindOf` chooses it. */
export interface EpochKind extends Deciding, Keeping, Ending, TakingOver {}
