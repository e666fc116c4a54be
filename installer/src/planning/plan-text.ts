import { releaseLabel, STABLE, tierName } from '@hypersync/manifest';
import type { Change, Plan } from './plan.ts';
import { describeWithdrawal } from './withdrawals.ts';

const MARKS = { add: '+', upgrade: '~', downgrade: '~', replace: '~', repair: '!', remove: '-', keep: '=' } as const;

/** What a change to each signed metadata file means for the operator. */
const RECORDS: readonly (readonly [RegExp, string])[] = [
  [/revocations/, 'the list of withdrawn versions'],
  [/license-keys/, 'the license keys and revoked licenses'],
  [/policy|trusted_root/, 'the keys that may sign packages'],
  [/root\.json$/, 'the vendor’s root of trust'],
];

/** Formats a plan as a count per action, followed by one line per change. */
export function planText(plan: Plan, verbs: 'would' | 'will'): string {
  const counts = (Object.keys(MARKS) as Change['action'][]).flatMap((action) => {
    const { length } = plan.changes.filter((change) => change.action === action);
    return length === 0 ? [] : [`${length} to ${action}`];
  });
  const lines = [
    `Tier ${tierName(plan.tier)}, release ${releaseLabel({ number: plan.release, name: plan.name })}: ${counts.join(', ')}.`,
  ];
  for (const { action, name, from, to } of plan.changes) {
    if (action === 'keep') continue;
    const versions = from === null ? to : to === null || from === to ? from : `${from} -> ${to}`;
    lines.push(`  ${MARKS[action]} ${name} ${versions ?? ''}`.trimEnd());
  }
  lines.push(...describeRecords(plan).map((text) => `  ~ ${text}`));
  if (plan.damage !== undefined) lines.push(`  ! write the generation again: ${plan.damage}`);
  if (plan.notes !== null) lines.push('Release notes:', notesText(plan.notes));
  // A plan that is being applied has already printed these as warnings.
  if (verbs === 'would') lines.push(...plan.withdrawn.map(describeWithdrawal), ...choiceLines(plan, 'would'));
  if (!plan.pending) lines.push('Nothing to do: this release is already installed.');
  else if (verbs === 'would')
    lines.push(
      `Nothing was changed. To make these changes, run: hyper-install apply --tier ${plan.tier}${sameChoice(plan)}`,
    );
  return lines.join('\n');
}

function sameChoice({ pinned, release, channel }: Plan): string {
  if (pinned) return ` --release ${release}`;
  return channel === STABLE ? '' : ` --channel ${channel}`;
}

/** Says that a host is pinned or follows another channel than the default. */
export function choiceLines(
  { channel, pinned, release }: Pick<Plan, 'channel' | 'pinned' | 'release'>,
  verbs: 'would' | 'does' = 'does',
): readonly string[] {
  const [stays, follows] = verbs === 'would' ? ['would stay', 'would follow'] : ['stays', 'follows'];
  if (pinned)
    return [
      `This host ${stays} on release ${release}. To follow its channel again: hyper-install upgrade --channel ${channel}`,
    ];
  return channel === STABLE ? [] : [`This host ${follows} the channel ${channel}.`];
}

/** Indents the vendor's notes, and removes what a terminal would interpret. */
export function notesText(notes: string): string {
  return notes.replaceAll(/[^\P{Cc}\n\t]/gu, '').replaceAll(/^(?=.)/gm, '  ');
}

function describeRecords({ records, changes }: Plan): readonly string[] {
  const subjects = new Set(records.flatMap((name) => RECORDS.find(([pattern]) => pattern.test(name))?.[1] ?? []));
  if (subjects.size > 0) return [...subjects].map((subject) => `update ${subject}`);
  const isOnlyChange = records.length > 0 && changes.every(({ action }) => action === 'keep');
  return isOnlyChange ? ['record the vendor’s newer signed description of this tier; no package changes'] : [];
}
