import type { Governance, MemberStanding } from '@hypersync/api/rest';
import type { Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, quotedList, table } from '../../report.ts';

/** Prints the stakes, the voting weights, the threat level and any forks. */
export async function status(context: Context, flags: NodeFlags, changed = false): Promise<number> {
  const report = await remoteOf(context, flags).call('getGovernance');
  context.report.result({ schemaVersion: 1, kind: 'governance', changed, ...report }, plain(statusText(report)));
  return 0;
}

/** Prints the recorded changes to stakes. */
export async function history(context: Context, flags: NodeFlags): Promise<number> {
  const { changes, epochs = [] } = await remoteOf(context, flags).call('getStakeHistory');
  const rows = changes.map((one) => [String(one.epoch), one.member, one.change, String(one.amount), one.offence]);
  const text = table([['EPOCH', 'NODE', 'CHANGE', 'AMOUNT', 'REASON'], ...rows]);
  context.report.result(
    { schemaVersion: 1, kind: 'stake-history', changes, epochs },
    rows.length === 0 ? 'No node holds stake.' : plain(text),
  );
  return 0;
}

function statusText(report: Governance): string {
  const { threat, members, forks, diverged } = report;
  const heads = ['NODE', 'STAKE', 'REPUTATION', 'UPTIME', 'WEIGHT', 'QUARANTINED', 'EVIDENCE'];
  const findings = [
    ...forks.map(
      ({ member, offence, epoch, status: outcome }) =>
        `Fork by node "${member}" in epoch ${epoch}: ${offence}, ${outcome}.`,
    ),
    ...(diverged.length === 0
      ? []
      : [`These peers started the epoch with another record or state: ${quotedList(diverged)}.`]),
  ];
  return [
    headline(report),
    `The threat level is ${threat.level}: certificates wait for more than ${percent(threat.threshold)} of the weight.`,
    '',
    table([heads, ...members.map(rowOf)]),
    '',
    ...(findings.length === 0 ? ['No fork has been detected.'] : findings),
  ].join('\n');
}

function headline({ state, epoch, mechanism, settings }: Governance): string {
  if (settings === null) return `Governance is off in epoch ${epoch}, so the configured weights apply.`;
  if (state === 'suspended')
    return `Governance is suspended in epoch ${epoch}, because ${mechanism} is not a Byzantine total-order mechanism.`;
  return `Governance is active in epoch ${epoch}: the minimum stake is ${settings.minimumStake}, a slash takes ${settings.slashPercent}%, and an epoch lasts ${settings.epochSeconds} s.`;
}

function rowOf(member: MemberStanding): readonly string[] {
  const { id, isMember, stake, unbonding, reputation, uptime, weight, isQuarantined, evidence } = member;
  return [
    id,
    `${stake ?? '-'}${(unbonding ?? 0) > 0 ? ` (+${unbonding} unbonding)` : ''}`,
    percent(reputation),
    percent(uptime),
    isMember ? percent(weight) : 'no vote',
    isQuarantined ? 'yes' : 'no',
    evidence.map(({ offence, epoch }) => `${offence} in epoch ${epoch}`).join(', ') || '-',
  ];
}

const percent = (fraction: number | null): string => (fraction === null ? '-' : `${(100 * fraction).toFixed(1)}%`);
