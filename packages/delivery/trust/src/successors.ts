/** @file Fetches the sealed successors of licenses, and verifies them against the snapshot. */
import { codes, HyperSyncError, isHyperSyncError, isSha512Hex, LIMITS, type ErrorCode } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import {
  parseSuccessorIndex,
  parseSuccessorShard,
  shardOf,
  successorFileName,
  successorPath,
  SUCCESSORS_FIELD,
  type FileDigest,
  type SuccessorIndex,
} from '@hypersync/manifest';
import type { TrustedState } from './client-workflow.ts';
import { isCounter } from './high-water-marks.ts';
import type { MetadataFetcher } from './metadata-fetcher.ts';
import { withTrustError } from './trust-error.ts';
import { malformed } from './tuf-documents.ts';

/** The sealed successors that a snapshot vouches for. Their files are cached, but are not files of the catalog. */
export interface SealedSuccessors {
  /**
   * Returns the entries of the shard in which a name is filed.
   * @throws HS-12xx if the source withholds or has altered the index or the shard.
   */
  readonly entriesNear: (name: string) => Promise<readonly string[]>;
  /** Fetches and verifies every file, as a bundle needs them for the license of any host. */
  readonly loadAll: () => Promise<void>;
}

const PARALLEL_REQUESTS = 8;
const WITHHELD: readonly ErrorCode[] = [codes.metadataMissing, codes.invalidOfflineBundle];
const WITHHELD_HINT =
  'If your vendor has just published, run the command again. Every source must carry the renewals of licenses, which programs up to 0.5.0 leave out. Create the bundle again with this version of hyper-install, or ask your vendor to update the registry or the mirror.';

/** Opens the successors of a snapshot. Nothing is fetched before the first call. */
export function sealedSuccessors({ snapshot }: TrustedState, fetcher: MetadataFetcher): SealedSuccessors {
  const load = async <T>(parse: (bytes: Uint8Array, source: string) => T, digest: FileDigest, shard?: string) => {
    const [localName, path] = [successorFileName(shard), successorPath(digest.sha512, shard)];
    const listing = { length: digest.size, sha512: digest.sha512 };
    const bytes = await fetcher.listed({ localName, path, listing, maxBytes: LIMITS.manifestBytes }).catch(explain);
    const document = withTrustError(codes.malformedMetadata, localName, () => parse(bytes, localName));
    await fetcher.keep(localName, bytes);
    return document;
  };
  let index: SuccessorIndex | undefined;
  const listedShards = async (): Promise<SuccessorIndex['shards']> => {
    const digest = listedIndex(snapshot.signed.unrecognizedFields[SUCCESSORS_FIELD]);
    return digest === null ? {} : (index ??= await load(parseSuccessorIndex, digest)).shards;
  };
  const shards = new Map<string, readonly string[]>();
  const entriesOf = async (shard: string): Promise<readonly string[]> => {
    const digest = (await listedShards())[shard];
    if (digest === undefined) return [];
    const entries = shards.get(shard) ?? (await load(parseSuccessorShard, digest, shard)).entries;
    shards.set(shard, entries);
    return entries;
  };
  return {
    entriesNear: (name) => entriesOf(shardOf(name)),
    loadAll: async () => {
      const waiting = Object.keys(await listedShards()).values();
      const work = async (): Promise<void> => {
        for (const shard of waiting) await entriesOf(shard);
      };
      await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
    },
  };
}

function listedIndex(digest: unknown): FileDigest | null {
  if (digest === undefined) return null;
  if (isObject(digest) && isCounter(digest['size']) && isSha512Hex(digest['sha512']))
    return { size: digest['size'], sha512: digest['sha512'] };
  throw malformed('snapshot.json', 'lists the successors of licenses without a length and a SHA-512 digest');
}

function explain(cause: unknown): never {
  if (!isHyperSyncError(cause) || !WITHHELD.includes(cause.code)) throw cause;
  throw new HyperSyncError(cause.code, cause.message, { hint: WITHHELD_HINT, details: cause.details, cause });
}
