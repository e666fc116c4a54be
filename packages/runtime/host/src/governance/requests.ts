/** @file Builds and checks the governance part of a request to end an epoch. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor } from '@hypersync/interface';
import type { ClusterMember, Epoch, Genesis } from '../epoch/epoch.ts';
import {
  DEFAULT_GOVERNANCE,
  GOVERNANCE_RANGES,
  isGovernanceRecord,
  MAX_STAKE,
  type GovernanceRecord,
} from '../epoch/governance-record.ts';
import { accountsOf, isGovernable } from './ledger.ts';

/** The settings and stakes to change. An object enables governance, and null disables it and discards the ledger. */
export type GovernanceChange = Partial<GovernanceRecord> | null;

/** Limit on the stake accounts, which every genesis contains. */
const MAX_ACCOUNTS = 1024;
const NODE_ID = /^[a-z0-9._-]{1,64}$/;

/**
 * Replaces voting weights that governance computed with the configured ones. Stop signs carry only the configured
 * weights, so that these apply again when governance is suspended or disabled.
 */
export function withConfiguredWeights(
  { epoch, ledger }: Pick<Genesis, 'epoch' | 'ledger'>,
  members: readonly ClusterMember[] = epoch.members,
): readonly ClusterMember[] {
  if (ledger?.isActive !== true) return members;
  return members.map((member) => {
    const isComputed = epoch.members.some(({ id, weight }) => id === member.id && weight === member.weight);
    const entry = ledger.members.find(({ id }) => id === member.id);
    return isComputed && entry !== undefined ? { ...member, weight: entry.configuredWeight } : member;
  });
}

/** Returns the request for a next epoch that changes nothing. Governance still recomputes the weights. */
export function unchangedEpoch(genesis: Pick<Genesis, 'epoch' | 'ledger'>, number: number): Epoch {
  const { governance, ...epoch } = genesis.epoch;
  const members = withConfiguredWeights(genesis);
  return { ...epoch, number, members, ...(governance && { governance: settingsOf(governance) }) };
}

/** Returns the settings in a governance record, without its stakes. */
export function settingsOf({ minimumStake, slashPercent, epochSeconds }: GovernanceRecord): GovernanceRecord {
  return { minimumStake, slashPercent, epochSeconds };
}

/**
 * Adds the governance settings and stake changes to the request for an epoch.
 *
 * @param current Null at bootstrap.
 * @throws HS-2601 if governance cannot be enabled in that epoch.
 * @throws HS-2602 if a setting or a stake is not allowed.
 */
export function withGovernance(
  next: Epoch,
  descriptor: Descriptor,
  current: Pick<Genesis, 'epoch' | 'ledger'> | null,
  change: GovernanceChange | undefined,
): Epoch {
  const present = current?.epoch.governance;
  if (change === null || (change === undefined && present === undefined)) return next;
  if (present === undefined) requireGovernable(descriptor);
  const governance = { ...settingsOf(present ?? DEFAULT_GOVERNANCE), ...change };
  if (!isGovernanceRecord(governance)) {
    const ranges = Object.entries(GOVERNANCE_RANGES).map(([name, { min, max }]) => `${name} from ${min} to ${max}`);
    throw refused(`The governance settings are integers: ${ranges.join(', ')}, and a stake from 0 to ${MAX_STAKE}.`);
  }
  checkStakes(next, governance, current);
  return { ...next, governance };
}

function requireGovernable(descriptor: Descriptor): void {
  if (!isGovernable(descriptor))
    throw new HyperSyncError(
      codes.governanceUnavailable,
      `Governance needs a Byzantine total-order mechanism, which "${descriptor.id}" is not.`,
    );
}

function checkStakes(
  { members }: Epoch,
  { minimumStake, stakes: changes = {} }: GovernanceRecord,
  current: Pick<Genesis, 'ledger'> | null,
): void {
  const { stakes } = accountsOf(current?.ledger, minimumStake);
  const held = new Map(stakes.members().map((id) => [id, Number(stakes.bondedOf(id))]));
  const wanted = new Map(Object.entries(changes));
  for (const [id, amount] of wanted) {
    if (!NODE_ID.test(id)) throw refused(`${JSON.stringify(id.slice(0, 80))} is not a node ID.`);
    if (amount === 0 && !held.has(id)) throw refused(`Node "${id}" has no stake to withdraw.`);
    if (amount > 0 && amount < minimumStake)
      throw refused(`A stake of ${amount} for node "${id}" is below the minimum of ${minimumStake}.`);
  }
  const after = new Map([...held, ...wanted]);
  if (after.size > Math.max(MAX_ACCOUNTS, held.size)) throw refused(`At most ${MAX_ACCOUNTS} nodes can hold stake.`);
  const short = members.find(({ id }) => (after.get(id) ?? minimumStake) < minimumStake);
  if (short !== undefined)
    throw refused(
      `Node "${short.id}" would be a member with a stake of ${after.get(short.id)}, below the minimum of ${minimumStake}.`,
    );
}

const refused = (message: string): HyperSyncError =>
  new HyperSyncError(codes.governanceChangeRefused, `${message} Nothing has changed.`);
