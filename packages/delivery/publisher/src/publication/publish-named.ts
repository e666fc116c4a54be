/** @file Releases named versions that are in the tree. */
import { STABLE } from '@hypersync/manifest';
import { withWarning, type Draft } from '../releases/draft.ts';
import { findChannel, refusal } from '../releases/history.ts';
import { isReleased } from '../releases/release-lines/ancestry.ts';
import { withHotfix, type Hotfix } from '../releases/release-lines/hotfix.ts';
import { isSameLineup, type Lineup } from '../releases/lineup.ts';
import type { Placement } from '../releases/placement.ts';
import {
  artifactOf,
  isPreRelease,
  withArtifact,
  isYanked,
  type CatalogState,
  type PublishedArtifact,
  type Stage,
} from '../tree/catalog-state.ts';
import type { CatalogEntries } from './catalog-entries.ts';
import { offersOf } from './named-versions.ts';
import { shortId, shortName, type PackageVersion } from './package-names.ts';

/** A request to release named versions on top of a base release. */
export interface NamedRelease extends Omit<Hotfix, 'offers' | 'withLimits' | 'catalog' | 'entryOf'> {
  readonly versions: readonly PackageVersion[];
  readonly entries: CatalogEntries;
  /** The state before the new versions were added. */
  readonly before: CatalogState;
  readonly stage?: Stage;
  readonly withSettings?: boolean;
  note(detail: string): void;
}

/**
 * Adds a release with the named versions to a draft. A version that stays a candidate gets a warning instead.
 */
export function withNamedRelease(start: Draft, request: NamedRelease): Draft {
  let draft = start;
  const released: PackageVersion[] = [];
  const offered: PackageVersion[] = [];
  for (const id of request.versions) {
    const artifact = artifactOf(draft.state, id.name, id.version);
    if (staysCandidate(artifact, request)) {
      const why = isPreRelease(id.version) ? 'is a pre-release, so it stays a candidate' : 'stays a candidate';
      draft = withWarning(draft, `${shortId(id)} ${why}. To release it, run:\n  hyper-publish promote ${shortId(id)}`);
      continue;
    }
    released.push(id);
    if (isYanked(draft.state, id.name, id.version) && (request.channel ?? request.from) === undefined)
      throw refusal(`${shortId(id)} is recalled.`, 'Name another version, or undo the recall with --level none.');
    if (artifact.facts.kind !== 'library') offered.push(id);
  }
  draft = withHotfix(draft, {
    ...request,
    offers: offersOf(offered, request),
    withLimits: request.withSettings === true && request.versions.length === 0,
    catalog: request.entries.catalog,
    entryOf: (artifact, base) => entryOf(artifact, base, request),
  });
  return { ...draft, state: released.reduce((state, id) => withUnreleased(state, id, request), draft.state) };
}

/**
 * Whether a version is kept out of the release. A pre-release or a staged version is released only if the command names
 * a channel, a base or a stage.
 */
function staysCandidate({ entry, stage, channels }: PublishedArtifact, request: NamedRelease): boolean {
  if (stage === 'stable' || (request.channel ?? request.from ?? request.stage) !== undefined) return false;
  const isStaged = channels === undefined && request.before.packages[entry.name]?.[entry.version] !== undefined;
  return isStaged || isPreRelease(entry.version);
}

function entryOf(artifact: PublishedArtifact, base: Lineup, request: NamedRelease): Placement | null {
  const edited = request.entries.inWorkspace(artifact);
  if (request.withSettings === true) return edited;
  const kept = request.entries.inReleaseLine(artifact, base);
  const { name } = artifact.entry;
  const alone = (placement: Placement | null): Lineup => ({
    ...base,
    plugins: new Map(placement === null ? [] : [[name, { artifact, placement }]]),
  });
  if (!isSameLineup(alone(kept), alone(edited)))
    request.note(
      `${shortName(name)} keeps the tiers and settings of its base; to apply those of manifests/, publish it with --with-settings`,
    );
  return kept;
}

/** Records the channel of a version that no release has taken, such as a library or a superseded build. */
function withUnreleased(state: CatalogState, { name, version }: PackageVersion, request: NamedRelease): CatalogState {
  const { channel = STABLE } = request;
  const artifact = artifactOf(state, name, version);
  if (artifact.stage === 'stable' || isReleased(state, name, version)) return state;
  // No release contains a library, so no rollout can hold one back.
  const isForAll =
    artifact.facts.kind === 'library' || (request.from === undefined && findChannel(state, channel)?.rollout === null);
  if (isForAll && channel === STABLE) return withArtifact(state, { ...artifact, stage: 'stable' });
  return withArtifact(state, {
    ...artifact,
    channels: [...new Set([...(artifact.channels ?? []), ...(isForAll ? [channel] : [])])],
  });
}
