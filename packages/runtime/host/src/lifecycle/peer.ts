/** @file The one record that the lifecycle keeps about each peer. */
import type { NodeId } from '@hypersync/interface';
import type { IdentityReport, RejoinRefusal } from '../epoch/identity.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';

/** The first message on a connection, which names the sender's epoch and storage ID. */
export type Handshake = Extract<PeerMessage, { t: 'handshake' }>;
/** The message in which a peer names its epoch and the digest of its genesis. */
export type Announcement = Extract<PeerMessage, { t: 'at' }>;

/** The part of a handshake that identifies its sender. */
export interface Introduction {
  /** Empty if the peer does not vote. */
  readonly storageId: string;
  /** Null if the peer does not vote or has no ID. */
  readonly clusterId: string | null;
  /** The epoch of the peer's data; 0 while it waits for one. */
  readonly epoch: number;
}

/** Whether a peer has introduced itself as a node that votes. */
export function isVoter({ storageId }: Introduction): boolean {
  return storageId !== '';
}

/**
 * Why a peer's messages are ignored.
 *
 * - `other-record`: the peer has another record of this epoch, so its cluster or its configuration is different.
 * - `lost-data`: the member has come back to this epoch with another data directory.
 */
export type Mismatch = 'other-record' | 'lost-data';

/** A peer's request to be readmitted, and how far this node has got in checking it. */
export interface RejoinRequest {
  readonly storageId: string;
  readonly process: string;
  readonly since: number;
  readonly state: 'verifying' | 'settling' | 'supported' | RejoinRefusal;
}

/** What the lifecycle knows about one peer. */
export interface Peer {
  /** The last message of each kind. They stay when the peer disconnects. */
  readonly introduction: Introduction | null;
  readonly report: IdentityReport | null;
  readonly announcement: Announcement | null;
  /** Where the peer listens, if this node is linked to it only because it has called. */
  readonly callerAddress: string | null;

  /** The first and the latest handshake for an epoch that this node has not entered yet, or is still founding. */
  readonly earlyHandshakes: readonly Handshake[];
  readonly mismatch: Mismatch | null;
  /** Whether the peer says that this node has lost its data. */
  readonly reportsOurLoss: boolean;
  /** Since when the peer has been announcing a later epoch than that of this node. */
  readonly aheadSince: number | null;
  /** Since when this node has refused the peer's calls from a later epoch, because the peer is a removed member. */
  readonly refusedSince: number | null;
  /** When to judge the peer's refusal of this node's calls. */
  readonly refusalDueAt: number | null;

  /** The last processes that have reported under its name, oldest first. */
  readonly processes: readonly string[];
  /** Until when two processes count as running under its name. */
  readonly duplicateUntil: number;

  readonly request: RejoinRequest | null;
  /** The peer's budget of rejoins: when the budget is full again, and the last storage ID that was charged to it. */
  readonly budget: { readonly fullAt: number; readonly storageId: string };

  /** What this node has last sent to the peer. `commonText` is the JSON of the fields that all peers get. */
  readonly sentReport: { readonly report: IdentityReport; readonly commonText: string; readonly at: number } | null;
  readonly announcedAt: number;
}

const NEVER = Number.NEGATIVE_INFINITY;

const UNKNOWN: Peer = {
  introduction: null,
  report: null,
  announcement: null,
  callerAddress: null,
  earlyHandshakes: [],
  mismatch: null,
  reportsOurLoss: false,
  aheadSince: null,
  refusedSince: null,
  refusalDueAt: null,
  processes: [],
  duplicateUntil: NEVER,
  request: null,
  budget: { fullAt: NEVER, storageId: '' },
  sentReport: null,
  announcedAt: NEVER,
};

interface WithPeers {
  readonly peers: ReadonlyMap<NodeId, Peer>;
}

/** Returns the record of a peer, which is empty if the node knows nothing about the peer. */
export function peerOf({ peers }: WithPeers, id: NodeId): Peer {
  return peers.get(id) ?? UNKNOWN;
}

export function updatePeer(node: { peers: WithPeers['peers'] }, id: NodeId, change: Partial<Peer>): void {
  node.peers = new Map(node.peers).set(id, { ...peerOf(node, id), ...change });
}

export function peersWhere({ peers }: WithPeers, predicate: (peer: Peer, id: NodeId) => boolean): readonly NodeId[] {
  const ids: NodeId[] = [];
  peers.forEach((peer, id) => predicate(peer, id) && ids.push(id));
  return ids;
}

/** Returns the peers whose last report satisfies the predicate. */
export function reportersOf(
  node: WithPeers,
  predicate: (report: IdentityReport, id: NodeId) => boolean,
): readonly NodeId[] {
  return peersWhere(node, ({ report }, id) => report !== null && predicate(report, id));
}

/**
 * Joins the storage ID and the cluster ID into one field, because a released node drops a handshake that has further
 * fields.
 */
export function formatIntroduction({ storageId, clusterId }: Omit<Introduction, 'epoch'>): string {
  return clusterId === null ? storageId : `${storageId}@${clusterId}`;
}

/** Splits the field that `formatIntroduction` has built. */
export function parseIntroduction({ introduction, epoch }: Handshake): Introduction {
  const [storageId = '', clusterId = null] = introduction.split('@');
  return { storageId, clusterId, epoch };
}
