/**
 * @file The answer to `status`. Older nodes lack the optional fields. The arrays are mutable, so that a program's cast
 * to its own description of some fields compiles.
 */
import type { JsonObject } from '@hypersync/base';
import type { Guarantee, NodeId, Status } from '@hypersync/interface';

/** A type as it is parsed from JSON. */
type Parsed<T> = T extends object ? { -readonly [Field in keyof T]: Parsed<T[Field]> } : T;

/** A node's view of itself and its cluster. */
export interface NodeStatus extends JsonObject {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: Guarantee };
  readonly leader: NodeId | null;
  /** The leader to which a busy client should switch, or null. */
  readonly forwardsTo?: NodeId | null;
  /** The mechanism's own status; null while it is not running. */
  readonly status: Parsed<Status> | null;
  /** Why the mechanism is not running, or null if it is. */
  readonly fault: { readonly code: string; readonly message: string; readonly hint?: string } | null;
  /** Under total order, the number of this epoch's decisions that the node has applied. */
  readonly applied: number;
  /** `peer` is null for the answering node. */
  readonly members: { readonly id: NodeId; readonly weight: number; readonly peer: PeerStatus | null }[];
  /** How many more members can fail before the quorum is lost. It is negative if the quorum is lost. */
  readonly mayStillFail: number;
  readonly health?: ClusterHealth;
  readonly migration: 'idle' | 'preparing' | 'sealing' | 'draining';
  readonly migrationTarget?: {
    readonly epoch: number;
    readonly mechanism: string;
    readonly members: { readonly id: NodeId; readonly ready: boolean }[];
  } | null;
  readonly featureVersion?: number;
  /** The highest feature version that every member is known to support. */
  readonly availableFeatureVersion?: number;
  /** The mechanism's own format, and the highest that every member is known to support. */
  readonly formats?: { readonly current: number; readonly available: number };
  /** The defaults of the node's release that the cluster has not applied yet. */
  readonly pendingDefaults?: JsonObject[];
  /** Why the node's plugin rejects the settings in force or the pending defaults; null if it accepts them. */
  readonly settingsProblem?: string | null;
  /** The reachable members on which the plugin keeps crashing. */
  readonly crashingOn?: NodeId[];
  /** The size of the state and its quota; null if they are not known. */
  readonly state?: { readonly bytes: number; readonly quotaBytes: number; readonly isFull?: true } | null;
  /** Null unless the node is fetching the state from its peers. */
  readonly transfer?: { readonly bytes: number; readonly totalBytes: number } | null;
  readonly integrity?: DataIntegrity;
  readonly identity?: {
    readonly clusterId: string | null;
    readonly waiting: string | null;
    readonly withoutData: NodeId[];
    readonly alarms: { readonly kind: string; readonly peer: NodeId; readonly message: string }[];
  };
}

/** The node's connection to another member. */
interface PeerStatus extends JsonObject {
  readonly id: NodeId;
  readonly address: string;
  readonly connected: boolean;
  /** The failure detector's suspicion; null if it is infinite. */
  readonly phi: number | null;
  readonly suspected: boolean;
  /** In microseconds. */
  readonly roundTrip: number | null;
  /** In bytes. */
  readonly queued: number;
  /** In messages. */
  readonly dropped: number;
  readonly problem: string | null;
}

interface ClusterHealth extends JsonObject {
  readonly ready: boolean;
  /** Why the node is not ready, or null if it is. */
  readonly reason: { readonly kind: string; readonly message: string } | null;
  readonly mayStillFail: number;
  readonly members: {
    readonly id: NodeId;
    readonly address: string;
    readonly state: 'up' | 'behind' | 'failed' | 'unreachable';
    readonly problem: string | null;
    readonly votingWeight: number;
    readonly lag: number | null;
    readonly versions: { readonly runtime: string; readonly plugin: string } | null;
  }[];
}

/** What the node has found and repaired in its data. Times are in ms since the Unix epoch. */
interface DataIntegrity extends JsonObject {
  readonly damage: { readonly kind: string; readonly file: string | null; readonly problem: string }[];
  readonly found: Readonly<Record<string, number>>;
  readonly repaired: Readonly<Record<string, number>>;
  readonly agreedAt: number | null;
  readonly scrubbedAt: number | null;
  readonly scrubbedBytes: number;
}
