/** @file The epochs of a mechanism that holds its own keys. The host sees them only when it asks the plugin. */
import { isUtf8 } from 'node:buffer';
import { codes, formatSize, HyperSyncError, LIMITS } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { DurableImage, KeyedValues, MechanismInit } from '@hypersync/interface';
import { bytesOfKey, Store, type Machine } from '@hypersync/state';
import { canContinueWith } from '../epoch/lineage.ts';
import { importState } from '../epoch/state-import.ts';
import { stateCapacity, stateLimitOf } from '../plugins/state-capacity.ts';
import {
  finalEntries,
  resetsState,
  scanEntries,
  sealedEntries,
  transfersReadableValues,
  valueProblem,
  withoutTypes,
} from './entries.ts';
import type { EpochKind, Handover, Replica, StateUsage, Successor } from './epoch-kind.ts';

const onStatusFailed = bestEffortErrorHandler('Reading the size of the state');

/**
 * The largest state that can migrate from the built-in store to a mechanism with its own state. All of it is in memory
 * at once.
 */
const MAX_EXPORT_BYTES = 256 * 1024 * 1024;

/** The kind of epoch whose replicas each accept writes and merge them. All members seal with the same state. */
export const OWN_STATE: EpochKind = {
  hasLog: false,
  waitsFor: 'nobody',
  hasSessions: false,
  votesOn: 'nothing',
  read: (driver, listener, level, key, after) => driver.read(listener, level, key, after),
  mayPack: () => false,
  repairsFromAnyMember: () => true,

  holdsKeys: true,
  backlogSetting: null,
  // Every side of a partition takes writes, so each writer can fill the limit alone before the states merge.
  capacity: (descriptor, { config, members, lineage }, storedBytes) =>
    stateCapacity(descriptor, config, (lineage?.writers ?? members).length, storedBytes),
  usage: reportedUsage,
  // A mechanism refuses the write that would exceed its limit, so the size alone may never reach it.
  isFull: ({ bytes, quotaBytes }, wasLastWriteTooMuch) =>
    bytes >= quotaBytes || (wasLastWriteTooMuch && quotaBytes - bytes < Math.min(2 * LIMITS.proposalBytes, bytes)),
  entries: scanEntries,

  canHandOver: () => true,
  methodNeededFor: (next) => (next.hasLog ? 'load' : null),
  convicted: () => [],
  entriesToImport,
  async handOver(member, sealed, { epoch, descriptor }) {
    if (descriptor.id === member.descriptor.id) return { transferred: { kind: 'own', state: sealed }, offer: null };
    const entries = withoutTypes(await finalEntries(member, sealed, epoch));
    return { transferred: { kind: 'keyed', entries }, offer: null };
  },

  fitProblem: async (member, next) =>
    (await loweredLimitProblem(member, next)) ?? importProblem(member.state.machine, next),
  importProblem,
  maxValueBytes: () => LIMITS.proposalBytes,
  takeFrom: (machine) => machine.entries?.() ?? [],
  restore,
  offer: async () => {},
};

/**
 * The kind of epoch whose keys are registers that a quorum writes. After a migration, the next mechanism must first
 * choose among the members' final states.
 */
export const REGISTERS: EpochKind = {
  ...OWN_STATE,
  waitsFor: 'quorum',
  votesOn: 'stop-sign-and-state',
  repairsFromAnyMember: () => false,
  capacity: (descriptor, { config }, storedBytes) => stateCapacity(descriptor, config, 1, storedBytes),
  canHandOver: (next, isSameMechanism) => next.hasLog || isSameMechanism,
  entriesToImport: async () => null,
  async handOver(member, sealed, next) {
    if (next.descriptor.id === member.descriptor.id)
      return { transferred: { kind: 'own', state: sealed }, offer: null };
    return offerTo(member, next, () => sealedEntries(member, sealed));
  },
};

/** Hands over a final state that differs between members. Each member offers its own state in the next epoch. */
export async function offerTo(
  member: Replica,
  { epoch, kind }: Successor,
  read: () => Promise<readonly KeyedValues[]>,
): Promise<Handover> {
  if (resetsState(member, epoch)) return { transferred: { kind: 'nothing' }, offer: [] };
  return { transferred: { kind: kind.hasLog ? 'awaited' : 'nothing' }, offer: await read() };
}

/**
 * Returns the size that the mechanism reports, or null. A mechanism that cannot answer has failed or stopped, which the
 * node reports elsewhere.
 */
async function reportedUsage({ driver }: Replica): Promise<StateUsage | null> {
  const { stateBytes: bytes, quotaBytes } = (await driver.status().catch(onStatusFailed))?.detail ?? {};
  return typeof bytes === 'number' && typeof quotaBytes === 'number' ? { bytes, quotaBytes } : null;
}

async function entriesToImport(member: Replica, next: Successor): Promise<readonly KeyedValues[] | null> {
  const { epoch, descriptor, kind } = next;
  const stays = descriptor.id === member.descriptor.id;
  const isUnchanged = stays && JSON.stringify(epoch.config) === JSON.stringify(member.genesis.epoch.config);
  if (isUnchanged || canContinueWith(member, epoch)) return null;
  if (stays || !transfersReadableValues(member, epoch))
    return kind.holdsKeys ? (await member.exportState()).entries : null;

  const entries = await scanEntries(member);
  const problem = valueProblem(entries, next);
  if (problem !== null) throw new HyperSyncError(codes.migrationNotPossible, problem);
  return kind.holdsKeys ? withoutTypes(entries) : null;
}

/**
 * Returns why the state exceeds a lowered limit, or null. A continued epoch imports nothing, so no trial import would
 * notice a lowered limit.
 */
async function loweredLimitProblem(member: Replica, { epoch }: Successor): Promise<string | null> {
  const usage = canContinueWith(member, epoch) ? await reportedUsage(member) : null;
  const limit = stateLimitOf(member.descriptor, epoch.config) ?? Infinity;
  if (usage === null || limit >= Math.min(usage.bytes, usage.quotaBytes)) return null;
  return `The state has ${formatSize(usage.bytes)}, which exceeds the new limit of ${formatSize(limit)}. Delete keys first.`;
}

/** Checks the built-in store without loading it. The mechanism may still refuse the import. */
function importProblem(machine: Machine, { epoch: { config }, descriptor }: Successor): string | null {
  if (!(machine instanceof Store)) return null;
  const { keyspace } = machine.state;
  const { keys, bytes } = keyspace.usage;
  const maxBytes = Math.min(MAX_EXPORT_BYTES, stateLimitOf(descriptor, config) ?? Infinity);
  const maxKeys = Number(config['maxKeys'] ?? Infinity);
  const refusal = (found: string, most: string): string =>
    `The state has ${found}, but mechanism "${descriptor.id}" can import only ${most}. Delete keys first.`;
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

/**
 * Converts the transferred state into the contents of the member's disk. The mechanism then finds the state there, as
 * if it had written the state itself. Returns null if there is no state to convert.
 */
async function restore({ genesis, realm, deps }: Replica, init: MechanismInit): Promise<DurableImage | null> {
  const { epoch, transferred } = genesis;
  if (transferred.kind !== 'own' && transferred.kind !== 'keyed') return null;
  const image = await importState(realm, transferred, init);
  if (image !== null) return image;
  throw new HyperSyncError(
    codes.invalidEpoch,
    `Mechanism "${deps.plugin.id}" cannot start epoch ${epoch.number} with the state of the previous epoch.`,
  );
}
