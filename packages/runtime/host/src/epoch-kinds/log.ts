/** @file The epochs of a total-order mechanism. The members decide a log, and the host keeps the state. */
import { formatSize, LIMITS } from '@hypersync/base';
import type { KeyedValues } from '@hypersync/interface';
import { encodeOffer, KeyValue, requestLimitsOf, Store } from '@hypersync/state';
import { outcomeOf } from '../driver/outcome-listener.ts';
import { convictedIn } from '../epoch/convictions.ts';
import { mechanismConfigOf } from '../epoch/features.ts';
import { inlineQuotaOf, storeSettingsOf } from '../epoch/features.ts';
import { asPlainEntries } from './entries.ts';
import type { EpochKind, OfferOptions, Replica, StateUsage, Successor } from './epoch-kind.ts';

const RETRY_MS = 50;
/** Initial chunk size for an offered state. It is halved while the mechanism rejects chunks as too large. */
const PART_BYTES = 256 * 1024;
const MIN_PART_BYTES = 64;

/** The kind of epoch whose members decide a log. */
export const LOG: EpochKind = {
  hasLog: true,
  waitsFor: 'quorum',
  hasSessions: false,
  votesOn: 'nothing',
  // Reads share one request for the log's position. A key that cannot be encoded goes alone, and is rejected.
  read: (driver, listener, level, key, after) =>
    key.isWellFormed() ? driver.readPosition(listener, level) : driver.read(listener, level, key, after),
  mayPack: ({ state }) => state.isPacking,
  repairsFromAnyMember: ({ faults }) => faults.model !== 'crash',

  holdsKeys: false,
  backlogSetting: null,
  capacity: () => 0,
  usage: async (member) => usageOf(member),
  isFull: () => false,
  entries: async ({ state }) => asPlainEntries(state.machine.entries?.() ?? []),

  canHandOver: () => true,
  methodNeededFor: (next) => (next.hasLog ? null : 'entries'),
  convicted: ({ genesis: { epoch } }, sealed) => convictedIn(sealed, { ...epoch, config: mechanismConfigOf(epoch) }),
  entriesToImport: async ({ state }, { kind }) => (kind.holdsKeys ? kind.takeFrom(state.machine) : null),
  async handOver({ state }, _sealed, { kind }, inPlace) {
    if (kind.hasLog) return { transferred: await inPlace(), offer: null, revision: 0 };
    return { transferred: { kind: 'keyed', entries: kind.takeFrom(state.machine) }, offer: null };
  },

  fitProblem: quotaProblem,
  importProblem: () => null,
  maxValueBytes: (epoch) => Math.max(requestLimitsOf(epoch.store).requestBytes, LIMITS.proposalBytes),
  takeFrom: (machine) => machine.entries?.() ?? [],
  restore: async () => null,
  offer: proposeInitialState,
};

/** Returns null for a custom state machine, and for a store that cannot be used. */
function usageOf({ state: { machine }, genesis }: Replica): StateUsage | null {
  if (machine instanceof Store && machine.isUsable)
    return { bytes: machine.state.keyspace.usage.bytes, quotaBytes: machine.rules.quotaBytes };
  return machine instanceof KeyValue ? { bytes: machine.usage.bytes, quotaBytes: inlineQuotaOf(genesis.epoch) } : null;
}

/**
 * Returns why the state exceeds the next epoch's quota, or null. A quota that does not shrink is always accepted, so
 * that a full cluster can still change its members.
 */
async function quotaProblem(member: Replica, { epoch }: Successor): Promise<string | null> {
  const usage = await member.kind.usage(member);
  const quota = storeSettingsOf(epoch).quotaBytes;
  if (usage === null || quota >= Math.min(usage.bytes, usage.quotaBytes)) return null;
  return `The state has ${formatSize(usage.bytes)}, which exceeds the new quota of ${formatSize(quota)}. Delete keys, or choose a larger quota with hypersync quota.`;
}

/**
 * Proposes this member's final state of the previous epoch, if the new epoch must agree on its initial state. Returns
 * when the offer is committed, a state has been chosen, or `cancelled` returns true.
 */
async function proposeInitialState(
  member: Replica,
  offer: readonly KeyedValues[] | null,
  options: OfferOptions,
): Promise<void> {
  // This member did not see the previous epoch end. It must not offer an empty state, which would complete first and
  // win.
  if (offer === null) return;
  let { session } = options;
  let partBytes = PART_BYTES;
  let parts = encodeOffer(offer, partBytes);
  for (let sequence = 1; sequence <= parts.length;) {
    if (member.state.complete || options.cancelled()) return;
    const op = { kind: 'append', value: parts[sequence - 1]! } as const;
    const outcome = await outcomeOf((listener) => member.driver.propose(listener, op, session, sequence));
    if (outcome.kind === 'committed') sequence++;
    else if (outcome.kind === 'rejected' && outcome.reason === 'too-large' && partBytes > MIN_PART_BYTES) {
      // Start over with smaller chunks, as a new offer under a new session.
      partBytes /= 2;
      parts = encodeOffer(offer, partBytes);
      [session, sequence] = [session + 1, 1];
    } else await options.notifier.next(RETRY_MS);
  }
}
