/** @file Derives each tier's signed release index, and its pages, from the state. */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { fromUtf8, LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import {
  customerHash,
  pageOf,
  RELEASE_PATHS,
  type Channel,
  type FileDigest,
  type ReleaseEntry,
  type ReleaseIndex,
  type TierId,
} from '@hypersync/manifest';
import { signable } from '@hypersync/trust';
import { readBounded } from '../durable-files.ts';
import type { Signer } from '../signer.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { signDocument } from '../tree/tuf-author.ts';
import { digestOf } from './draft.ts';
import { isStableOnly, stableNumber } from './history.ts';
import type { ChannelRecord } from './records.ts';

/** The tier whose index {@link indexFiles} derives, and how to sign it. */
export interface IndexRequest {
  readonly tree: string;
  readonly state: CatalogState;
  readonly tier: TierId;
  /** The version of the snapshot that will list the index. It serves as the version of the index. */
  readonly version: number;
  /** The published index. It is kept if its content is current. Pass undefined to sign it again in any case. */
  readonly published: FileDigest | undefined;
  readonly signers: () => readonly Signer[];
}

/** Returns the digest of a tier's index, and the files that are new. */
export async function indexFiles(request: IndexRequest): Promise<{ digest: FileDigest; files: readonly TreeFile[] }> {
  const { state, tier, version, published } = request;
  const entries = entriesOf(state, tier);
  const pages = [...Map.groupBy(entries, ({ number }) => pageOf(number))].map(([page, releases]) => {
    const bytes = toUtf8(JSON.stringify({ schemaVersion: 1, kind: 'release-page', releases }));
    return { listing: { page, ...digestOf(bytes) }, bytes };
  });
  const numbers = new Set(entries.map(({ number }) => number));
  const channels = Object.entries(state.channels ?? {}).map(
    ([name, channel]) => [name, channelOf(channel, numbers, stableNumber(state))] as const,
  );
  const current = new Set(channels.flatMap(([, { release, rollout }]) => [release, rollout?.release]));
  const index: ReleaseIndex = {
    _type: 'release-index',
    tier,
    version,
    latest: state.release,
    channels: Object.fromEntries(channels),
    current: entries.filter(({ number }) => current.has(number)),
    pages: pages.map(({ listing }) => listing),
  };
  const old = readIndex(request);
  if (published !== undefined && isDeepStrictEqual({ ...old, version }, JSON.parse(JSON.stringify(index))))
    return { digest: published, files: [] };
  const bytes = await signDocument(signable(index), request.signers());
  const digest = digestOf(bytes);
  const files = pages
    .filter(({ listing }) => old?.pages.some(({ sha512 }) => sha512 === listing.sha512) !== true)
    .map((page) => ({
      path: `tuf/${RELEASE_PATHS.page(tier, page.listing.sha512, page.listing.page)}`,
      bytes: page.bytes,
    }));
  return { digest, files: [...files, { path: `tuf/${RELEASE_PATHS.index(tier, digest.sha512)}`, bytes }] };
}

function entriesOf(state: CatalogState, tier: TierId): readonly ReleaseEntry[] {
  return (state.releases ?? []).flatMap((record): ReleaseEntry[] => {
    const { number, name, issued, copyOf, retired, notes, manifests } = record;
    const manifest = manifests[tier];
    if (manifest === undefined) return [];
    const availability = isStableOnly(state, record) ? 'stable-only' : 'available';
    // The fields have a fixed order, so that an unchanged page keeps its digest.
    const ordered = ({ size, sha512 }: FileDigest): FileDigest => ({ size, sha512 });
    return [
      {
        number,
        name,
        issued,
        copyOf,
        state: retired ? 'retired' : availability,
        manifest: ordered(manifest),
        notes: notes && ordered(notes),
      },
    ];
  });
}

/**
 * Returns a channel as one tier sees it. If the channel's release predates the tier, the tier gets the release of
 * `stable` instead.
 */
function channelOf(channel: ChannelRecord, numbers: ReadonlySet<number>, stable: number): Channel {
  const release = numbers.has(channel.release) ? channel.release : stable;
  if (channel.rollout === null || !numbers.has(channel.rollout.release)) return { release, rollout: null };
  const { earlier, percent, salt, paused } = channel.rollout;
  const customers = channel.rollout.customers.map((customer) => customerHash(salt, customer)).sort();
  return { release, rollout: { release: channel.rollout.release, earlier, percent, salt, customers, paused } };
}

/** Reads the published index. A missing or damaged one counts as absent, so that the next change replaces it. */
function readIndex({ tree, tier, published }: IndexRequest): ReleaseIndex | null {
  if (published === undefined) return null;
  const bytes = readBounded(join(tree, 'tuf', RELEASE_PATHS.index(tier, published.sha512)), LIMITS.manifestBytes);
  if (bytes === null || sha512Hex(bytes) !== published.sha512) return null;
  // The digest shows that these are the bytes that the publisher wrote.
  return (JSON.parse(fromUtf8(bytes)) as { readonly signed: ReleaseIndex }).signed;
}
