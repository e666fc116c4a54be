/**
 * @file The signed list of a tier's channels and releases. The tier's key signs the index, and the snapshot lists it in
 * its custom field `releases`. The index lists pages, and each page lists the manifests and notes of 50 releases.
 */
import type { Sha512Hex } from '@hypersync/base';
import { checkSchema } from '../check-schema.ts';
import { INSTALLATION_VALIDATORS } from '../generated/installation-validators.mjs';
import { readInstallationDocument } from '../read-installation-document.ts';
import type { TierId } from '../tier.ts';

/** The channel that hosts follow by default. It is the only one that installers of 0.1.0 and 0.2.0 see. */
export const STABLE = 'stable';

/** The length in bytes and the digest by which signed metadata lists a file. */
export interface FileDigest {
  readonly size: number;
  readonly sha512: Sha512Hex;
}

/** One release of one tier. */
export interface ReleaseEntry {
  readonly number: number;
  readonly name: string | null;
  readonly issued: string;
  /** The earlier release that has the same contents. */
  readonly copyOf: number | null;
  /** A release is `stable-only` if its runtime can load nothing but the manifest that the tier's TUF role lists. */
  readonly state: 'available' | 'stable-only' | 'retired';
  readonly manifest: FileDigest;
  readonly notes: FileDigest | null;
}

/** A release that only some of a channel's hosts get. */
export interface Rollout {
  readonly release: number;
  /** The releases that recalls have replaced in this rollout, oldest first. */
  readonly earlier: readonly number[];
  readonly percent: number;
  readonly salt: string;
  /** The `customerHash` of each customer that is included by name. */
  readonly customers: readonly string[];
  readonly paused: boolean;
}

/** The releases that a channel offers. */
export interface Channel {
  /** The release of every host that the rollout does not include. */
  readonly release: number;
  readonly rollout: Rollout | null;
}

/** The signed part of a tier's index. */
export interface ReleaseIndex {
  /** No TUF role has this type, so an index and a tier's role cannot be mistaken for each other. */
  readonly _type: 'release-index';
  readonly tier: TierId;
  /** A counter that increases with every change of the index. */
  readonly version: number;
  /**
   * The vendor's highest release number. The minimum release of a license or trust anchor is compared with this number.
   */
  readonly latest: number;
  readonly channels: Readonly<Record<string, Channel>>;
  /** The releases that the channels point to, so that following a channel needs no page. */
  readonly current: readonly ReleaseEntry[];
  readonly pages: readonly (FileDigest & { readonly page: number })[];
}

/** One page of a tier's list of releases. */
export interface ReleasePage {
  readonly schemaVersion: 1;
  readonly kind: 'release-page';
  readonly releases: readonly ReleaseEntry[];
}

const RELEASES_PER_PAGE = 50;

/** The size limit of release notes, in bytes of UTF-8. */
export const MAX_NOTES_BYTES = 16 * 1024;

/** Returns the page that lists a release. */
export function pageOf(release: number): number {
  return Math.ceil(release / RELEASES_PER_PAGE);
}

/** The paths of the release files in the TUF repository. */
export const RELEASE_PATHS = {
  index: (tier: TierId, sha512: string): string => `targets/${tier}/${sha512}.releases.json`,
  page: (tier: TierId, sha512: string, page: number): string => `targets/${tier}/${sha512}.releases-${page}.json`,
  manifest: (tier: TierId, sha512: string): string => `targets/${tier}/${sha512}.manifest.json`,
  /** The file holds the notes as one JSON string. */
  notes: (tier: TierId, sha512: string): string => `targets/${tier}/${sha512}.notes.json`,
} as const;

/** Shortens the digest in a path, so that it fits into a ustar header and still differs between releases. */
export function withShortDigest(path: string): string {
  return path.replace(/\/([0-9a-f]{32})[0-9a-f]{96}\./, '/$1.');
}

/** Checks the signed part of an index. @throws HS-1103. */
export function checkReleaseIndex(value: unknown, source: string): ReleaseIndex {
  checkSchema(INSTALLATION_VALIDATORS['release-index'], value, { schema: 'release-index', source });
  return value as ReleaseIndex;
}

/** Parses and validates a page. The caller checks its digest against the index. */
export function parseReleasePage(bytes: Uint8Array, source: string): ReleasePage {
  return readInstallationDocument('release-page', bytes, source) as ReleasePage;
}

/** Returns the number in a text that names a release by number, or null if the text is a name. */
export function releaseNumberIn(text: string): number | null {
  return /^\d{1,9}$/.test(text) ? Number(text) : null;
}

/** Formats a release for people, as in `7 (2027.1)`. */
export function releaseLabel({ number, name }: Pick<ReleaseEntry, 'number' | 'name'>): string {
  return name === null ? String(number) : `${number} (${name})`;
}
