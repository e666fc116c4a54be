/** @file The one record that the lifecycle keeps about each peer. */
import type { NodeId } from '@hypersync/interface';
import type { IdentityReport, RejoinRefusal } from '../epoch/identity.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';

export type Handshake = Extract<PeerMessage, { t: 'handshake' }>;
export type Announcement = Extract<PeerMessage, { t: 'at' }>;

/** The part of a handshake that identifies its sender. */
export interface Introduction {
  /** Empty if the peer does not vote. */
  readonly storageId: string;
  /** Null if the peer does not vote, has no ID, or runs release 0.4.0 or an earlier one. */
  readonly clusterId: string | null;
  /** The epoch of the peer's data; 0 while it waits for one. */
  readonly epoch: number;
}

/**
 * Why a peer's messages are ignored.
 *
 * - `other-record`: the peer has another record of this epoch, so its cluster or its configuration is different.
 * - `lost-data`: the member has come back to this epoch with another data directory.
 */
export type Mismatch = 'other-record' | 'lost-data';

export interface RejoinRequest {
  readonly storageId: string;
  readonly process: string;
  readonly since: number;
  readonly state: 'verifying' | 'settling' | 'supported' | RejoinRefusal;
}

export interface Peer {
  /** The last message of each kind. They stay when the peer disconnects. */
  readonly introduction: Introduction | null;
  readonly report: IdentityReport | null;
  readonly announcement: Announcement | null;
  /** Where the peer listens, if this node is linked to it only because it has called. */
  readonly callerAddress: string | null;

  /** The first and the latest handshake for an epoch that this node has not entered yet. */
  readonly earlyHandshakes: readonly Handshake[];
  readonly mismatch: Mismatch | null;
  /** Whether it calls this node forgetful. */
  readonly reportsOurLoss: boolean;
  /** Since when it has been announcing a later epoch than that of this node. */
  readonly aheadSince: number | null;
  /** Since when this node has refused its calls from a later epoch, because it is a removed member. */
  readonly refusedSince: number | null;
  /** When to judge its refusal of this node's calls. */
  readonly refusalDueAt: number | null;
  /** Whether it has been blank since this process started, and has not returned to the remembered cluster. */
  readonly wasBlank: boolean;

  /** The last processes that have reported under its name, oldest first. */
  readonly processes: readonly string[];
  /** Its requests to be dialed since the connection last changed, and whether a report has followed the last. */
  readonly calls: number;
  readonly hasReportedSinceCall: boolean;
  /** Until when two processes count as running under its name. */
  readonly duplicateUntil: number;

  readonly request: RejoinRequest | null;
  /** When it would have its full budget of rejoins again, and the last storage ID that has used some of it. */
  readonly budget: { readonly fullAt: number; readonly storageId: string };

  /** What this node has last sent to it. */
  readonly sentReport: { readonly text: string; readonly at: number } | null;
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
  wasBlank: false,
  processes: [],
  calls: 0,
  hasReportedSinceCall: false,
  duplicateUntil: NEVER,
  request: null,
  budget: { fullAt: NEVER, storageId: '' },
  sentReport: null,
  announcedAt: NEVER,
};

interface WithPeers {
  readonly peers: ReadonlyMap<NodeId, Peer>;
}

export function peerOf({ peers }: WithPeers, id: NodeId): Peer {
  return peers.get(id) ?? UNKNOWN;
}

export function updatePeer(node: { peers: WithPeers['peers'] }, id: NodeId, change: Partial<Peer>): void {
  node.peers = new Map(node.peers).set(id, { ...peerOf(node, id), ...change });
}

export function peersWhere({ peers }: WithPeers, predicate: (peer: Peer, id: NodeId) => boolean): readonly NodeId[] {
  return [...peers].filter(([id, peer]) => predicate(peer, id)).map(([id]) => id);
}

/** Returns the peers whose last report satisfies the predicate. */
export function reportersOf(
  node: WithPeers,
  predicate: (report: IdentityReport, id: NodeId) => boolean,
): readonly NodeId[] {
  return peersWhere(node, ({ report }, id) => report !== null && predicate(report, id));
}

/** Both go into one field of the handshake, because a released node drops a handshake with further fields. */
export function formatIntroduction({ storageId, clusterId }: Omit<Introduction, 'epoch'>): string {
  return clusterId === null ? storageId : `${storageId}@${clusterId}`;
}

export function parseIntroduction({ introduction, epoch }: Handshake): Introduction {
  const [storageId = '', clusterId = null] = introduction.split('@');
  return { storageId, clusterId, epoch };
}
