/**
 * @file The fields of an epoch record that identify the cluster and the members' data directories, and the report in
 * which a node tells its peers the same about itself. Each data directory has a random storage ID.
 */
import {
  count,
  decode,
  encode,
  flag,
  isObject,
  list,
  nullable,
  oneOf,
  optional,
  record,
  textUpTo,
} from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import { hasIdentity } from './old-rules.ts';

/** The identity of a cluster and its members in an epoch record. */
export interface EpochIdentity {
  /** The first epoch follows from the configuration and lacks the ID, so read `Node.clusterId` instead. */
  readonly clusterId?: string;
  /**
   * The storage ID with which each member was admitted. A founder has no entry as long as it uses its first data
   * directory. The field's name is released.
   */
  readonly incarnations?: Readonly<Record<NodeId, string>>;
  /** The epoch that the last forced recovery started. */
  readonly recoveredIn?: number;
}

interface IdentifiedEpoch extends EpochIdentity {
  readonly number: number;
  readonly featureVersion?: number;
  readonly members: readonly { readonly id: NodeId }[];
}

/** Cluster IDs and storage IDs are 32 hex digits. */
export const isRandomId = (value: unknown): value is string =>
  typeof value === 'string' && /^[0-9a-f]{32}$/.test(value);

export const isEpochIdentity = record<EpochIdentity>({
  clusterId: optional(isRandomId),
  incarnations: optional(
    (value): value is Record<NodeId, string> => isObject(value) && Object.values(value).every(isRandomId),
  ),
  recoveredIn: optional(count),
});

/** Returns the storage ID with which the epoch has admitted a member, or null if the record names none. */
export function storageIdIn({ incarnations: storageIds = {} }: EpochIdentity, member: NodeId): string | null {
  return Object.hasOwn(storageIds, member) ? storageIds[member]! : null;
}

/** Returns the last epoch whose members were listed before their storage IDs were known. */
export function foundingEpochOf({ recoveredIn = 1 }: EpochIdentity): number {
  return recoveredIn;
}

/** Returns `next` with the identity of an earlier epoch, in which the storage IDs of `admitted` are replaced. */
export function withIdentity<Next extends IdentifiedEpoch>(
  next: Next,
  { clusterId, incarnations: storageIds, recoveredIn }: EpochIdentity,
  admitted: ReadonlyMap<NodeId, string> = new Map(),
): Next {
  const all = [...Object.entries(storageIds ?? {}), ...admitted];
  const ofMembers = all.filter(([member]) => next.members.some(({ id }) => id === member));
  return {
    ...withoutIdentity(next),
    ...(clusterId !== undefined && { clusterId }),
    ...(ofMembers.length > 0 && { incarnations: Object.fromEntries(ofMembers) }),
    ...(recoveredIn !== undefined && { recoveredIn }),
  };
}

/** Returns an epoch record without its cluster ID and storage IDs, so that two requests can be compared. */
export function withoutIdentity<Some extends EpochIdentity>(epoch: Some): Some {
  const { clusterId: _clusterId, incarnations: _storageIds, recoveredIn: _recoveredIn, ...rest } = epoch;
  return rest as Some;
}

/** Returns the members of both epochs whose storage ID has been replaced in between. */
export function replacedBetween(before: IdentifiedEpoch, after: IdentifiedEpoch): readonly NodeId[] {
  if (!hasIdentity(before)) return [];
  const staying = after.members.map(({ id }) => id).filter((id) => before.members.some((one) => one.id === id));
  return staying.filter((id) => storageIdIn(after, id) !== storageIdIn(before, id));
}

/**
 * A node's relation to its cluster, as it reports that to its peers.
 *
 * - `founding`: the node has the first epoch from its configuration, and no cluster ID yet.
 * - `member`: it takes part in its epoch.
 * - `blank`: it has no data, and waits to be admitted.
 * - `lost`: it waits to be admitted too, but has damaged or outdated files, which may be the last of the cluster's
 *   data.
 */
export type MemberStatus = 'founding' | 'member' | 'blank' | 'lost';

/** The new storage IDs of members that have lost their data. */
export interface Readmission {
  readonly clusterId: string;
  readonly storageIds: ReadonlyMap<NodeId, string>;
}

/** Why a member does not support a request to rejoin. */
export type RejoinRefusal = 'wrong-key' | 'duplicate' | 'too-often';

/**
 * How far a recovery advances the epoch number: further than the survivor can have lagged. Members follow peers in a
 * later epoch, so a returning old member could otherwise make the recovered cluster discard its new writes.
 */
export const EPOCH_JUMP = 100_000;

/** The most members that a report names as unreached. */
export const MAX_UNREACHED = 1024;

/**
 * The message in which a node tells a peer who it is, whether it has its data, and which requests to rejoin it
 * supports.
 */
export interface IdentityReport {
  readonly t: 'identity';
  readonly status: MemberStatus;
  /** Whether the sender still lacks writes that its peers had when it was admitted. */
  readonly lacksWrites?: boolean;
  /** The members that the sender cannot count on. Omitted if there are none, or its epoch has no rounds. */
  readonly unreached?: readonly NodeId[];
  /** The phase of the sender's lifecycle. */
  readonly phase?: string;
  /** The ID that the sender has or remembers. */
  readonly clusterId: string | null;
  readonly storageId: string;
  /** Distinguishes the sender's process from others with the same name. */
  readonly process: string;
  /** The last epoch in which the sender knows that it has taken part; 0 if none. */
  readonly epoch: number;
  /** The sender's vote on the cluster ID, in hex; null after the first epoch. */
  readonly vote: string | null;
  /** Whether the sender has been running since it helped to found the cluster. */
  readonly isWitness: boolean;
  readonly asksToRejoin: boolean;
  /** The sender's signature of its storage ID, in hex; empty unless it asks and has a key. */
  readonly signature: string;
  /** The requests to rejoin that the sender supports. */
  readonly supported: readonly { readonly id: NodeId; readonly storageId: string }[];
  /** The storage ID with which the receiver votes, as far as the sender knows. */
  readonly expected: string | null;
  readonly refusal: RejoinRefusal | null;
  /** Whether the sender reaches a quorum of members with data. Only a peer without data is told. */
  readonly hasQuorum?: boolean;
  /** Whether a write sent to the sender can commit. */
  readonly isReady?: boolean;
}

const isNames = list(textUpTo(64));
const isUnreached = (value: unknown): value is readonly NodeId[] => isNames(value) && value.length <= MAX_UNREACHED;

/** The JSON form of a report, with the field names that earlier releases expect. */
interface EncodedReport extends Omit<IdentityReport, 'status' | 'storageId' | 'supported'> {
  readonly standing: MemberStatus;
  readonly incarnation: string;
  readonly supported: readonly { readonly id: NodeId; readonly incarnation: string }[];
}

const isEncodedReport = record<EncodedReport>({
  t: oneOf('identity'),
  standing: oneOf('founding', 'member', 'blank', 'lost'),
  lacksWrites: optional(flag),
  unreached: optional(isUnreached),
  phase: optional(textUpTo(64)),
  clusterId: nullable(isRandomId),
  incarnation: isRandomId,
  process: isRandomId,
  epoch: count,
  vote: nullable(textUpTo(1024)),
  isWitness: flag,
  asksToRejoin: flag,
  signature: textUpTo(128),
  supported: list(record<EncodedReport['supported'][number]>({ id: textUpTo(64), incarnation: isRandomId })),
  expected: nullable(textUpTo(128)),
  refusal: nullable(oneOf('wrong-key', 'duplicate', 'too-often')),
  hasQuorum: optional(flag),
  isReady: optional(flag),
});

/** Encodes a report for a peer. */
export function encodeIdentityReport(report: IdentityReport): Uint8Array {
  const { t, status, phase, lacksWrites, unreached, clusterId, storageId, ...rest } = report;
  const supported = report.supported.map(({ id, storageId: incarnation }) => ({ id, incarnation }));
  const head = { t, standing: status, phase, lacksWrites, unreached, clusterId, incarnation: storageId };
  return encode({ ...head, ...rest, supported });
}

/** Decodes a peer's report. Returns null if the bytes are malformed. */
export function decodeIdentityReport(bytes: Uint8Array): IdentityReport | null {
  const encoded = decode(bytes, isEncodedReport);
  if (encoded === null) return null;
  const { standing: status, incarnation: storageId, ...rest } = encoded;
  const supported = encoded.supported.map(({ id, incarnation }) => ({ id, storageId: incarnation }));
  return { ...rest, status, storageId, supported };
}

export const ALARM_KINDS = ['foreign-cluster', 'duplicate-member', 'unproven-epoch'] as const;

/**
 * A peer belongs to another cluster with the same names, two processes run under its name, or it claims a later epoch
 * that too few known members confirm. A process that is itself the duplicate names its own node as the peer.
 */
export interface IdentityAlarm {
  readonly kind: (typeof ALARM_KINDS)[number];
  readonly peer: NodeId;
}

/** What happens to the identity of a node or its cluster. */
export type IdentityChange =
  | IdentityAlarm
  | { readonly kind: 'founded'; readonly clusterId: string }
  | { readonly kind: 'unrecorded'; readonly problem: string }
  | { readonly kind: 'set-aside'; readonly problem: string; readonly directory: string }
  | { readonly kind: 'kept'; readonly epoch: number }
  | { readonly kind: 'waiting'; readonly message: string }
  | { readonly kind: 'rejoined'; readonly member: NodeId; readonly epoch: number };
