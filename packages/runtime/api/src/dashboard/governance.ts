import { command, facts, quiet, section, table } from '@hypersync/web/components';
import { figure, quoted } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { Governance, MemberStanding } from '../rest.ts';
import type { FeedState } from './feed.ts';

const STATES: Readonly<Record<Governance['state'], ComponentChild>> = {
  active: 'Active. Voting weights follow from stake, reputation and uptime.',
  suspended: 'Suspended, because this mechanism is not a Byzantine total-order one. The stakes are kept.',
  off: ['Off. The configured weights apply. To opt in, run ', command('hypersync governance enable')],
};

/** Page with the stakes, the voting weights and any forks. */
export function governance({ governance: report }: FeedState): ComponentChild {
  if (report === null) return quiet('The node has not reported on governance yet.');
  const { node, epoch, state, threat, members } = report;
  const heads = ['Node', '>Stake', '>Reputation', '>Uptime', '>Votes', 'Quarantine', 'Evidence'];
  const level = h('span', { class: threat.level !== 'normal' ? 'bad' : undefined }, threat.level);
  return [
    facts([
      ['Governance', STATES[state]],
      ['Threat level', [level, `; certificates wait for more than ${percent(threat.threshold)} of the votes`]],
    ]),
    table(`Stakes and votes in epoch ${epoch}. Quarantine is as seen by node "${node}".`, heads, members.map(rowOf)),
    section('Forks', forks(report)),
  ];
}

function rowOf(member: MemberStanding): readonly ComponentChild[] {
  const { id, isMember, stake, reputation, uptime, weight, isQuarantined, evidence } = member;
  return [
    h(
      'span',
      { class: evidence.length > 0 ? 'bad' : undefined },
      id,
      isMember ? null : h('em', { class: 'tag' }, 'no member'),
    ),
    stake === null ? '–' : stake.toLocaleString('en-US'),
    percent(reputation),
    percent(uptime),
    percent(weight),
    isQuarantined ? h('strong', { class: 'bad' }, 'quarantined') : '–',
    evidence.map(({ offence, epoch }) => `${offence} in epoch ${epoch}`).join(', ') || '–',
  ];
}

function forks({ forks: found, diverged }: Governance): ComponentChild {
  if (found.length + diverged.length === 0) return quiet('No fork has been detected.');
  const rows = found.map(({ member, offence, epoch, status }) => [member, offence, String(epoch), status]);
  return [
    rows.length === 0 ? null : table('Proven equivocations', ['Node', 'Offense', '>Epoch', 'Status'], rows),
    diverged.length === 0
      ? null
      : h('p', { class: 'bad' }, `These peers started the epoch with another record or state: ${quoted(diverged)}.`),
  ];
}

const percent = (fraction: number | null): string => (fraction === null ? '–' : `${figure(100 * fraction)}%`);
