/** @file The shape of the publisher's state. Releases 0.1.0 to 0.5.0 stored it as one file. */
import { isSha512Hex, type JsonObject } from '@hypersync/base';
import {
  anyText,
  count,
  flag,
  isObject,
  list,
  nullable,
  number,
  oneOf,
  optional,
  record,
  type Shape,
} from '@hypersync/base/shape';
import {
  TIERS,
  type ArtifactEntry,
  type FileDigest,
  type Revocation,
  type SignedEvidence,
  type TierId,
} from '@hypersync/manifest';
import type { Placement } from '../releases/placement.ts';
import type { ChannelRecord, ReleaseRecord, RolloutRecord } from '../releases/records.ts';

/** The properties of a package that a tier manifest lists in addition to its digests. */
export type PackageFacts =
  | { readonly kind: 'plugin'; readonly mechanism: string; readonly interfaceVersion: string }
  | { readonly kind: 'runtime'; readonly entry: string; readonly interfaceRange: string; readonly node: string }
  /** A package that npm installs and no tier manifest lists. */
  | { readonly kind: 'library' };

/**
 * A version's stage. A `stable` version may be in every channel. A `candidate` may be only in the channels that its
 * `channels` field lists.
 */
export type Stage = 'candidate' | 'stable';

/** One published version. */
export interface PublishedArtifact {
  readonly entry: ArtifactEntry;
  readonly facts: PackageFacts;
  readonly stage: Stage;
  /** The other channels that a candidate is released to. Absent if it has never been in a release. */
  readonly channels?: readonly string[];
  /** A plugin's catalog entry, as it was built or as it last reached all of `stable`. Absent if it is in no tier. */
  readonly placement?: Placement;
  /** Set for a runtime that can load only the manifest in the tier's TUF role. */
  readonly stableOnly?: true;
  /** The SHA-1 of the tarball, for the packument. Releases 0.1.0 and 0.2.0 did not record it. */
  readonly shasum?: string;
  readonly published: string;
  /** The ID of the key that signed the Sigstore bundle. */
  readonly signedBy: string;
  readonly npmSignature: { readonly keyid: string; readonly sig: string };
  /** The package's package.json, for the packument. */
  readonly manifest: JsonObject;
}

/** What a package's index says about an earlier version, so that most commands need not read the version's file. */
export interface VersionSummary extends Pick<PublishedArtifact, 'published' | 'stage' | 'channels' | 'stableOnly'> {
  /** The lowest tier by the version's own catalog entry. */
  readonly tier: TierId;
  /** The digest of the version's file. */
  readonly sha256: string;
}

/** The publisher's state, from which all served files are derived. It is stored in the tree but never served. */
export interface CatalogState {
  readonly schemaVersion: 1;
  readonly kind: 'publisher-state';
  readonly vendor: string;
  /** The highest release number. */
  readonly release: number;
  /** All releases, oldest first. Like `channels`, it is absent in a tree that release 0.1.0 or 0.2.0 wrote. */
  readonly releases?: readonly ReleaseRecord[];
  readonly channels?: Readonly<Record<string, ChannelRecord>>;
  /** The releases that the hosts of each removed channel still have. */
  readonly removedChannels?: Readonly<Record<string, readonly number[]>>;
  /** Artifacts by package name and then by version. */
  readonly packages: Readonly<Record<string, Readonly<Record<string, PublishedArtifact>>>>;
  readonly yanked: readonly Revocation[];
  readonly revokedSerials: readonly string[];
  /** The `keyListDigest` of the key list used for this state, or null before the first publication. */
  readonly keys: string | null;
  /** The published `evidence.json` and Sigstore trusted root. Absent in a tree that release 0.1.0 wrote. */
  readonly evidence?: { readonly signed: SignedEvidence; readonly trustedRoot: string | null };
  /** Further files for the `targets` role to list, such as the list of installers. Each is JSON text, by file name. */
  readonly targets?: Readonly<Record<string, string>>;
}

/** Accepts an object whose values all have one shape. */
export function valuesOf<T>(shape: Shape<T>): Shape<Readonly<Record<string, T>>> {
  return (value): value is Record<string, T> => isObject(value) && Object.values(value).every(shape);
}

/**
 * Accepts any object, for a part that the publisher copies into a served document. A schema describes such a part, and
 * the self-check of each publication applies the schemas.
 */
function servedPart<T>(): Shape<T> {
  return (value): value is T => isObject(value);
}

const isTier = oneOf(...TIERS);
const digestFields = { size: count, sha512: isSha512Hex };
const isDigest = record<FileDigest>(digestFields);

const FACTS: readonly Shape<PackageFacts>[] = [
  record({ kind: oneOf('plugin'), mechanism: anyText, interfaceVersion: anyText }),
  record({ kind: oneOf('runtime'), entry: anyText, interfaceRange: anyText, node: anyText }),
  record({ kind: oneOf('library') }),
];

const summarized = {
  published: anyText,
  stage: oneOf('candidate', 'stable'),
  channels: optional(list(anyText)),
  stableOnly: optional((value) => value === true),
};

export const isVersionSummary = record<VersionSummary>({ ...summarized, tier: isTier, sha256: anyText });

export const isArtifact = record<PublishedArtifact>({
  entry: record<ArtifactEntry>({
    name: anyText,
    version: anyText,
    tarball: isDigest,
    files: list(record({ path: anyText, ...digestFields })),
    bundle: isDigest,
  }),
  facts: (facts): facts is PackageFacts => FACTS.some((shape) => shape(facts)),
  ...summarized,
  placement: optional(servedPart<Placement>()),
  shasum: optional(anyText),
  signedBy: anyText,
  npmSignature: record({ keyid: anyText, sig: anyText }),
  manifest: servedPart<JsonObject>(),
});

const isVersionAndTier = (value: unknown): value is readonly [string, TierId] =>
  Array.isArray(value) && anyText(value[0]) && isTier(value[1]);

export const isRelease = record<ReleaseRecord>({
  number: count,
  name: nullable(anyText),
  issued: anyText,
  publishedBy: optional(anyText),
  notes: nullable(isDigest),
  copyOf: nullable(count),
  parents: optional(list(count)),
  corrects: optional(list(count)),
  step: optional(count),
  retired: flag,
  ownTiers: flag,
  packages: valuesOf(isVersionAndTier),
  manifests: valuesOf(isDigest),
});

const isRollout = record<RolloutRecord>({
  release: count,
  earlier: list(count),
  percent: number,
  customers: list(anyText),
  salt: anyText,
  paused: flag,
  reason: nullable(anyText),
  dropped: optional(list(anyText)),
  changed: anyText,
});

const isRevocation = record<Revocation>({
  package: anyText,
  version: anyText,
  level: oneOf('hidden', 'warn', 'block', 'quarantine'),
  reason: anyText,
  replacement: nullable(anyText),
  at: anyText,
});

export const isCatalogState = record<CatalogState>({
  schemaVersion: (version) => version === 1,
  kind: oneOf('publisher-state'),
  vendor: anyText,
  release: count,
  releases: optional(list(isRelease)),
  channels: optional(valuesOf(record<ChannelRecord>({ release: count, rollout: nullable(isRollout) }))),
  removedChannels: optional(valuesOf(list(count))),
  packages: valuesOf(valuesOf(isArtifact)),
  yanked: list(isRevocation),
  revokedSerials: list(anyText),
  keys: nullable(anyText),
  evidence: optional(record({ signed: servedPart<SignedEvidence>(), trustedRoot: nullable(anyText) })),
  targets: optional(valuesOf(anyText)),
});
