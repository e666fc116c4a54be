import { codes, HyperSyncError } from '@hypersync/base';
import { withDeadline } from '@hypersync/network';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { logEpochOf } from '../epoch/lineage.ts';

/** How long writes in flight may delay a continued epoch. Later ones fail with an unknown outcome. */
const DRAIN_MS = 5_000;

/**
 * Stops a member whose epoch has ended without a seal on this node. It could still deliver decisions that the next
 * genesis includes, or write to the log that the next epoch continues.
 */
export async function retireUnsealed(member: EpochMember, { epoch, transferred }: Genesis): Promise<void> {
  if (transferred.kind === 'continued' && !member.isRetired)
    await withDeadline(member.drain(), DRAIN_MS, () => undefined);
  await member.retire(new HyperSyncError(codes.clusterStopped, `The cluster has moved on to epoch ${epoch.number}.`));
}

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

  /** Discards all epochs before that of a member. `member` is cleared synchronously. Rejects if the storage fails. */
  async drop({ genesis, self }: EpochMember): Promise<void> {
    const current = genesis.epoch.number;
    if (current <= this.#droppedBefore) return;
    this.#droppedBefore = current;
    const { member } = this;
    this.member = null;
    await member?.end(new HyperSyncError(codes.clusterStopped, `Epoch ${member.genesis.epoch.number} has ended.`));
    await this.#storage.retire(current, logEpochOf(genesis, self));
  }
}
