import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';

/**
 * Holds what remains of earlier epochs: their directories, and the previous epoch's mechanism while a peer may need it.
 */
export class PreviousEpoch {
  /**
   * The previous epoch's member. It is null after a restart or if this node missed that epoch's end, although the
   * directory still exists.
   */
  member: EpochMember | null = null;
  readonly #storage: Pick<NodeStorage, 'retire'>;
  #droppedBefore = 1;

  constructor(storage: Pick<NodeStorage, 'retire'>) {
    this.#storage = storage;
  }

  /** Discards all epochs before `current`. `member` is cleared synchronously. Rejects if the storage fails. */
  async drop(current: number): Promise<void> {
    if (current <= this.#droppedBefore) return;
    this.#droppedBefore = current;
    const { member } = this;
    this.member = null;
    await member?.end(new HyperSyncError(codes.clusterStopped, `Epoch ${member.genesis.epoch.number} has ended.`));
    await this.#storage.retire(current);
  }
}
