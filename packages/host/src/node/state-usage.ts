import type { EpochMember } from '../epoch/epoch-member.ts';
import { inlineQuotaOf } from '../epoch/features.ts';
import { KeyValue } from '../state/key-value.ts';

export interface StateUsage {
  readonly bytes: number;
  readonly quotaBytes: number;
}

/** A mechanism that holds its own state reports `stateBytes` and `quotaBytes` in its status. */
export async function stateUsageOf(member: EpochMember, store: StateUsage | null): Promise<StateUsage | null> {
  if (store !== null) return { bytes: store.bytes, quotaBytes: store.quotaBytes };
  const { descriptor, state, genesis } = member;
  if (descriptor.guarantee === 'total-order') {
    const { machine } = state;
    return machine instanceof KeyValue
      ? { bytes: machine.usage.bytes, quotaBytes: inlineQuotaOf(genesis.epoch) }
      : null;
  }
  const { stateBytes: bytes, quotaBytes } = (await member.driver.status().catch(() => null))?.detail ?? {};
  return typeof bytes === 'number' && typeof quotaBytes === 'number' ? { bytes, quotaBytes } : null;
}
