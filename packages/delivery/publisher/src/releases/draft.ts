/** @file Adds releases and channels to a change of the tree that is being prepared. */
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import {
  parseTierManifest,
  RELEASE_PATHS,
  TIERS,
  type FileDigest,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { readBounded } from '../durable-files.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { isoSeconds } from '../tree/tuf-author.ts';
import { requireRelease } from './history.ts';
import { rebuildLineup, manifestsOf, type Lineup } from './lineup.ts';
import type { ChannelRecord, ReleaseRecord } from './records.ts';

/** The next state, and the files that it needs and the tree does not have yet. */
export interface Draft {
  readonly tree: string;
  readonly now: number;
  readonly state: CatalogState;
  readonly artifacts: readonly TreeFile[];
  /** What the vendor may not have intended. */
  readonly warnings?: readonly string[];
}

type Source = Pick<Draft, 'tree' | 'artifacts'>;

/** Returns the length and digest by which metadata lists a file. */
export function digestOf(bytes: Uint8Array): FileDigest {
  return { size: bytes.length, sha512: sha512Hex(bytes) };
}

/**
 * Reads a file of the draft or the tree whose digest is known.
 * @throws HS-1710 if it is missing or has changed.
 */
export function readListed({ tree, artifacts }: Source, path: string, sha512: string): Uint8Array {
  const bytes =
    artifacts.find((file) => file.path === path)?.bytes ?? readBounded(join(tree, path), LIMITS.tarballBytes);
  if (bytes !== null && sha512Hex(bytes) === sha512) return bytes;
  throw new HyperSyncError(codes.treeInconsistent, `${join(tree, path)} is missing or has changed.`);
}

/** Reads a tier's manifest by its digest, as {@link readListed} does. */
export function manifestBytes(source: Source, tier: TierId, sha512: string): Uint8Array {
  return readListed(source, `tuf/${RELEASE_PATHS.manifest(tier, sha512)}`, sha512);
}

/** Lists the tiers that a release has, lowest first. */
export function tiersOf({ manifests }: Pick<ReleaseRecord, 'manifests'>): readonly TierId[] {
  return TIERS.filter((tier) => manifests[tier] !== undefined);
}

/** Reads a release's manifests, lowest tier first. */
export function readManifests(
  source: Source,
  { manifests }: Pick<ReleaseRecord, 'manifests'>,
): readonly TierManifest[] {
  return TIERS.flatMap((tier) => {
    const digest = manifests[tier];
    return digest === undefined
      ? []
      : [parseTierManifest(manifestBytes(source, tier, digest.sha512), `${tier}/manifest.json`)];
  });
}

/** Reads the contents of a release from its manifests. */
export function readLineup(draft: Draft, record: ReleaseRecord): Lineup {
  return rebuildLineup(draft.state, readManifests(draft, record), record.ownTiers);
}

/** Reads a release's notes as they are stored. */
export function readNotes(source: Source, record: ReleaseRecord): Uint8Array | null {
  const [tier] = tiersOf(record);
  if (record.notes === null || tier === undefined) return null;
  return readListed(source, `tuf/${RELEASE_PATHS.notes(tier, record.notes.sha512)}`, record.notes.sha512);
}

/** Returns the version and the lowest tier of each package in a release's manifests. */
export function packagesIn(manifests: readonly TierManifest[]): ReleaseRecord['packages'] {
  const listed = manifests
    .toReversed()
    .flatMap(({ tier, runtime, plugins }) =>
      [runtime, ...plugins].map(({ name, version }) => [name, [version, tier]] as const),
    );
  return Object.fromEntries(listed);
}

/** The name, notes and origin of a new release. */
export interface ReleaseLabels {
  readonly name?: string | null;
  /** The notes as they are stored. */
  readonly notes?: Uint8Array | null;
  readonly copyOf?: number;
  readonly parents?: readonly number[];
}

/** Adds a release with the next number, which becomes `state.release`. No channel points to it yet. */
export function withRelease(
  draft: Draft,
  lineup: Lineup,
  { name = null, notes = null, copyOf, parents = [] }: ReleaseLabels = {},
): Draft {
  const number = draft.state.release + 1;
  const issued = isoSeconds(draft.now);
  const made = manifestsOf(lineup, number, issued);
  const { manifests, files } = serializeManifests(made);
  const record: ReleaseRecord = {
    number,
    name,
    issued,
    notes: notes && digestOf(notes),
    copyOf: copyOf ?? null,
    parents,
    retired: false,
    ownTiers: lineup.ownTiers,
    packages: packagesIn(made),
    manifests,
  };
  // Each tier has its own copy, so that the notes are served only to those who may read the tier's manifest.
  const copies =
    notes === null
      ? []
      : made.map(({ tier }) => ({ path: `tuf/${RELEASE_PATHS.notes(tier, sha512Hex(notes))}`, bytes: notes }));
  const state = { ...draft.state, release: number, releases: [...(draft.state.releases ?? []), record] };
  return { ...draft, state, artifacts: [...draft.artifacts, ...files, ...copies] };
}

/** Adds a release that has the contents, the name and the notes of an earlier one. */
export function withCopy(draft: Draft, record: ReleaseRecord, parent: number = record.number): Draft {
  const labels = { name: record.name, notes: readNotes(draft, record), copyOf: record.copyOf ?? record.number };
  return withRelease(draft, readLineup(draft, record), { ...labels, parents: [parent] });
}

/** Returns the release that was added last. */
export function newestRelease({ state }: Draft): ReleaseRecord {
  return requireRelease(state, state.release);
}

/** Adds a warning for the vendor, unless the draft already has it. */
export function withWarning(draft: Draft, warning: string): Draft {
  return { ...draft, warnings: [...new Set([...(draft.warnings ?? []), warning])] };
}

/** Writes a release's manifests again if the signatures of its packages have been replaced. Its number stays. */
export function withCurrentSignatures(draft: Draft, record: ReleaseRecord): Draft {
  const published = readManifests(draft, record);
  const isCurrent = published
    .flatMap(({ runtime, plugins }) => [runtime, ...plugins])
    .every(({ name, version, bundle }) => draft.state.packages[name]?.[version]?.entry.bundle.sha512 === bundle.sha512);
  if (isCurrent) return draft;
  const lineup = rebuildLineup(draft.state, published, record.ownTiers);
  const { manifests, files } = serializeManifests(manifestsOf(lineup, record.number, record.issued));
  return { ...withRecord(draft, { ...record, manifests }), artifacts: [...draft.artifacts, ...files] };
}

/** Replaces the record of the release with the same number. */
export function withRecord(draft: Draft, record: ReleaseRecord): Draft {
  const releases = (draft.state.releases ?? []).map((old) => (old.number === record.number ? record : old));
  return { ...draft, state: { ...draft.state, releases } };
}

/** Adds or replaces a channel, without any check. */
export function withChannel(draft: Draft, name: string, channel: ChannelRecord): Draft {
  return { ...draft, state: { ...draft.state, channels: { ...draft.state.channels, [name]: channel } } };
}

function serializeManifests(made: readonly TierManifest[]): {
  manifests: ReleaseRecord['manifests'];
  files: readonly TreeFile[];
} {
  const manifests: Partial<Record<TierId, FileDigest>> = {};
  const files = made.map((manifest) => {
    const bytes = toUtf8(JSON.stringify(manifest));
    const digest = digestOf(bytes);
    manifests[manifest.tier] = digest;
    return { path: `tuf/${RELEASE_PATHS.manifest(manifest.tier, digest.sha512)}`, bytes };
  });
  return { manifests, files };
}
