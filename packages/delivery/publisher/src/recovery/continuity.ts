/** @file Refuses to sign in a workspace whose parts were restored from different times. */
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import { anyText, decode, isObject, record } from '@hypersync/base/shape';
import { isTracked } from '../clone/git.ts';
import { readBounded, writeDurably } from '../durable-files.ts';
import { keyListDigest, type KeyRecord } from '../keyring.ts';
import { type CatalogState } from '../tree/catalog-state.ts';
import type { TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { publishedKeys, rolesAhead, withPublishedKeys } from './published-keys.ts';

/** The SHA-512 of each tarball that was published and then lost with the tree, by `name@version`. */
export type LostVersions = Readonly<Record<string, string>>;

const LOST_VERSIONS = 'lost-versions.json';
const LOST_VERSIONS_FILE = record<{ versions: LostVersions }>({
  versions: (value): value is LostVersions => isObject(value) && Object.values(value).every(anyText),
});
const CLONE_HINT =
  'Nothing was changed. Pull the latest commit, and use keys/ as the last rotation left it. If either is lost, run hyper-publish recover, with --from and the tree that hosts were served last.';

/**
 * Checks that the key list is the one that the tree was signed with. An older list would put revoked keys back into
 * use, and a newer one shows that hosts have seen later versions than the tree has.
 * @throws HS-1745 if it is not.
 */
export function checkKeysMatchTree(
  workspace: Workspace,
  records: readonly KeyRecord[],
  { heads, state, now }: { readonly heads: TufHeads; readonly state: CatalogState; readonly now: number },
): void {
  if (heads.root === null) return;
  const { paths } = workspace;
  const target = (name: string): Uint8Array | undefined => {
    const path = join(paths.tree, 'tuf', 'targets', `${heads.targets?.targets[name]?.hashes['sha512']}.${name}`);
    return readBounded(path, LIMITS.policyBytes) ?? undefined;
  };
  // The digest also differs after a harmless edit, such as a new module path, so a difference only triggers the full
  // comparison.
  const isSameList = state.keys === keyListDigest(records);
  const published = publishedKeys({
    root: heads.root.document.signed,
    ...(!isSameList && {
      targets: heads.targets ?? undefined,
      policy: target('policy.json'),
      licenseKeys: target('license-keys.json'),
      evidence: state.evidence?.signed,
    }),
  });
  const outdated = withPublishedKeys(records, published, now).filter((record) => !records.includes(record));
  const ahead = rolesAhead(records, published);
  if (outdated.length === 0 && ahead.length === 0) return;
  const roles = [...new Set([...outdated.map(({ role }) => role), ...ahead])].join(', ');
  const age = outdated.length > 0 ? 'older' : 'newer';
  throw new HyperSyncError(
    codes.workspaceOutdated,
    `The key list in ${paths.keys} is ${age} than the tree in ${paths.tree}. The keys of these roles differ: ${roles}.`,
    isTracked(workspace) ? { hint: CLONE_HINT } : {},
  );
}

/** Throws HS-1703 if a state gives other bytes to a version that hosts have installed from a lost tree. */
export function checkLostVersions({ directory }: Workspace, state: CatalogState): void {
  const lost = readLostVersions(directory);
  for (const [id, sha512] of Object.entries(lost)) {
    const cut = id.lastIndexOf('@');
    const published = state.packages[id.slice(0, cut)]?.[id.slice(cut + 1)];
    if (published === undefined || published.entry.tarball.sha512 === sha512) continue;
    throw new HyperSyncError(
      codes.versionImmutable,
      `${id} was published with other content before the tree was lost.`,
      {
        hint: 'Build it from the same sources as before, or delete its files from builds/ and use a higher version.',
      },
    );
  }
}

/** Adds versions to the workspace's `lost-versions.json`, which {@link checkLostVersions} reads. */
export function recordLostVersions({ directory }: Workspace, versions: LostVersions): void {
  const all = { ...readLostVersions(directory), ...versions };
  const stored = { schemaVersion: 1, kind: 'lost-versions', versions: all };
  writeDurably(join(directory, LOST_VERSIONS), toUtf8(`${JSON.stringify(stored, null, 2)}\n`));
}

function readLostVersions(directory: string): LostVersions {
  const path = join(directory, LOST_VERSIONS);
  const bytes = readBounded(path, LIMITS.manifestBytes);
  if (bytes === null) return {};
  const stored = decode(bytes, LOST_VERSIONS_FILE, LIMITS.manifestBytes);
  if (stored !== null) return stored.versions;
  const hint = 'Restore it from a backup. If you delete it, do not reuse the version numbers that it listed.';
  throw new HyperSyncError(codes.notAWorkspace, `${path} is damaged.`, { hint });
}
