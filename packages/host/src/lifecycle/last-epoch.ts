import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';

/** What a node keeps of the epochs before its present one: their folders, and the last one's mechanism while a peer may need it. */
export class LastEpoch {
  /** Null after a restart, and where this node missed the end of that epoch: its folder is there all the same. */
  member: EpochMember | null = null;
  readonly #storage: Pick<NodeStorage, 'retire'>;
  #droppedBefore = 1;

  constructor(storage: Pick<NodeStorage, 'retire'>) {
    this.#storage = storage;
  }

  /** Gives up all that was before `present`; the mechanism is forgotten at once. Throws what the disk does. */
  async drop(present: number): Promise<void> {
    if (present <= this.#droppedBefore) return;
    this.#droppedBefore = present;
    const { member } = this;
    this.member = null;
    await member?.end(new HyperSyncError(codes.clusterStopped, `Epoch ${member.beginning.epoch.number} is over.`));
    await this.#storage.retire(present);
  }
}
