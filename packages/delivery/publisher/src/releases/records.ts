/** @file What the publisher's state records about releases and channels. */
import type { FileDigest, TierId } from '@hypersync/manifest';

/**
 * One release. Its contents never change. The digests in `manifests` change only when a revoked key's signatures are
 * replaced.
 */
export interface ReleaseRecord {
  readonly number: number;
  readonly name: string | null;
  readonly issued: string;
  /** Who made it. It is not published, and releases up to 0.5.0 did not record it. */
  readonly publishedBy?: string;
  readonly notes: FileDigest | null;
  /** The earlier release that has the same contents. */
  readonly copyOf: number | null;
  /** The base, and then the release whose changes were merged into it. Release 0.3.0 did not record them. */
  readonly parents?: readonly number[];
  /** The releases that this release has replaced during a rollout. Their names then refer to this release. */
  readonly corrects?: readonly number[];
  /** Set for a required release: what hosts install for it, which is this release or a corrected successor. */
  readonly step?: number;
  readonly retired: boolean;
  /** Whether the vendor's `manifests/` decided the tiers, rather than the catalog entry of each version. */
  readonly ownTiers: boolean;
  /** The version and the lowest tier of each package, by name. */
  readonly packages: Readonly<Record<string, readonly [version: string, tier: TierId]>>;
  readonly manifests: Readonly<Partial<Record<TierId, FileDigest>>>;
}

/** A channel's open rollout, including the fields that are not published. */
export interface RolloutRecord {
  readonly release: number;
  /** The releases that recalls and hotfixes have replaced in this rollout, oldest first. */
  readonly earlier: readonly number[];
  readonly percent: number;
  /** The names of the customers that are included. Only their salted hashes are published. */
  readonly customers: readonly string[];
  readonly salt: string;
  readonly paused: boolean;
  /** Why the rollout is paused. It is not published. */
  readonly reason: string | null;
  /** The fixes of the channel's release that the vendor has agreed to drop. */
  readonly dropped?: readonly string[];
  /** The time of the last step. */
  readonly changed: string;
}

/** The releases that a channel points to. */
export interface ChannelRecord {
  /** The release of every host that the rollout does not include. */
  readonly release: number;
  readonly rollout: RolloutRecord | null;
}
