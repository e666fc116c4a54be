import { KeyValue, Store } from '@hypersync/state';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { inlineQuotaOf } from '../epoch/features.ts';

export interface StateUsage {
  readonly bytes: number;
  readonly quotaBytes: number;
  /** Set in a report if the mechanism holds the state, and refuses writes for its size. */
  readonly isFull?: true;
}

/** A mechanism that holds its own state reports `stateBytes` and `quotaBytes` in its status. */
export async function stateUsageOf({ descriptor, state, genesis, driver }: EpochMember): Promise<StateUsage | null> {
  if (descriptor.guarantee !== 'total-order') {
    // A mechanism that cannot answer has failed or stopped, which the node reports by itself.
    const { stateBytes: bytes, quotaBytes } = (await driver.status().catch(() => null))?.detail ?? {};
    return typeof bytes === 'number' && typeof quotaBytes === 'number' ? { bytes, quotaBytes } : null;
  }
  const { machine } = state;
  if (machine instanceof Store && machine.isUsable)
    return { bytes: machine.state.keyspace.usage.bytes, quotaBytes: machine.rules.quotaBytes };
  return machine instanceof KeyValue ? { bytes: machine.usage.bytes, quotaBytes: inlineQuotaOf(genesis.epoch) } : null;
}
