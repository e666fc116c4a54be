/** @file Describes one release, for `release show` and `release sbom`. */
import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import {
  releaseLabel,
  tierName,
  type ArtifactEntry,
  type Revocation,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { sourcesIn, statementIn } from '../evidence.ts';
import { contentsIn, cycloneDx, nodeComponent, SBOM_FILE, type Contents } from '../build/sbom.ts';
import { describeRevision, type SourceRevision } from '../build/source-revision.ts';
import { fileIn } from '../build/tarball.ts';
import { publishedInstaller } from '../installer/published.ts';
import { matchingBuild } from '../publication/genuine-tarball.ts';
import { artifactOf, readState, type CatalogState } from '../tree/catalog-state.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { Workspace } from '../workspace.ts';
import { readListed, readManifests, readNotes } from './draft.ts';
import { requireRelease } from './history.ts';
import type { ReleaseRecord } from './records.ts';

/** What `release show` prints. */
export interface ReleaseDetails extends Pick<ReleaseRecord, 'number' | 'name' | 'issued' | 'retired'> {
  readonly required: boolean;
  /** Null if a publisher before 0.6.0 made the release. */
  readonly publishedBy: string | null;
  readonly notes: string | null;
  /** The channels that have the release. `percent` is null unless it is in a rollout there. */
  readonly channels: readonly { readonly channel: string; readonly percent: number | null }[];
  readonly packages: readonly PackageDetails[];
}

interface PackageDetails {
  readonly name: string;
  readonly version: string;
  readonly tiers: readonly TierId[];
  readonly recall: Pick<Revocation, 'level' | 'reason' | 'replacement'> | null;
  /** What the package's provenance says. It is empty if the build recorded nothing. */
  readonly sources: readonly SourceRevision[];
}

/**
 * Reads the details of a release. It needs no passphrase and writes nothing.
 * @throws HS-1790 if there is no such release, or HS-1710 if one of its files is missing or has changed.
 */
export function releaseDetails({ paths: { tree }, vendor }: Workspace, release: string): ReleaseDetails {
  const state = readState(tree, vendor);
  const record = requireRelease(state, release);
  const source = { tree, artifacts: [] };
  const manifests = readManifests(source, record);
  const notes = readNotes(source, record);
  const packages = entriesIn(manifests).map((entry): PackageDetails => {
    const { name, version } = entry;
    const yank = state.yanked.find((one) => one.package === name && one.version === version);
    return {
      name,
      version,
      tiers: manifests.filter((one) => entriesIn([one]).some((other) => other.name === name)).map(({ tier }) => tier),
      recall: yank === undefined ? null : { level: yank.level, reason: yank.reason, replacement: yank.replacement },
      sources: sourcesOf(tree, state, entry),
    };
  });
  const { number, name, issued, retired } = record;
  const channels = Object.entries(state.channels ?? {}).flatMap(([channel, { release, rollout }]) => [
    ...(release === number ? [{ channel, percent: null }] : []),
    ...(rollout?.release === number ? [{ channel, percent: rollout.percent }] : []),
  ]);
  return {
    number,
    name,
    issued,
    retired,
    required: record.step !== undefined,
    publishedBy: record.publishedBy ?? null,
    notes: notes && String(JSON.parse(fromUtf8(notes))),
    channels,
    packages,
  };
}

/** Formats the details for a terminal. Each tier lists only the packages that the tiers below it lack. */
export function formatDetails(details: ReleaseDetails): string {
  const { issued, publishedBy, channels, packages, notes } = details;
  const marks = `${details.required ? ' (required)' : ''}${details.retired ? ' (retired)' : ''}`;
  const places = channels.map(({ channel, percent }) =>
    percent === null ? channel : `${channel} (rollout, ${percent}%)`,
  );
  const short = ({ name, version }: PackageDetails): string =>
    `${name.replace(/^@hypersync\/(mechanism-)?/, '')}@${version}`;
  const section = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : ['', title, ...lines.map((line) => `  ${line}`.trimEnd())];
  const groups = <K>(key: (one: PackageDetails) => K, label: (key: K) => string): readonly string[] =>
    [...Map.groupBy(packages, key)].map(([value, members]) => `${label(value)}: ${members.map(short).join(', ')}`);
  return [
    `Release ${releaseLabel(details)}${marks}, published ${issued}${publishedBy === null ? '' : ` by ${publishedBy}`}`,
    `Channels: ${places.join(', ') || 'none'}`,
    ...section(
      'Packages, by their lowest tier',
      groups(({ tiers }) => tiers[0]!, tierName),
    ),
    ...section(
      'Sources',
      groups(
        ({ sources }) => sources.map(describeRevision).join(', with HyperSync from '),
        (text) => text || 'not recorded',
      ),
    ),
    ...section(
      'Recalls',
      packages.flatMap((one) =>
        one.recall === null ? [] : [`${short(one)} (${one.recall.level}): ${one.recall.reason}`],
      ),
    ),
    ...section('Notes', notes?.split('\n') ?? []),
  ].join('\n');
}

/**
 * Returns the CycloneDX SBOM of a release, or of one of its tiers. An installer belongs to no release, so the SBOM has
 * the one that is published now, and the Node.js of each of its platforms. Neither does a library, so the SBOM has
 * those with the runtime's version.
 * @throws HS-1790 if there is no such release or it lacks the tier, or HS-1710 if a package is missing or has changed.
 */
export function releaseSbom(
  workspace: Workspace,
  release: string,
  tier: TierId | null,
): { readonly release: number; readonly sbom: string } {
  const { tree } = workspace.paths;
  const state = readState(tree, workspace.vendor);
  const record = requireRelease(state, release);
  const source = { tree, artifacts: [] };
  const manifests = readManifests(source, record).filter((manifest) => tier === null || manifest.tier === tier);
  if (tier !== null && manifests.length === 0) {
    throw new HyperSyncError(codes.releaseNotFound, `Release ${releaseLabel(record)} has no tier ${tierName(tier)}.`, {
      hint: `Run hyper-publish release show ${record.number} to see its tiers.`,
    });
  }
  const libraries = Object.values(state.packages).flatMap((versions) => {
    const artifact = versions[manifests[0]?.runtime.version ?? ''];
    return artifact?.facts.kind === 'library' ? [artifact.entry] : [];
  });
  const packages = [...entriesIn(manifests), ...libraries].map((entry): Contents => {
    const {
      name,
      version,
      tarball: { sha512 },
    } = entry;
    const tarball = matchingBuild(workspace, entry) ?? readListed(source, packagePath(name, version, 'tgz'), sha512);
    const { component, parts } = contentsIn(fileIn(tarball, SBOM_FILE));
    return { component: { ...component, hashes: [{ alg: 'SHA-512', content: sha512 }] }, parts };
  });
  const nested = [...packages, ...installerContents(state)];
  const component = {
    type: 'application',
    'bom-ref': `release-${record.number}${tier === null ? '' : `-${tier}`}`,
    name: tier === null ? 'HyperSync' : `HyperSync ${tierName(tier)}`,
    version: record.name ?? String(record.number),
    supplier: { name: workspace.vendor },
  };
  return { release: record.number, sbom: cycloneDx({ component, parts: nested.map((one) => one.component) }, nested) };
}

function installerContents(state: CatalogState): readonly Contents[] {
  const installer = publishedInstaller(state);
  if (installer === null) return [];
  const { component, parts } = contentsIn(fileIn(installer.tarball, SBOM_FILE));
  const nodes = installer.nodes.map(({ platform, version }) => nodeComponent(platform, version));
  return [{ component, parts: [...parts, ...nodes] }];
}

/** Lists the packages of these tiers once each, those of the lowest tier first. */
function entriesIn(manifests: readonly TierManifest[]): readonly ArtifactEntry[] {
  const entries = manifests.flatMap(({ runtime, plugins }) => [runtime, ...plugins]);
  return [...new Map(entries.map((entry) => [entry.name, entry])).values()];
}

/** Reads the sources from a version's provenance. The state has the bundle's present digest, after any re-signing. */
function sourcesOf(tree: string, state: CatalogState, { name, version }: ArtifactEntry): readonly SourceRevision[] {
  const { sha512 } = artifactOf(state, name, version).entry.bundle;
  const bundle = readListed({ tree, artifacts: [] }, packagePath(name, version, 'sigstore.json'), sha512);
  return sourcesIn(statementIn(bundle));
}
