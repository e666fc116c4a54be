import type { HyperSyncError } from '@hypersync/base';
import type { Decision, Membership, Misbehaviour, NodeId, Sealed } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { EpochCertificate } from './certifier.ts';
import type { Convicted } from './convictions.ts';

/** What happens on a node. Every node tells for itself: a decision appears once on each that delivers it. */
export type NodeEvent =
  /** `applied`: false where it changed nothing in the state: a comparison that did not hold, a repetition. */
  | { readonly type: 'decision'; readonly node: NodeId; readonly decision: Decision; readonly applied: boolean }
  | { readonly type: 'leader'; readonly node: NodeId; readonly leader: NodeId; readonly term: number }
  | { readonly type: 'evidence'; readonly node: NodeId; readonly report: Misbehaviour }
  | { readonly type: 'membership'; readonly node: NodeId; readonly membership: Membership }
  | { readonly type: 'sealed'; readonly node: NodeId; readonly end: Pick<Sealed, 'position' | 'sign'> }
  /** `convictions`: of all epochs before. */
  | {
      readonly type: 'epoch';
      readonly node: NodeId;
      readonly epoch: number;
      readonly mechanism: string;
      readonly convictions?: readonly Convicted[] | undefined;
    }
  /** Enough members have signed how the epoch began. */
  | { readonly type: 'certificate'; readonly node: NodeId; readonly certificate: EpochCertificate }
  | { readonly type: 'peer'; readonly node: NodeId; readonly peer: PeerState }
  /** A peer is in this epoch with another configuration or other members: it is not listened to. */
  | { readonly type: 'stranger'; readonly node: NodeId; readonly peer: NodeId }
  /** A member came back without the data that it had in this epoch: it is not listened to. */
  | { readonly type: 'forgetful'; readonly node: NodeId; readonly peer: NodeId }
  /** Members that move cannot be found (HS-2209); told once, until it is for another reason. */
  | { readonly type: 'lookup-failed'; readonly node: NodeId; readonly error: HyperSyncError }
  /** A write that a crash had torn was dropped from the log; it had been promised to nobody. */
  | { readonly type: 'log-cut'; readonly node: NodeId; readonly file: string; readonly offset: number }
  | { readonly type: 'node-failed'; readonly node: NodeId; readonly error: HyperSyncError }
  | { readonly type: 'node-restarted'; readonly node: NodeId };
