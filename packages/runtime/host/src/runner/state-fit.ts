/** @file Decides whether the state fits into the next epoch, without loading it. */
import { isUtf8 } from 'node:buffer';
import { formatSize, LIMITS } from '@hypersync/base';
import { memoryBudget } from '@hypersync/base/memory-budget';
import type { Descriptor, KeyedValues, StateEntry } from '@hypersync/interface';
import { bytesOfKey, DEFAULT_KEY, requestLimitsOf, Store, type StateMachine } from '@hypersync/state';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { featureVersionOf, hasCheckpoints, inlineQuotaOf, storeSettingsOf } from '../epoch/features.ts';
import { canContinueWith } from '../epoch/lineage.ts';
import { stateLimitOf, storesOwnState } from '../plugins/state-capacity.ts';
import { stateUsageOf } from './state-usage.ts';

/** The most that leaves the built-in store for a mechanism with its own state. It passes through memory at once. */
const MAX_EXPORT_BYTES = 256 * 1024 * 1024;

/**
 * Returns why the quota of the next epoch is too small, as a sentence, or null. A quota that does not shrink
 * is always accepted, so that a full cluster can still change its members.
 */
export async function quotaProblem(member: EpochMember, next: Epoch, to: Descriptor): Promise<string | null> {
  if (to.guarantee !== 'total-order') return canContinueWith(member, next) ? ownLimitProblem(member, next) : null;
  const usage = await stateUsageOf(member);
  const quota = hasCheckpoints(next) ? storeSettingsOf(next).quotaBytes : inlineQuotaOf(next);
  if (usage === null || quota >= Math.min(usage.bytes, usage.quotaBytes)) return null;
  const remedy = hasCheckpoints(next)
    ? 'choose a larger quota with hypersync quota'
    : 'set a larger maxSnapshotBytes, or run hypersync feature-version raise';
  return `The state has ${formatSize(usage.bytes)}, which exceeds the new quota of ${formatSize(quota)}. Delete keys, or ${remedy}.`;
}

/** Returns why this member's memory cannot hold the built-in store under another mechanism, as a sentence, or null. */
export function memoryProblem({ self, state: { machine } }: EpochMember, to: Descriptor): string | null {
  if (!(machine instanceof Store) || !storesOwnState(to)) return null;
  const { bytes } = machine.state.keyspace.usage;
  const limit = memoryBudget().state;
  if (bytes <= limit) return null;
  return `The state has ${formatSize(bytes)}, but mechanism "${to.id}" keeps it in memory, and the memory limit of node "${self}" allows ${formatSize(limit)}. Delete keys, or raise that limit.`;
}

/** A continued epoch imports nothing, so no trial import would notice a lowered limit. */
async function ownLimitProblem(member: EpochMember, { config }: Epoch): Promise<string | null> {
  const usage = await stateUsageOf(member);
  const limit = stateLimitOf(member.descriptor, config) ?? Infinity;
  if (usage === null || limit >= Math.min(usage.bytes, usage.quotaBytes)) return null;
  return `The state has ${formatSize(usage.bytes)}, which exceeds the new limit of ${formatSize(limit)}. Delete keys first.`;
}

/**
 * Returns why the built-in store cannot move into a mechanism with its own state, as a sentence, or null. The result
 * depends only on the replicated state and the epoch record. The mechanism may still refuse the import.
 */
export function exportProblem(machine: StateMachine, { config }: Epoch, to: Descriptor): string | null {
  if (!(machine instanceof Store) || !storesOwnState(to)) return null;
  const { keyspace } = machine.state;
  const { keys, bytes } = keyspace.usage;
  const maxBytes = Math.min(MAX_EXPORT_BYTES, stateLimitOf(to, config) ?? Infinity);
  const maxKeys = Number(config['maxKeys'] ?? Infinity);
  const refusal = (found: string, most: string): string =>
    `The state has ${found}, but mechanism "${to.id}" can import only ${most}. Delete keys first.`;
  if (bytes > maxBytes) return refusal(formatSize(bytes), formatSize(maxBytes));
  if (keys > maxKeys) return refusal(`${keys} keys`, String(maxKeys));
  for (const [name, { size }] of keyspace.scan({ from: '', to: null })) {
    const key = bytesOfKey(name);
    if (size > LIMITS.proposalBytes) {
      const found = `a value of ${size} bytes under a key that starts with ${JSON.stringify(key.toString('utf8', 0, 40))}`;
      return refusal(found, `values of up to ${formatSize(LIMITS.proposalBytes)}`);
    }
    if (key.length <= LIMITS.keyBytes && isUtf8(key)) continue;
    const found = `a key of ${key.length} bytes that starts with ${JSON.stringify(key.toString('utf8', 0, 40))}`;
    return refusal(found, `keys of up to ${LIMITS.keyBytes} bytes of UTF-8`);
  }
  return null;
}

/** Returns why a typed value is too large to become a plain value of the next mechanism, as a sentence, or null. */
export function valueProblem(entries: readonly StateEntry[], next: Epoch, to: Descriptor): string | null {
  if (to.guarantee === 'approximate') return null;
  const { requestBytes } = requestLimitsOf(featureVersionOf(next), next.store);
  const maxBytes = to.guarantee === 'total-order' ? Math.max(requestBytes, LIMITS.proposalBytes) : LIMITS.proposalBytes;
  const large = entries.find(({ values }) => values.some(({ value }) => value.length > maxBytes));
  if (large === undefined) return null;
  return `A key that starts with ${JSON.stringify(large.key.slice(0, 40))} has a value of more than ${formatSize(maxBytes)}, which mechanism "${to.id}" cannot hold. Split or delete it first.`;
}

/** Returns the entries that a mechanism without total order takes over. Check {@link exportProblem} first. */
export function exportedEntries(machine: StateMachine, to: Descriptor): readonly KeyedValues[] {
  if (!(machine instanceof Store) || storesOwnState(to)) return machine.entries?.() ?? [];
  const values = machine.read(DEFAULT_KEY);
  return values.length === 0 ? [] : [{ key: DEFAULT_KEY, values }];
}
