import { WHOLE, type StakeChange, type ThreatLevel } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { type GovernanceLedger, type GovernanceSettings } from '../epoch/governance-record.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { threatOf } from '../epoch/threat.ts';
import { accountsOf, type Accounts } from '../governance/ledger.ts';
import { settingsOf } from '../governance/requests.ts';
import type { Fork } from '../telemetry/contradictions.ts';
import type { Node } from './node.ts';

/** The governance of a cluster as one node sees it. Shares and scores are from 0 to 1. */
export interface GovernanceReport {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: string;
  /** `suspended` means that the ledger is kept under a mechanism that governance does not apply to. */
  readonly state: 'off' | 'active' | 'suspended';
  readonly settings: GovernanceSettings | null;
  readonly threat: { readonly level: ThreatLevel; readonly threshold: number; readonly detectionRate: number };
  /** The members, followed by the other nodes that hold stake or were convicted. */
  readonly members: readonly MemberStanding[];
  /** Equivocations: the convictions of all epochs, and those that this node has seen since it started. */
  readonly forks: readonly Fork[];
  /** The peers that started this epoch with another record or state than this node. */
  readonly diverged: readonly NodeId[];
}

/**
 * One node's stake, reputation and voting weight. The fields that come from the stake ledger are null if it has no
 * entry for the node.
 */
export interface MemberStanding {
  readonly id: NodeId;
  readonly isMember: boolean;
  readonly stake: number | null;
  readonly unbonding: number | null;
  readonly reputation: number | null;
  readonly uptime: number | null;
  /** The node's share of the voting weight that the mechanism applies. */
  readonly weight: number;
  /** Whether this node throttles its messages on suspicion, which does not affect its vote. */
  readonly isQuarantined: boolean;
  readonly evidence: readonly { readonly offence: string; readonly epoch: number; readonly isConviction: boolean }[];
}

/** One change of a member's stake. */
export interface StakeHistoryEntry {
  readonly member: NodeId;
  readonly epoch: number;
  readonly change: StakeChange;
  readonly amount: number;
  /** Empty unless the change is a slash. */
  readonly offence: string;
}

/** Describes the governance of a node's cluster. */
export function governanceReportOf(node: Node): GovernanceReport {
  const { genesis } = node.member;
  const { epoch, ledger } = genesis;
  const { level, threshold, detectionRate } = threatOf(genesis);
  const convicted = node.convictions.map(({ member, offence, epoch: number }): Fork => ({
    member,
    offence,
    epoch: number,
    status: 'resolved',
  }));
  const seen = node.record.contradictions.forks.filter(
    (fork) => !convicted.some((one) => one.member === fork.member && one.epoch === fork.epoch),
  );
  return {
    node: node.id,
    epoch: epoch.number,
    mechanism: epoch.mechanism,
    state: stateOf(ledger),
    settings: epoch.governance === undefined ? null : settingsOf(epoch.governance),
    threat: { level, threshold: threshold / WHOLE, detectionRate: detectionRate / WHOLE },
    members: memberReportsOf(node, convicted, seen),
    forks: [...convicted, ...seen].sort((a, b) => a.epoch - b.epoch),
    diverged: Object.entries(node.migration.agreement).flatMap(([id, agrees]) => (agrees === false ? [id] : [])),
  };
}

/** Returns the retained changes to all stakes, oldest first. */
export function stakeHistoryOf(node: Node): readonly StakeHistoryEntry[] {
  const { stakes } = currentAccounts(node);
  const entriesOf = (member: NodeId): StakeHistoryEntry[] =>
    stakes.historyOf(member).map((record) => ({ member, ...record, amount: Number(record.amount) }));
  return stakes
    .members()
    .flatMap(entriesOf)
    .sort((a, b) => a.epoch - b.epoch);
}

function memberReportsOf(node: Node, convicted: readonly Fork[], seen: readonly Fork[]): MemberStanding[] {
  const { genesis, descriptor, driver } = node.member;
  const { stakes, reputations } = currentAccounts(node);
  const detail = driver.lastStatus?.detail ?? {};
  const { voters } = quorumOf(descriptor, genesis.epoch, detail);
  const total = voters.reduce((sum, { weight }) => sum + weight, 0);
  // Some mechanisms report a count under `quarantined`, and the names separately.
  const names = detail['quarantinedMembers'] ?? detail['quarantined'];
  const quarantined = typeof names === 'string' ? names.split(',') : [];
  const memberIds = genesis.epoch.members.map(({ id }) => id);
  const holders = stakes.members();
  return [...new Set([...memberIds, ...holders, ...convicted.map(({ member }) => member)])].map((id) => {
    const evidenceIn = (
      forks: readonly Fork[],
      { isConviction }: { isConviction: boolean },
    ): MemberStanding['evidence'] =>
      forks.filter(({ member }) => member === id).map(({ offence, epoch }) => ({ offence, epoch, isConviction }));
    return {
      id,
      isMember: memberIds.includes(id),
      stake: holders.includes(id) ? Number(stakes.bondedOf(id)) : null,
      unbonding: holders.includes(id) ? Number(stakes.unbondingOf(id)) : null,
      reputation: fractionOf(reputations.scoreOf(id)),
      uptime: fractionOf(genesis.ledger?.members.find((one) => one.id === id)?.uptime ?? null),
      weight: (voters.find((voter) => voter.id === id)?.weight ?? 0) / Math.max(1, total),
      isQuarantined: quarantined.includes(id),
      evidence: [...evidenceIn(convicted, { isConviction: true }), ...evidenceIn(seen, { isConviction: false })],
    };
  });
}

function stateOf(ledger: GovernanceLedger | undefined): GovernanceReport['state'] {
  if (ledger === undefined) return 'off';
  return ledger.isActive ? 'active' : 'suspended';
}

function currentAccounts({ member: { genesis } }: Node): Accounts {
  return accountsOf(genesis.ledger, genesis.epoch.governance?.minimumStake ?? 1);
}

const fractionOf = (millionths: number | null): number | null => (millionths === null ? null : millionths / WHOLE);
