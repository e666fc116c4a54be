import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Proposal, SavedState } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Health } from '../health/health.ts';
import type { MechanismState } from '../mechanism-state/mechanism-state.ts';
import type { CallOptions, Committed, ProposeOptions, ReadAnswer, ReadOptions } from '../requests/calls.ts';
import type { LowestCapacities } from '../requests/member-limits.ts';

/** The parts of a node on which its store is built. `Node` documents them. */
export interface StoreHost {
  readonly id: NodeId;
  readonly isMember: boolean;
  readonly member: EpochMember;
  readonly capacities: LowestCapacities;
  readonly ended: HyperSyncError | null;
  readonly isReady: boolean;
  readonly isInOldEpoch: boolean;
  readonly health: Health;
  readonly leader: NodeId | null;
  readonly mechanism: MechanismState;
  propose(proposal: Proposal, options?: ProposeOptions): Promise<Committed>;
  requireRaised(): void;
  untilRaised(options: CallOptions): Promise<void>;
  readBarrier(options?: ReadOptions): Promise<Pick<ReadAnswer, 'position'>>;
  entries(options?: CallOptions): Promise<SavedState>;
}
