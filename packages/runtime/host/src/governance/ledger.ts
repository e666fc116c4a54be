import { ReputationTracker, StakeManager, WHOLE } from '@hypersync/governance';
import type { Descriptor, NodeId } from '@hypersync/interface';
import type { Convicted } from '../epoch/convictions.ts';
import type { Epoch, Genesis } from '../epoch/epoch.ts';
import { MAX_STAKE, type GovernanceLedger, type GovernanceRecord } from '../epoch/governance-record.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import { decideUptimes } from './uptime.ts';
import { votingWeights } from './weights.ts';

/** The uptime from which an epoch adds to a member's reputation, in parts per million. */
const GOOD_UPTIME = 900_000;

/** An epoch that has ended, with what its log decided. */
export interface EndedEpoch extends Pick<Genesis, 'epoch' | 'ledger'> {
  readonly convicted: readonly Convicted[];
  readonly uptimeReports: ReadonlyMap<NodeId, readonly number[]>;
}

/** The stakes and reputations of a stake ledger, loaded so that they can be read and changed. */
export interface Accounts {
  readonly stakes: StakeManager;
  readonly reputations: ReputationTracker;
}

/** Whether governance determines the voting weights under a mechanism. */
export const isGovernable = (descriptor: Descriptor): boolean =>
  kindOf(descriptor).hasLog && descriptor.faults.model === 'byzantine';

/** Loads the stakes and reputations of a ledger. Changing them does not affect the ledger. */
export function accountsOf(ledger: GovernanceLedger | undefined, minimumStake: number): Accounts {
  const stakes = new StakeManager({ minimumStake: BigInt(minimumStake) });
  const reputations = new ReputationTracker();
  for (const accounts of [stakes, reputations]) accounts.restore(ledger?.records ?? new Map());
  reputations.beginEpoch(stakes.epoch);
  return { stakes, reputations };
}

/**
 * Returns the record and the ledger with which an epoch starts. This is the only place that assigns voting weights,
 * and all its inputs are committed, so every member gets the same result and none can choose it.
 *
 * @param requested The record in the stop sign, which has the configured weights.
 * @param ended The previous epoch; null at bootstrap.
 */
export function governEpoch(
  requested: Epoch,
  descriptor: Descriptor,
  ended: EndedEpoch | null,
): Pick<Genesis, 'epoch' | 'ledger'> {
  const { governance, members, number } = requested;
  if (governance === undefined) return { epoch: requested };
  const accounts = accountsOf(ended?.ledger, governance.minimumStake);
  const { stakes, reputations } = accounts;
  const uptimes = ended === null ? new Map<NodeId, number>() : settle(accounts, ended);
  stakes.beginEpoch(number);
  reputations.beginEpoch(number);
  changeStakes(stakes, requested, governance, ended?.convicted ?? []);
  // Activate the changes at once. They were decided in the previous epoch.
  stakes.beginEpoch(number);
  for (const { nodeId } of reputations.scores()) if (!stakes.members().includes(nodeId)) reputations.forget(nodeId);
  for (const { id } of members) reputations.track(id);

  const records = new Map(ended?.ledger?.records);
  for (const write of [...stakes.takeWrites(), ...reputations.takeWrites()]) {
    if (write.op === 'put') records.set(write.key, write.value);
    else if (write.op === 'delete') records.delete(write.key);
  }
  const entries = members.map(({ id, weight }) => ({ id, configuredWeight: weight, uptime: uptimes.get(id) ?? WHOLE }));
  const ledger = { isActive: isGovernable(descriptor), records, members: entries };
  if (!ledger.isActive) return { epoch: requested, ledger };
  const weights = votingWeights(
    entries.map(({ id, uptime }) => ({ id, uptime, stake: stakes.bondedOf(id), reputation: reputations.scoreOf(id)! })),
  );
  return { epoch: { ...requested, members: members.map((one) => ({ ...one, weight: weights.get(one.id)! })) }, ledger };
}

/** Applies the uptime reports and the convictions of an epoch. Returns the members' latest uptimes. */
function settle({ stakes, reputations }: Accounts, ended: EndedEpoch): ReadonlyMap<NodeId, number> {
  const { epoch, ledger, convicted, uptimeReports } = ended;
  if (ledger === undefined || epoch.governance === undefined) return new Map();
  const decided = decideUptimes(epoch.members, uptimeReports);
  for (const [id, uptime] of decided) reputations.record(id, uptime >= GOOD_UPTIME ? 'epoch-served' : 'epoch-missed');
  for (const { member, offence, epoch: number } of convicted) {
    const label = `${offence.replace(/[^\x20-\x7e]/g, '?').slice(0, 96)} in epoch ${number}`;
    stakes.slash(member, (epoch.governance.slashPercent * WHOLE) / 100, label);
    reputations.record(member, 'equivocation');
  }
  return new Map(ledger.members.map(({ id, uptime }) => [id, decided.get(id) ?? uptime]));
}

/** Sets the requested stakes, and registers the other new members with their weight times the minimum stake. */
function changeStakes(
  stakes: StakeManager,
  { members }: Epoch,
  { stakes: wanted = {}, minimumStake }: GovernanceRecord,
  convicted: readonly Convicted[],
): void {
  for (const [id, amount] of Object.entries(wanted)) {
    // A request that was made before the conviction must not undo the slash.
    if (convicted.some(({ member }) => member === id)) continue;
    const difference = BigInt(amount) - stakes.bondedOf(id);
    if (!stakes.members().includes(id)) stakes.register(id, difference);
    else if (difference > 0n) stakes.deposit(id, difference);
    else if (difference < 0n) stakes.withdraw(id, -difference);
  }
  // `register` leaves an existing account unchanged.
  for (const { id, weight } of members) stakes.register(id, BigInt(Math.min(weight * minimumStake, MAX_STAKE)));
}
