import { codes, HyperSyncError } from '@hypersync/base';

/** The error of an operation that only the leader may perform (HS-2520). */
export class NotLeaderError extends HyperSyncError {
  /** The leader as far as this agent knows, or null. */
  readonly leaderId: string | null;
  readonly leaderAddress: string | null;

  constructor(message: string, leaderId: string | null = null, leaderAddress: string | null = null) {
    super(codes.notFederationLeader, message, { details: { leaderId, leaderAddress } });
    this.leaderId = leaderId;
    this.leaderAddress = leaderAddress;
  }
}
