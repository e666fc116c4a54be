/** @file Replaces the releases of the channels and of the required steps after a version was yanked or restored. */
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { MAX_NOTES_BYTES, releaseLabel, STABLE } from '@hypersync/manifest';
import { shortId, type PackageVersion } from '../publication/package-names.ts';
import {
  artifactOf,
  compareVersions,
  isYanked,
  selectedVersion,
  withArtifact,
  type CatalogState,
  type PublishedArtifact,
} from '../tree/catalog-state.ts';
import { inChannel } from './advance-channel.ts';
import { readLineup, readNotes, withChannel, withCopy, withRelease, withWarning, type Draft } from './draft.ts';
import { releasesOf, requireRelease } from './history.ts';
import { releaseLinesOf, ancestryOf, commonVersionParts, versionIn } from './release-lines/ancestry.ts';
import { lineupWith, replacementFor, type Pointer } from './release-lines/replacement.ts';
import { withStepSuccessor } from './release-lines/steps.ts';
import { isSameLineup } from './lineup.ts';
import type { ReleaseRecord } from './records.ts';

/**
 * Gives a new release to each channel, rollout and required step that the yank of `recalled` affects. The new release
 * has the best other version in the same release line.
 */
export function withRecall(start: Draft, recalled: PublishedArtifact): Draft {
  let draft = start;
  const successors = new Map<string, number>();
  const successorOf = (pointer: Pointer): number => {
    const replacement = replacementFor(draft.state, pointer, recalled);
    if (replacement === null || voidsStep(draft.state, pointer, replacement)) return pointer.release;
    const key = `${pointer.release} ${replacement.entry.version}`;
    if (!successors.has(key)) {
      draft = withSuccessor(draft, pointer, replacement);
      successors.set(key, draft.state.release);
    }
    return successors.get(key) ?? pointer.release;
  };
  // Stable goes first. The other successors then have higher numbers, and can be promoted without a copy.
  const channels = Object.entries(start.state.channels ?? {}).sort(
    ([a], [b]) => Number(b === STABLE) - Number(a === STABLE),
  );
  const replaced = new Map<string, number>();
  for (const [channel, old] of channels) {
    const release = successorOf({ channel, release: old.release });
    let { rollout } = old;
    if (rollout !== null) {
      const next = successorOf({ channel, release: rollout.release, earlier: rollout.earlier });
      if (next !== rollout.release)
        rollout = { ...rollout, release: next, earlier: [...rollout.earlier, rollout.release] };
    }
    draft = withChannel(draft, channel, { release, rollout });
    if (release !== old.release) replaced.set(channel, release);
  }
  for (const { release, install } of releaseLinesOf(start.state).steps) {
    const successor = successorOf({ channel: null, release: install, earlier: [release] });
    draft = withStepSuccessor(draft, install, successor);
    if (successor !== install && hasLowerVersion(draft.state, successor, recalled.entry)) {
      const lost = `The required release ${release} no longer has ${shortId(recalled.entry)}.`;
      draft = withWarning(draft, `${lost} If that version was its purpose, publish the fix with --required.`);
    }
  }
  // A fix from a rollout now belongs to the channel, whose next release must keep it.
  for (const [channel, release] of replaced) {
    const { name } = recalled.entry;
    const fix = artifactOf(draft.state, name, versionIn(requireRelease(draft.state, release), name) ?? '');
    draft = { ...draft, state: withArtifact(draft.state, inChannel(fix, channel)) };
  }
  return [...unreplaced(draft.state, recalled), ...unusedAdvice(start.state, draft.state, recalled)].reduce(
    withWarning,
    draft,
  );
}

function hasLowerVersion(state: CatalogState, release: number, { name, version }: PackageVersion): boolean {
  return compareVersions(versionIn(requireRelease(state, release), name) ?? version, version) < 0;
}

/** Warns about each channel that had the yanked version, and whose release line lacks the recommended replacement. */
function unusedAdvice(before: CatalogState, after: CatalogState, { entry }: PublishedArtifact): readonly string[] {
  const { name } = entry;
  const version = after.yanked.find((yank) => yank.package === name && yank.version === entry.version)?.replacement;
  if (version == null) return [];
  const id = shortId({ name, version });
  const remedy = (channel: string): string =>
    commonVersionParts(version, entry.version) === 2
      ? `To add it, run:\n  hyper-publish publish ${id} --channel ${channel}`
      : 'Build the fix for that release line, and publish it by name.';
  return Object.entries(before.channels ?? {})
    .filter(([, { release }]) => versionIn(requireRelease(before, release), name) === entry.version)
    .filter(([channel, { release }]) =>
      hasLowerVersion(after, after.channels?.[channel]?.release ?? release, { name, version }),
    )
    .map(([channel]) => `${channel} does not get ${id}, which is not in its release line. ${remedy(channel)}`);
}

/**
 * Whether a replacement would defeat a required step. A step does not go back to a lower version while a channel has a
 * higher one, because the channel's version may need hosts to have run the step's version.
 */
function voidsStep(state: CatalogState, { channel, release }: Pointer, { entry }: PublishedArtifact): boolean {
  if (channel !== null) return false;
  const versionOf = (number: number): string => versionIn(requireRelease(state, number), entry.name) ?? entry.version;
  const offered = Object.values(state.channels ?? {})
    .flatMap(releasesOf)
    .map(versionOf);
  const own = versionOf(release);
  return compareVersions(entry.version, own) < 0 && offered.some((version) => compareVersions(version, own) > 0);
}

/** Says what still points to the yanked version, and how to correct that. */
function unreplaced(state: CatalogState, { entry, facts }: PublishedArtifact): readonly string[] {
  if (!isYanked(state, entry.name, entry.version)) return [];
  const latest = facts.kind === 'library' ? selectedVersion(state, entry.name)?.entry : undefined;
  if (latest !== undefined && isYanked(state, latest.name, latest.version))
    return [
      `Every stable version of ${entry.name} is recalled, so npm still gets one from a mirror. Publish or promote a fix.`,
    ];
  const hasIt = (number: number): boolean => versionIn(requireRelease(state, number), entry.name) === entry.version;
  const advice = (flag: string, lacking: string): string =>
    `keeps the recalled ${shortId(entry)}, because its release line has no ${lacking}. Publish a fix by name with ${flag}.`;
  const channels = Object.entries(state.channels ?? {}).filter(([, channel]) => releasesOf(channel).some(hasIt));
  const steps = releaseLinesOf(state).steps.filter(({ install }) => hasIt(install));
  return [
    ...channels.map(([name]) => `The channel ${name} ${advice(`--channel ${name}`, 'replacement')}`),
    ...steps.map(
      ({ install }) =>
        `The required release ${releaseLabel(requireRelease(state, install))} ${advice(`--from ${install}`, 'later version')}`,
    ),
  ];
}

/**
 * Adds a release that differs from the pointer's release by one version. If an earlier release has the same contents,
 * the new release is marked as its copy. It has no name, because a name stands for one release.
 */
function withSuccessor(draft: Draft, pointer: Pointer, replacement: PublishedArtifact): Draft {
  const { name, version } = replacement.entry;
  const old = requireRelease(draft.state, pointer.release);
  const lineup = lineupWith(draft, pointer, replacement);
  const versions = (packages: ReleaseRecord['packages']): string[] =>
    Object.entries(packages)
      .map(([id, [listed]]) => `${id}@${listed}`)
      .sort();
  const wanted = versions({ ...old.packages, [name]: [version, 'core'] });
  // A release of its own release line is preferred, because a copy also takes the notes.
  const same = [...(draft.state.releases ?? []), ...ancestryOf(draft.state, old.number)].findLast(
    (record) => record.packages[name]?.[0] === version && isDeepStrictEqual(versions(record.packages), wanted),
  );
  if (same !== undefined && same.ownTiers === lineup.ownTiers && isSameLineup(readLineup(draft, same), lineup))
    return withCopy(draft, { ...same, name: null }, old.number);
  const heading = `This release replaces release ${releaseLabel(old)}. It has ${name} ${version} instead of ${old.packages[name]?.[0]}.`;
  const inherited = readNotes(draft, old);
  const text = inherited === null ? heading : `${heading}\n\n${JSON.parse(fromUtf8(inherited)) as string}`;
  return withRelease(draft, lineup, {
    notes: toUtf8(JSON.stringify(toUtf8(text).length > MAX_NOTES_BYTES ? heading : text)),
    parents: [old.number],
  });
}
