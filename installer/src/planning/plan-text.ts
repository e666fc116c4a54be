import { releaseLabel, STABLE, tierName } from '@hypersync/manifest';
import type { Context } from '../context.ts';
import { intactChoice } from '../releases/choice.ts';
import { suggest } from '../suggest.ts';
import type { Change, Plan } from './plan.ts';

const MARKS = { add: '+', upgrade: '~', downgrade: '~', replace: '~', repair: '!', remove: '-' } as const;

/** What a change to each signed metadata file means for the operator. */
const RECORDS: readonly (readonly [RegExp, string])[] = [
  [/revocations/, 'the list of recalled versions'],
  [/license-keys/, 'the license keys and revoked licenses'],
  [/policy|trusted_root/, 'the keys that may sign packages'],
  [/root\.json$/, 'the vendor’s root of trust'],
];

/** Formats a plan as a count per action, followed by one line per change and the vendor's notes. */
export function planText(plan: Plan): string {
  const { settings = [], target } = plan;
  const counts = (Object.keys(MARKS) as Change['action'][]).flatMap((action) => {
    const { length } = plan.changes.filter((change) => change.action === action);
    return length === 0 ? [] : [`${length} to ${action}`];
  });
  if (settings.length > 0)
    counts.push(`${settings.length} ${settings.length === 1 ? 'setting' : 'settings'} to change`);
  const lines = [
    `Tier ${tierName(plan.tier)}, release ${labelOf(plan)}: ${counts.join(', ') || 'no package changes'}.`,
  ];
  for (const { action, name, from, to } of plan.changes) {
    if (action === 'keep') continue;
    const versions = from === null || to === null || from === to ? (from ?? to) : `${from} -> ${to}`;
    lines.push(`  ${MARKS[action]} ${name} ${versions ?? ''}`.trimEnd());
  }
  for (const { name, from, to } of settings) lines.push(notesText(`~ ${name} ${from ?? 'unset'} -> ${to ?? 'unset'}`));
  lines.push(...describeRecords(plan).map((text) => `  ~ ${text}`));
  if (plan.damage !== undefined) lines.push(`  ! write the generation again: ${plan.damage}`);
  if (target !== undefined) lines.push(`This is a required step on the way to release ${labelOf(target)}.`);
  if (plan.notes !== null) lines.push('Release notes:', notesText(plan.notes));
  return [...lines, ...skippedLines(plan)].join('\n');
}

/** Formats a release's number and name. */
export function labelOf({ release, name }: Pick<Plan, 'release' | 'name'>): string {
  return releaseLabel({ number: release, name });
}

/** Says which notes of skipped releases are missing, and shows the others, newest first. */
export function skippedLines({ skipped }: Plan): readonly string[] {
  if (skipped === undefined) return [];
  const { notes, unavailable, omitted } = skipped;
  return [
    ...(unavailable.length === 0
      ? []
      : [`This source lacks the notes of these skipped releases: ${unavailable.join(', ')}.`]),
    ...(omitted.length === 0
      ? []
      : [`There are too many notes to show those of these skipped releases: ${omitted.join(', ')}.`]),
    ...notes.toReversed().flatMap((one) => [`Notes of the skipped release ${labelOf(one)}:`, notesText(one.text)]),
  ];
}

/** Says that a host is pinned, changes its channel or follows another one than the default. */
export function choiceLines(
  context: Context,
  { channel, pinned, release }: Pick<Plan, 'channel' | 'pinned' | 'release'>,
  verbs: 'would' | 'does' = 'does',
): readonly string[] {
  const [stays, follows] = verbs === 'would' ? ['would stay', 'would follow'] : ['stays', 'follows'];
  if (pinned)
    return [
      `This host ${stays} on release ${release}. To follow its channel again: ${suggest(context, 'upgrade', '--channel', channel)}`,
    ];
  const isDefault = channel === STABLE && (intactChoice(context)?.channel ?? STABLE) === STABLE;
  return isDefault ? [] : [`This host ${follows} the channel ${channel}.`];
}

/** Indents the vendor's notes, and removes what a terminal would interpret. */
export function notesText(notes: string): string {
  return notes.replaceAll(/[^\P{Cc}\n\t]/gu, '').replaceAll(/^(?=.)/gm, '  ');
}

function describeRecords({ records, changes, settings }: Plan): readonly string[] {
  const subjects = new Set(records.flatMap((name) => RECORDS.find(([pattern]) => pattern.test(name))?.[1] ?? []));
  if (subjects.size > 0) return [...subjects].map((subject) => `update ${subject}`);
  const isOnlyChange = records.length > 0 && settings === undefined && changes.every(({ action }) => action === 'keep');
  return isOnlyChange ? ['record the vendor’s newer signed description of this tier'] : [];
}
