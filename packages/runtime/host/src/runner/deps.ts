import type { HyperSyncError, Random } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import type { NodeId, Sealed } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { Transport, TransportHandlers } from '@hypersync/network';
import type { Realm } from '@hypersync/sandbox';
import type { Checkpoint, Damage, Geometry, StateMachine } from '@hypersync/state';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { KeyRing } from '../driver/key-ring.ts';
import type { CallMessage } from '../epoch/messages/calls.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import type { ClusterMember, Epoch, Genesis } from '../epoch/epoch.ts';
import type { EpochMember, RealmRecorder } from '../member/epoch-member.ts';
import type { Readmission } from '../epoch/identity.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import type { MigrationMessage } from '../epoch/peer-messages.ts';
import type { SecuritySettings } from '../epoch/security-settings.ts';
import type { Reporting } from '../health/health.ts';
import type { IdentitySettings } from '../lifecycle/settings.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import type { Time } from '../primitives/time.ts';
import type { RetryPolicy } from '../requests/retry.ts';
import type { Traces } from '../telemetry/traces.ts';

/** How an epoch that has not started yet relates to the sizes that the cluster has had. */
interface SizeChange {
  readonly mostMembersSoFar: number;
  /**
   * Whether the epoch must have the mechanism's minimum size. An expulsion can leave fewer members, and such a cluster
   * must still be able to change, and to grow back.
   */
  readonly needsMinimum: boolean;
}

/** The dependencies and settings of a node. */
export interface NodeDeps {
  readonly self: NodeId;
  /** The cluster's first epoch, used if the node has never run. */
  readonly bootstrap: Genesis;
  /** Instead of bootstrapping, a new node waits until the members of `bootstrap` add it to their current epoch. */
  readonly joins: boolean;
  /** Makes the node found its cluster once, and rejoin it. Nodes that end with their process do not need that. */
  readonly identity?: IdentitySettings;
  readonly plugin: (mechanism: string) => AdmittedPlugin;
  /**
   * Throws if this installation may not take part in the epoch.
   *
   * @param change Null if the epoch has already started.
   */
  readonly admit: (epoch: Epoch, change: SizeChange | null) => void;
  /**
   * Throws if the installed plugin cannot run the epoch among other versions of it. `admit` includes this check, but
   * does not apply to an epoch that the node reaches through its own log.
   */
  readonly checkPlugin?: (epoch: Epoch) => void;
  readonly openRealm: (plugin: AdmittedPlugin, stateBytes?: number) => Promise<Realm>;
  readonly record?: RealmRecorder;
  readonly storage: NodeStorage;
  /** Ends the realms that are still open and releases the lock on the storage. Called after every stop. */
  readonly release?: (reason: HyperSyncError) => Promise<void> | void;
  /** Returns the locally configured address of a node, or null to use the one in the epoch record. */
  readonly addressOf: (id: NodeId) => string | null;
  /** The peers in the node's own configuration. */
  readonly configuredPeers?: readonly NodeId[];
  /** The members' public keys according to that configuration. */
  readonly configuredKeys?: ReadonlyMap<NodeId, string>;
  readonly network: (handlers: TransportHandlers) => Promise<Transport>;
  readonly keys: (members: readonly ClusterMember[]) => KeyRing;
  /** A `KeyValue` stands for the built-in state, which is a `Store` in an epoch with checkpoints. */
  readonly machine: StateMachine;
  /** Makes the store add each decided value to the `recentValues` of `machine`. */
  readonly keepsRecentValues?: boolean;
  /** Overrides the sizes of segments and checkpoints, for tests. All members must use the same. */
  readonly geometry?: Geometry;
  readonly plan: MemoryPlan;
  readonly time: Time;
  readonly random: Random;
  /**
   * Called synchronously with every event, in order and before other subscribers. It must return quickly and must not
   * throw.
   */
  readonly onEvent?: (event: NodeEvent) => void;
  /** Whether a failed mechanism is restarted from its durable state. */
  readonly autoRestart: boolean;
  readonly retryPolicy?: RetryPolicy;
  /** Makes the node exchange progress reports with its peers. Nodes that share a process do not need them. */
  readonly reporting?: Reporting;
  /** Receives the time in seconds that governance took to calculate the weights of a new epoch. */
  readonly onWeightsCalculated?: (seconds: number) => void;
  /** Exports request spans. */
  readonly traces?: Traces;
}

/** Receives the events that the comparison and the repair of a node's state depend on. */
export interface StateObserver {
  onDamage(damage: Damage): void;
  /** Called when a majority has started this epoch from another state than this node. */
  onGenesisDiffers(): void;
  /** Resolves to whether a sealed member may use the genesis that it has built. Null means that it may at once. */
  compareHandover(member: EpochMember, next: Genesis): Promise<boolean> | null;
  onEntryApplied(): void;
  /** Called with a durable checkpoint, or an inline snapshot's position. Resolves when the mechanism may have it. */
  onCheckpoint(checkpoint: Checkpoint | LogPosition): Promise<void>;
  /** Whether peers may have this blob. The head of a checkpoint that may be diverged is held back. */
  mayServe(hash: string): boolean;
  /** Whether the state is known to differ from that of other members, so that nobody may copy it. */
  isInDoubt(): boolean;
  /** Whether the state is in doubt, and the members have confirmed none of it in this epoch. */
  doubtsGenesis(): boolean;
  /** Why the node serves no requests because of its state, as a clause; otherwise null. */
  absence(): string | null;
  /** Describes a doubt about an application's state, during which a write may get no answer; otherwise null. */
  dispute(): string | null;
  /** Called when a peer has listed its checkpoints. */
  onCheckpointsListed(): void;
}

/** The callbacks through which the epoch manager reports to its node. */
export interface EpochManagerEvents {
  readonly emit: (event: NodeEvent) => void;
  readonly notifier: ChangeNotifier;
  /** Called when the built-in store may have gained background work. */
  readonly storeChanged?: () => void;
  readonly observer?: StateObserver;
  /** Returns the security settings with which the node is served, if it is. */
  readonly servedSecurity?: () => SecuritySettings | undefined;
  /** Receives peers' migration messages. */
  readonly peerMessage: (from: NodeId, message: MigrationMessage) => void;
  /** Has the members agree on the end of an epoch that a mechanism has sealed. Calls `conclude` with the agreed end. */
  readonly settleSeal: (member: EpochMember, end: Sealed, conclude: (agreed: Sealed) => void) => void;
  /** Called with the next genesis of a sealed member, while the node is still connected to that epoch's members. */
  readonly concluded?: (member: EpochMember, next: Genesis) => Promise<void>;
  readonly readmit?: (member: EpochMember, readmission: Readmission) => void;
  readonly calls: Pick<PeerCalls, 'call'>;
  readonly peerCall?: (from: NodeId, message: CallMessage) => void;
}
