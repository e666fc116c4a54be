/**
 * @file The answer to `status`. The arrays are mutable, so that a program's cast
 * to its own description of some fields compiles.
 */
import type { JsonObject } from '@hypersync/base';
import type { NodeId, Status } from '@hypersync/interface';
import type { ClusterFields } from '../generated/cluster-fields.ts';

/** A type as it is parsed from JSON. */
type Parsed<T> = T extends object ? { -readonly [Field in keyof T]: Parsed<T[Field]> } : T;

/**
 * A node's view of itself and its cluster. Most fields come from the REST contract. The fields that are declared here
 * have another form over gRPC, or a wider type in a released client.
 */
export interface NodeStatus extends JsonObject, Parsed<Omit<ClusterFields, 'health'>> {
  /** The leader to which a busy client should switch, or null. */
  readonly forwardsTo?: NodeId | null;
  /** The mechanism's own status; null while it is not running. */
  readonly status: Parsed<Status> | null;
  /** `peer` is null for the answering node. */
  readonly members: { readonly id: NodeId; readonly weight: number; readonly peer: PeerStatus | null }[];
  readonly health?: ClusterHealth;
  /** The size of the state and its quota; null if they are not known. */
  readonly state?: { readonly bytes: number; readonly quotaBytes: number; readonly isFull?: true } | null;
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

interface ClusterHealth extends JsonObject, Parsed<Omit<NonNullable<ClusterFields['health']>, 'reason'>> {
  /** Why the node is not ready, or null if it is. */
  readonly reason: { readonly kind: string; readonly message: string } | null;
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
