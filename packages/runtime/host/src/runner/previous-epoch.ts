import { codes, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { withDeadline } from '@hypersync/network';
import type { Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { DRAIN_MS } from '../lifecycle/timeouts.ts';
import { faultyStores } from '../epoch/fault-model.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { NodeDeps } from './deps.ts';

const onResumeFailed = bestEffortErrorHandler('Resuming the previous epoch');

/**
 * Stops a member whose epoch has ended without a seal on this node, or is continued. Otherwise the member could still
 * deliver decisions that the next genesis includes, or write to the log that the next epoch continues.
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
  /** The previous epoch's member. After a restart, or if this node missed that epoch's end, `resume` creates it. */
  member: EpochMember | null = null;
  readonly #deps: NodeDeps;
  #droppedBefore = 1;
  #resumed = { epoch: 0, done: Promise.resolve() };
  #dropped: Promise<unknown> = Promise.resolve();

  constructor(deps: NodeDeps) {
    this.#deps = deps;
  }

  /**
   * Runs the previous epoch's mechanism again for a peer that is still in it. Under the Byzantine fault model, that
   * peer does not trust this node alone about the next epoch, and may have no quorum without this node. There is only
   * one attempt for each epoch.
   */
  resume(epoch: number, create: (genesis: Genesis) => EpochMember): Promise<void> {
    const hasLog = epoch >= this.#droppedBefore && epoch > this.#deps.storage.storageIds.identity.lostIn;
    if (hasLog && this.member === null && epoch > this.#resumed.epoch)
      this.#resumed = { epoch, done: this.#run(epoch, create).catch(onResumeFailed) };
    return this.#resumed.done;
  }

  /** Discards all epochs before that of a member. `member` is cleared synchronously. Rejects if the storage fails. */
  drop(current: EpochMember): Promise<void> {
    const dropped = this.#drop(current);
    this.#dropped = Promise.allSettled([this.#dropped, dropped]);
    return dropped;
  }

  /** Resolves once no file is being deleted any more, because the data directory may then get another owner. */
  async end(reason: HyperSyncError): Promise<void> {
    this.#droppedBefore = Number.POSITIVE_INFINITY;
    await Promise.all([this.member?.end(reason), this.#dropped]);
  }

  async #drop({ genesis, self }: EpochMember): Promise<void> {
    const current = genesis.epoch.number;
    if (current <= this.#droppedBefore) return;
    this.#droppedBefore = current;
    const { member } = this;
    this.member = null;
    await this.#resumed.done;
    await member?.end(new HyperSyncError(codes.clusterStopped, `Epoch ${member.genesis.epoch.number} has ended.`));
    await this.#deps.storage.retire(current, logEpochOf(genesis, self));
  }

  async #run(epoch: number, create: (genesis: Genesis) => EpochMember): Promise<void> {
    const genesis = await this.#deps.storage.readGenesis(epoch);
    if (genesis === null || epoch < this.#droppedBefore) return;
    const member = create(genesis);
    if (member.descriptor.faults.model === 'crash' && faultyStores(genesis.epoch.config) === 0) return;
    this.member = member;
    await member.load();
    await member.run();
  }
}
