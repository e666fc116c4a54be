/** @file Finds the fixes that a channel would lose, demands consent to that, and keeps them on request. */
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { releaseLabel, type TierManifest } from '@hypersync/manifest';
import { manifestDifferences } from '../../publication/differences.ts';
import { shortId, shortName } from '../../publication/package-names.ts';
import type { CatalogState } from '../../tree/catalog-state.ts';
import { newestRelease, readLineup, readManifests, withRelease, withWarning, type Draft } from '../draft.ts';
import { formerReleases } from '../history.ts';
import { derivedName } from '../labels.ts';
import { isSameLineup, manifestsOf } from '../lineup.ts';
import type { ReleaseRecord } from '../records.ts';
import { checkSettings } from '../settings-check.ts';
import { commonAncestor, descendsFrom, ancestryOf } from './ancestry.ts';
import { bypassedSteps } from './bypassed-steps.ts';
import { laterFixes, mergeFixes, type LaterFix } from './later-fixes.ts';

/** A move of a channel's hosts from one release to another. */
export interface Move {
  readonly channel: string;
  readonly current: ReleaseRecord;
  readonly record: ReleaseRecord;
  /** The release that the vendor has named, if `record` is made from it. */
  readonly named?: ReleaseRecord;
  readonly hasConsent: boolean;
  /** The losses that the vendor has accepted at an earlier step of the rollout. */
  readonly accepted?: readonly string[] | undefined;
  /** The flags that limit the move to a part of the hosts, as shell words. */
  readonly reach?: readonly string[];
  /** Whether this command makes `record`, which therefore does not exist after a refusal. */
  readonly isNew?: boolean;
}

interface Loss {
  readonly id: string;
  readonly text: string;
}

const MAX_LISTED = 20;

/**
 * Adds a warning that lists what the move drops, and returns those losses. Any version or setting may be a fix.
 * @throws HS-1793 if the move drops something without consent.
 */
export function guardFixes(draft: Draft, move: Move): { readonly draft: Draft; readonly accepted: readonly string[] } {
  const { channel, current, record, named = record, accepted = [] } = move;
  const fixes = laterFixes(draft.state, current, record);
  const steps = bypassedSteps(draft.state, current, record);
  const losses = [...fixes.map(versionLoss), ...steps.map(stepLoss), ...settingLosses(draft, move)];
  if (losses.length === 0) return { draft, accepted };
  const lines = losses.slice(0, MAX_LISTED).map(({ text }) => text);
  if (losses.length > MAX_LISTED) lines.push(`${losses.length - MAX_LISTED} more changes.`);
  const lacking =
    steps.length === losses.length
      ? 'a required release among its ancestors'
      : `changes that ${channel} has in release ${releaseLabel(current)}`;
  const heading = `Release ${releaseLabel(record)} lacks ${lacking}:`;
  const message = [heading, ...lines].join('\n  ');
  const unported = fixes.filter(({ isMergeable }) => !isMergeable).map(({ name }) => shortName(name));
  const advice = [
    ...(unported.length > 0
      ? [
          `If the higher version of ${unported.join(', ')} needs the fix, build a corrected one, and publish it by name with --from ${named.number}.`,
        ]
      : []),
    ...(unported.length < losses.length ? [`To keep the fixes, run:\n  ${keepingCommand(draft.state, move)}`] : []),
  ].join('\n  ');
  const open = losses.filter(({ id }) => !accepted.includes(id)).map(({ id }) => id);
  if (open.length === 0 || move.hasConsent)
    return { draft: withWarning(draft, `${message}\n  ${advice}`), accepted: [...accepted, ...open] };
  const otherBase = `Otherwise, publish with --from ${steps.at(-1)?.step ?? current.number}, and name only versions that have the fixes.`;
  const keeping = move.isNew === true ? otherBase : advice;
  throw new HyperSyncError(codes.fixDropped, message, { hint: `To go on anyway, add --drop-fixes. ${keeping}` });
}

/**
 * Applies {@link guardFixes} to the hosts of a removed channel, because they follow it again once it exists again.
 * @throws HS-1793 if they would lose something without consent.
 */
export function guardFormerHosts(draft: Draft, move: Omit<Move, 'current'>): Draft {
  return formerReleases(draft.state, move.channel).reduce(
    (next, current) => guardFixes(next, { ...move, current }).draft,
    draft,
  );
}

/**
 * Returns the command that changes the channel's release and keeps the channel's fixes. The command also works after
 * the change has been made without them.
 */
export function keepingCommand(state: CatalogState, move: Move): string {
  const { channel, current, record, named = record, reach = [] } = move;
  // A version that needs a required release cannot be kept without that release.
  const needsStep = ({ name, version }: LaterFix): boolean =>
    bypassedSteps(state, record, { ...record, packages: { [name]: [version, 'core'] } }).length > 0;
  const fixes = laterFixes(state, current, record).filter((fix) => fix.isMergeable && !needsStep(fix));
  const isGoingBack = commonAncestor(state, current.number, record.number)?.number === record.number;
  if (!isGoingBack || reach.length > 0 || fixes.length === 0) {
    const step = bypassedSteps(state, current, record).findLast(
      ({ number }) => !descendsFrom(state, current.number, number),
    );
    const flags = [...reach, `--keep-fixes ${step?.step ?? current.number}`];
    return `hyper-publish channel set ${channel} ${named.number} ${flags.join(' ')}`;
  }
  // Keeping everything would undo the move, so the command names versions, from which the vendor can choose.
  const urgent = fixes.filter(({ recalled }) => recalled !== undefined);
  const kept = urgent.length > 0 ? urgent : fixes;
  const consent = kept.length < fixes.length ? ' --drop-fixes' : '';
  return `hyper-publish publish ${kept.map(shortId).join(' ')} --from ${record.number} --channel ${channel}${consent}`;
}

function versionLoss(fix: LaterFix): Loss {
  const { instead, isMergeable, recalled } = fix;
  const id = shortId(fix);
  const subject = recalled === undefined ? id : `${id}, which replaced the recalled ${recalled},`;
  const outcome = instead === undefined ? 'is removed' : `is replaced by ${instead}`;
  const text = `${subject} ${outcome}${isMergeable ? '' : ', which was released before it and may lack its fix'}.`;
  return { id, text };
}

function stepLoss(step: ReleaseRecord): Loss {
  return {
    id: `step ${step.number}`,
    text: `Hosts can skip the required release ${releaseLabel(step)}.`,
  };
}

function settingLosses(draft: Draft, { current, record }: Move): readonly Loss[] {
  const promoted = readManifests(draft, record);
  const lines = manifestsOf(mergeFixes(draft, current, record), record.number, record.issued).flatMap((merged) => {
    const without = promoted.find(({ tier }) => tier === merged.tier) ?? merged;
    // The settings of a version that is dropped go with it, and the version is listed already.
    const plugins: TierManifest['plugins'] = merged.plugins.filter(
      ({ name, version }) => record.packages[name]?.[0] === version,
    );
    const gained = without.plugins.filter(({ name }) => !merged.plugins.some((plugin) => plugin.name === name));
    const differences = [
      ...manifestDifferences({ ...merged, plugins }, without),
      ...gained.map(({ name }) => `${name} returns to the tier`),
    ];
    return differences.map((line) => ({ line, title: merged.title }));
  });
  return [...Map.groupBy(lines, ({ line }) => line)].map(([line, tiers]) => ({
    id: line,
    text: `${line} (${tiers.map(({ title }) => title).join(', ')}).`,
  }));
}

/** Returns a release with the contents of `record` and the fixes of `source`. It is `record` if that lacks none. */
export function withFixesOf(
  draft: Draft,
  source: ReleaseRecord,
  record: ReleaseRecord,
): { readonly draft: Draft; readonly record: ReleaseRecord } {
  const [base, lineup] = [readLineup(draft, record), mergeFixes(draft, source, record)];
  const hasSteps = ancestryOf(draft.state, source.number).every(
    ({ number, step }) => step === undefined || descendsFrom(draft.state, record.number, number),
  );
  if (isSameLineup(lineup, base) && hasSteps) return { draft, record };
  const parents = [record.number, source.number];
  const made = draft.state.releases?.findLast(
    (one) =>
      (one === source ? one.parents?.[0] === record.number : one.parents?.join() === parents.join()) &&
      !one.retired &&
      isSameLineup(readLineup(draft, one), lineup),
  );
  if (made !== undefined) return { draft, record: made };
  checkSettings(draft, lineup, base);
  const text = `This is release ${releaseLabel(record)} with the fixes of release ${releaseLabel(source)}.`;
  const name = derivedName(draft.state, record, source.name ?? 'fixes');
  const next = withRelease(draft, lineup, { name, notes: toUtf8(JSON.stringify(text)), parents });
  return { draft: next, record: newestRelease(next) };
}
