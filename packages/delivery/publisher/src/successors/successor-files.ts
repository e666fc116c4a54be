/** @file Derives the sealed successors of replaced licenses from the license ledger. */
import { isHyperSyncError, toUtf8 } from '@hypersync/base';
import { labelOfEntry, parseLicenseKeys } from '@hypersync/entitlement';
import {
  parseSuccessorIndex,
  parseSuccessorShard,
  shardOf,
  successorPath,
  type FileDigest,
  type SuccessorIndex,
} from '@hypersync/manifest';
import type { Keyring } from '../keyring.ts';
import { readRecords } from '../licenses/records.ts';
import { digestOf, readListed } from '../releases/draft.ts';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { successorDigestIn, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { replacementsIn, sealReplacement } from './replacements.ts';

/** What the successors are derived from. The keys and the state are those after the change. */
export interface SuccessorRequest {
  readonly workspace: Workspace;
  readonly keyring: Keyring;
  readonly heads: TufHeads;
  readonly state: CatalogState;
  readonly now: number;
}

/** The successors of the next snapshot. */
export interface SuccessorFiles {
  /** The digest of the index. It is undefined if no license has a successor. */
  readonly digest: FileDigest | undefined;
  /** The shards that have changed, and then the index. */
  readonly files: readonly TreeFile[];
  /** What could not be published, and why. Such a problem must not hold up a revocation or a metadata renewal. */
  readonly problems: readonly Problem[];
}

interface Problem {
  /** The replaced license. It is absent if the problem concerns all of them. */
  readonly serial?: string;
  readonly message: string;
}

/**
 * Returns the files that make the published successors agree with the ledger. An entry that is already published is
 * kept, so only a new one needs the two tokens.
 */
export async function successorFiles(request: SuccessorRequest): Promise<SuccessorFiles> {
  const { workspace, heads } = request;
  const before = successorDigestIn(heads.snapshot);
  let replacements;
  try {
    replacements = replacementsIn(readRecords(workspace), request);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const withdraws = before !== undefined && revokesAccess(request);
    const outcome = withdraws
      ? 'No successor is published until the ledger is repaired and hyper-publish publish --renew has run.'
      : 'No successor was updated.';
    return {
      digest: withdraws ? undefined : before,
      files: [],
      problems: [{ message: `${outcome} ${thrown.message}` }],
    };
  }

  const published = readPublished(workspace, parseSuccessorIndex, before);
  const shards: Record<string, FileDigest> = {};
  const files: TreeFile[] = [];
  const problems: Problem[] = [];
  const sorted = replacements.toSorted((a, b) => (a.label < b.label ? -1 : 1));
  for (const [shard, wanted] of Map.groupBy(sorted, ({ label }) => shardOf(label))) {
    const old = readPublished(workspace, parseSuccessorShard, published?.shards[shard], shard);
    const sealed = new Map(old?.entries.map((entry) => [labelOfEntry(entry), entry]));
    const entries: string[] = [];
    for (const replacement of wanted) {
      try {
        entries.push(sealed.get(replacement.label) ?? (await sealReplacement(request, replacement)));
      } catch (thrown) {
        if (!isHyperSyncError(thrown)) throw thrown;
        const { serial } = replacement.replaced.terms;
        problems.push({ serial, message: `The successor of ${serial} is not published. ${thrown.message}` });
      }
    }
    if (entries.length === 0) continue;
    const bytes = toUtf8(JSON.stringify({ schemaVersion: 1, kind: 'successor-shard', entries }));
    const digest = digestOf(bytes);
    shards[shard] = digest;
    if (old === null || digest.sha512 !== published?.shards[shard]?.sha512)
      files.push({ path: `tuf/${successorPath(digest.sha512, shard)}`, bytes });
  }
  if (Object.keys(shards).length === 0) return { digest: undefined, files, problems };

  const bytes = toUtf8(JSON.stringify({ schemaVersion: 1, kind: 'successor-index', shards } satisfies SuccessorIndex));
  const digest = digestOf(bytes);
  if (published === null || digest.sha512 !== before?.sha512)
    files.push({ path: `tuf/${successorPath(digest.sha512)}`, bytes });
  return { digest, files, problems };
}

/** Like {@link successorFiles}, for a change that goes ahead in any case. It warns of the problems. */
export async function availableSuccessors(request: SuccessorRequest): Promise<SuccessorFiles> {
  const made = await successorFiles(request);
  if (made.problems.length > 0)
    request.workspace.onProgress({ step: 'warning:', detail: describeProblems(made.problems) });
  return made;
}

/** Gives the first problem, and counts the others. */
export function describeProblems([first, ...others]: readonly Problem[]): string {
  return `${first?.message}${others.length === 0 ? '' : ` Neither are ${others.length} more.`}`;
}

/** Checks whether a change revokes a license or a license key. Only the ledger tells which entries that concerns. */
function revokesAccess({ workspace: { paths, vendor }, heads, keyring, state }: SuccessorRequest): boolean {
  const sha512 = heads.targets?.targets['license-keys.json']?.hashes['sha512'] ?? '';
  const path = `tuf/targets/${sha512}.license-keys.json`;
  const { keys } = parseLicenseKeys(readListed({ tree: paths.tree, artifacts: [] }, path, sha512), path);
  return (
    keyring.records.some((key) => key.state === 'revoked' && keys.some(({ kid }) => kid === key.id)) ||
    !new Set(state.revokedSerials).isSubsetOf(new Set(readState(paths.tree, vendor).revokedSerials))
  );
}

/** Reads a published file. A missing or damaged one counts as absent, so that it is written again. */
function readPublished<T>(
  { paths }: Workspace,
  parse: (bytes: Uint8Array, source: string) => T,
  digest: FileDigest | undefined,
  shard?: string,
): T | null {
  if (digest === undefined) return null;
  const path = `tuf/${successorPath(digest.sha512, shard)}`;
  try {
    return parse(readListed({ tree: paths.tree, artifacts: [] }, path, digest.sha512), path);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}
