import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { Metadata, MetadataKind } from '@tufjs/models';
import { changeCatalog } from '../publication/change-catalog.ts';
import { readBounded } from '../durable-files.ts';
import type { KeyRecord } from '../keyring.ts';
import { readState } from '../tree/catalog-state.ts';
import { stateFiles } from '../tree/state-files.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { readHeads, requirePublished, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { openCeremony, type Ceremony, type CeremonyFile } from './ceremony-file.ts';
import { OFFLINE_ROLES, withDeferral, type OfflineRole, type PlannedBundle } from './deferral.ts';
import { baseDigest, roleOf, writePending, type PendingChange } from './pending-change.ts';
import { RESERVATION_MARGIN_MS, type Reservations } from './reservations.ts';

/**
 * Runs `change` without writing to the tree, and keeps its files in the workspace until they are signed.
 * @throws HS-1002 if the change needs neither the root nor the targets keys.
 */
export async function startCeremony(
  workspace: Workspace,
  change: (deferred: Workspace) => Promise<unknown>,
): Promise<Ceremony> {
  const { tree } = workspace.paths;
  let pending = null as PendingChange | null;
  const stage = (files: readonly TreeFile[], keys: readonly KeyRecord[]): void => {
    const ceremony = ceremonyFor(tree, files);
    const opened = openCeremony(ceremony);
    pending = { base: baseDigest(workspace), ceremony, keys, files, reserved: reservationsOf(opened) };
    // A recovery gets no base state, which rules out a merge. A merge would renumber the online roles, and so undo the
    // skipped versions.
    const skipsVersions = (opened.proposed.targets?.signed.version ?? 0) > (readHeads(tree).targets?.version ?? 0) + 1;
    if (skipsVersions) return;
    const base = stateFiles(readState(tree, workspace.vendor)).map(({ path, bytes }) => [path, fromUtf8(bytes)]);
    pending = { ...pending, baseFiles: Object.fromEntries(base) };
  };
  const stageBundle = (bundle: PlannedBundle, contents: ReadonlyMap<string, Uint8Array>): void => {
    const files = [...contents].map(([path, bytes]) => ({ path, bytes }));
    pending = { base: baseDigest(workspace), ceremony: bundleCeremonyFor(files), keys: [], files, bundle };
  };
  await change(withDeferral(workspace, { stage, stageBundle }));
  if (pending === null || Object.keys(pending.ceremony.proposed).length === 0) {
    throw new HyperSyncError(codes.invalidUsage, 'This command needs no signature from the root or targets keys.', {
      hint: 'Nothing was changed. Run the command without a ceremony.',
    });
  }
  const ceremony = openCeremony(pending.ceremony);
  writePending(workspace, pending);
  return ceremony;
}

/** Renews the root and the targets metadata, whether or not they are due. */
export async function renewOfflineRoles(workspace: Workspace, passphrase: Secret | null): Promise<void> {
  await changeCatalog(workspace, passphrase, {}, async (state, { heads }) => {
    requirePublished(heads);
    const rootVersion = (heads.root?.document.signed.version ?? 0) + 1;
    return { state, artifacts: [], isMetadataRenewal: true, rootVersion, resign: new Map([['targets', []]]) };
  });
}

function reservationsOf({ current, proposed }: Ceremony): Reservations {
  const reserved: Partial<Record<OfflineRole, number>> = {};
  for (const role of OFFLINE_ROLES) {
    const expires = current[role]?.signed.expires;
    if (proposed[role] !== undefined && expires !== undefined)
      reserved[role] = Date.parse(expires) - RESERVATION_MARGIN_MS;
  }
  return reserved;
}

/** Takes the documents from the bundle itself, because the tree may have changed since it was read. */
function bundleCeremonyFor(files: readonly TreeFile[]): CeremonyFile {
  const texts = (pattern: RegExp): string[] =>
    files
      .filter(({ path }) => pattern.test(path))
      .toSorted((a, b) => a.path.localeCompare(b.path, 'en', { numeric: true }))
      .map(({ bytes }) => fromUtf8(bytes));
  // `openCeremony` refuses an empty text, so a bundle that lacks either document starts no ceremony.
  const [targets = ''] = texts(/^tuf\/metadata\/\d+\.targets\.json$/);
  const [permit = ''] = texts(/^tuf\/offline-permit\.json$/);
  const roots = texts(/^tuf\/metadata\/\d+\.root\.json$/);
  const contents = texts(/^tuf\/(targets\/(?!successors)|metadata\/(timestamp|\d+\.snapshot)\.json$)/);
  return {
    schemaVersion: 1,
    kind: 'ceremony-file',
    id: newId(),
    roots,
    targets,
    contents,
    proposed: { targets: permit },
  };
}

function isSignedUnder({ root }: TufHeads, targets: string): boolean {
  if (root === null) return false;
  try {
    root.document.verifyDelegate('targets', Metadata.fromJSON(MetadataKind.Targets, JSON.parse(targets)));
    return true;
  } catch {
    // The block does no I/O, so any error means that the root's targets keys have not signed this text.
    return false;
  }
}

function newId(): string {
  return randomBytes(8).toString('hex');
}

function ceremonyFor(tree: string, files: readonly TreeFile[]): CeremonyFile {
  const text = (path: string): string => {
    const bytes =
      files.find((file) => file.path === path)?.bytes ?? readBounded(join(tree, path), LIMITS.tufTargetsBytes);
    if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${join(tree, path)} is missing.`);
    return fromUtf8(bytes);
  };
  const heads = readHeads(tree);
  const length = heads.root?.document.signed.version ?? 0;
  const roots = Array.from({ length }, (_, index) => text(`tuf/metadata/${index + 1}.root.json`));
  const published = heads.targets === null ? null : text(`tuf/metadata/${heads.targets.version}.targets.json`);
  // A recovery may have imported a root with other targets keys. The holders then see the proposal in full.
  const targets = published !== null && isSignedUnder(heads, published) ? published : null;
  const proposed: Record<string, string> = {};
  for (const role of OFFLINE_ROLES) {
    const file = files.find((one) => roleOf(one) === role);
    if (file !== undefined) proposed[role] = fromUtf8(file.bytes);
  }
  const contents = [targets, proposed['targets']]
    .flatMap((json) =>
      json ? Object.values(Metadata.fromJSON(MetadataKind.Targets, JSON.parse(json)).signed.targets) : [],
    )
    .map(({ path, hashes }) => text(`tuf/targets/${hashes['sha512']}.${path}`));
  const id = newId();
  return { schemaVersion: 1, kind: 'ceremony-file', id, roots, targets, contents: [...new Set(contents)], proposed };
}
