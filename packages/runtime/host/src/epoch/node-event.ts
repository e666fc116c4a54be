import type { HyperSyncError } from '@hypersync/base';
import type { Decision, Membership, Misbehaviour, NodeId, Sealed } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { EpochCertificate } from './certifier.ts';
import type { Convicted } from './convictions.ts';
import type { EpochPeriod } from './epoch-history.ts';
import type { IdentityChange } from './identity.ts';

/**
 * What a node can find wrong with its data:
 *
 * - `segment`: a segment or a head of a checkpoint is missing or corrupt.
 * - `index`: the key index is corrupt.
 * - `file`: another file of the data directory is missing or corrupt.
 * - `divergence`: the state differs from that of a majority of the members.
 * - `dispute`: the state differs from that of another member, and no majority says which is right.
 */
export const FINDING_KINDS = ['segment', 'index', 'file', 'divergence', 'dispute'] as const;

export type FindingKind = (typeof FINDING_KINDS)[number];

/** One problem that a node has found in its data. */
export interface Finding {
  readonly kind: FindingKind;
  /** The path of the file; null for a difference between members. */
  readonly file: string | null;
  readonly problem: string;
}

/** An event on one node. Each node emits its own events, so a decision appears once on every node that delivers it. */
export type NodeEvent =
  /** A decision was delivered. `applied` is false if it changed nothing, as with a failed comparison or a duplicate. */
  | { readonly type: 'decision'; readonly node: NodeId; readonly decision: Decision; readonly applied: boolean }
  | { readonly type: 'leader'; readonly node: NodeId; readonly leader: NodeId; readonly term: number }
  | { readonly type: 'evidence'; readonly node: NodeId; readonly report: Misbehaviour }
  | { readonly type: 'membership'; readonly node: NodeId; readonly membership: Membership }
  | { readonly type: 'sealed'; readonly node: NodeId; readonly end: Pick<Sealed, 'position' | 'sign'> }
  /** The node entered an epoch. `convictions` covers all earlier epochs. */
  | {
      readonly type: 'epoch';
      readonly node: NodeId;
      readonly epoch: number;
      readonly mechanism: string;
      /** The members with their keys and the voting weights in effect. */
      readonly members?: EpochPeriod['members'];
      readonly convictions?: readonly Omit<Convicted, 'proof'>[] | undefined;
    }
  /** A member has lost its seat. `proofSha256` is the digest of the kept evidence, or null if none was kept. */
  | {
      readonly type: 'convicted';
      readonly node: NodeId;
      readonly conviction: Omit<Convicted, 'proof'>;
      readonly proofSha256: string | null;
    }
  /** A member has lost stake for its conviction in `epoch`. */
  | {
      readonly type: 'slashed';
      readonly node: NodeId;
      readonly member: NodeId;
      readonly epoch: number;
      readonly amount: number;
    }
  /** Enough members have signed the epoch's record and initial state. */
  | { readonly type: 'certificate'; readonly node: NodeId; readonly certificate: EpochCertificate }
  | {
      readonly type: 'peer';
      readonly node: NodeId;
      readonly peer: PeerState;
      /**
       * Whether the cluster is still being founded, so that its members may not have started yet.
       * @internal
       */
      readonly isFounding?: boolean;
    }
  /**
   * Configuration mismatch: a peer has the same epoch number but other settings or members. Its messages are ignored.
   */
  | { readonly type: 'stranger'; readonly node: NodeId; readonly peer: NodeId }
  /** A member rejoined after losing its state for this epoch. Its messages are ignored. */
  | { readonly type: 'forgetful'; readonly node: NodeId; readonly peer: NodeId }
  /** The cluster was founded, a member has lost its data or rejoined, or a peer is not who it should be. */
  | { readonly type: 'identity'; readonly node: NodeId; readonly identity: IdentityChange }
  /** Address discovery failed (HS-2209). The event is repeated only when the reason changes. */
  | { readonly type: 'lookup-failed'; readonly node: NodeId; readonly error: HyperSyncError }
  /** A write torn by a crash was truncated from the log. It had never been acknowledged. */
  | { readonly type: 'log-cut'; readonly node: NodeId; readonly file: string; readonly offset: number }
  /** A migration or membership change that an administrator requested from this node failed or timed out. */
  | { readonly type: 'migration-failed'; readonly node: NodeId; readonly to: string; readonly error: HyperSyncError }
  /** The node has saved the data that the migration which ends this epoch drops or changes. */
  | { readonly type: 'data-saved'; readonly node: NodeId; readonly epoch: number; readonly file: string }
  /** The node has copied its files, before the members raise a feature version that this release does not serve. */
  | { readonly type: 'backup-saved'; readonly node: NodeId; readonly directory: string }
  /** The node started or finished fetching a checkpoint, because it has joined or is too far behind for the log. */
  | { readonly type: 'state-transfer'; readonly node: NodeId; readonly isFinished: boolean }
  /** The node found damage in its data, or a difference from the state of other members. */
  | { readonly type: 'state-damaged'; readonly node: NodeId; readonly finding: Finding }
  | { readonly type: 'state-repaired'; readonly node: NodeId; readonly finding: Finding; readonly seconds: number }
  /** An upgrade of the cluster changed. `detail` is who started it, the new step, the reason or the outcome. */
  | {
      readonly type: 'upgrade';
      readonly node: NodeId;
      readonly id: string;
      readonly release: number;
      readonly change: 'started' | 'step' | 'stopping' | 'ended';
      readonly detail: string;
    }
  /** The node has stalled, or has been unready for some seconds. With a null reason, it is ready again. */
  | {
      readonly type: 'readiness';
      readonly node: NodeId;
      readonly reason: { readonly kind: string; readonly message: string } | null;
    }
  /** A sync took more than a second. The event occurs at most once a minute. */
  | { readonly type: 'slow-sync'; readonly node: NodeId; readonly ms: number }
  /** The space for the data directory has become low, or is enough again. */
  | {
      readonly type: 'disk-space';
      readonly node: NodeId;
      readonly isLow: boolean;
      readonly freeBytes: number;
      readonly totalBytes: number;
    }
  | { readonly type: 'node-failed'; readonly node: NodeId; readonly error: HyperSyncError }
  | { readonly type: 'node-restarted'; readonly node: NodeId };
