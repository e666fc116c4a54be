/** @file Finds out whether a keyed mechanism can hold the result of a restore, before any key changes. */
import { codes, formatSize, HyperSyncError } from '@hypersync/base';
import { resolveLimit, type KeyedValues } from '@hypersync/interface';
import { importState, inheritedBytes, initOf } from '../epoch/state-import.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { stateLimitOf } from '../plugins/state-capacity.ts';
import type { StateBound } from '../requests/state-memory.ts';

/** More than any mechanism counts for a key besides its bytes. */
const KEY_OVERHEAD = 1024;
/** A convergent mechanism imports this much of its limit, because concurrent writes can take a state beyond it. */
const CONVERGENT_MARGIN = 17 / 16;

export interface PlannedRestore {
  /** The keys of the cluster before the restore. */
  readonly present: readonly KeyedValues[];
  /** The keys of the cluster after the restore. */
  readonly result: readonly KeyedValues[];
  /** The keys of the last import, which may begin while the state is just within a limit. */
  readonly lastKeys: ReadonlySet<string>;
}

const bytesOf = (entries: readonly KeyedValues[]): number => inheritedBytes({ kind: 'keyed', entries });

/**
 * Only the mechanism knows what a key counts toward its limit. A result that is near a limit is therefore given to the
 * mechanism in a sandbox of its own, as the state with which an epoch begins.
 *
 * @param bound The member that has the least memory for the state.
 * @throws HS-2060 if the result would not fit.
 */
export async function requireFit(member: EpochMember, bound: StateBound, plan: PlannedRestore): Promise<void> {
  const { present, result, lastKeys } = plan;
  const { descriptor } = member;
  const { epoch } = member.genesis;
  const bytes = bytesOf(result);
  if (bytes <= bytesOf(present) && result.length <= present.length) return;

  const ownLimit = stateLimitOf(descriptor, epoch.config) ?? (await member.kind.usage(member))?.quotaBytes ?? Infinity;
  const limit = Math.min(ownLimit, bound.stateBytes);
  const maxKeys = resolveLimit(descriptor.limits?.keys, epoch.config) ?? Infinity;
  const tooLarge = (most: string): HyperSyncError => {
    const message = `The restore would leave ${result.length} keys with ${formatSize(bytes)}, but ${most}. Nothing was restored.`;
    const hint = 'Raise that limit, or restore into a total-order cluster, which keeps its keys on disk.';
    return new HyperSyncError(codes.stateFull, message, { hint });
  };
  if (result.length > maxKeys) throw tooLarge(`mechanism "${descriptor.id}" holds at most ${maxKeys} keys`);
  if (2 * bytes + KEY_OVERHEAD * result.length <= limit) return;

  const fits = async (entries: readonly KeyedValues[], maxBytes: number): Promise<boolean> =>
    bytesOf(entries) <= maxBytes && canStart(member, entries, maxBytes);
  if (await fits(result, limit)) return;
  const hardLimit = descriptor.guarantee === 'convergent' ? Math.floor(CONVERGENT_MARGIN * ownLimit) : ownLimit;
  const beforeLast = result.filter(({ key }) => !lastKeys.has(key));
  if (hardLimit > limit && (await fits(beforeLast, limit)) && (await fits(result, hardLimit))) return;
  const limiter = limit < ownLimit ? `the memory limit of node "${bound.node}"` : `mechanism "${descriptor.id}"`;
  throw tooLarge(`${limiter} allows ${formatSize(limit)}, including an overhead for each key`);
}

/** Whether the mechanism can start with these entries, if its setting limits the state to `maxBytes`. */
async function canStart(member: EpochMember, entries: readonly KeyedValues[], maxBytes: number): Promise<boolean> {
  const { plugin, openRealm } = member.deps;
  const sorted = entries.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  const realm = await openRealm(plugin, 2 * maxBytes);
  try {
    const init = await initOf(plugin, realm, member.genesis.epoch);
    const limit = plugin.descriptor.limits?.stateBytes;
    const config = typeof limit === 'object' ? { ...init.config, [limit.setting]: maxBytes } : init.config;
    return (await importState(realm, { kind: 'keyed', entries: sorted }, { ...init, config })) !== null;
  } finally {
    await realm.release(new HyperSyncError(codes.clusterStopped, 'The trial import has ended.'));
  }
}
