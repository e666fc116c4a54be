/** @file Finishes a ceremony after the online keys have changed releases or channels. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { RevocationList } from '@hypersync/manifest';
import { isTufRole, type KeyRole, type Keyring } from '../keyring.ts';
import type { ChangeContext } from '../publication/change-catalog.ts';
import type { Signer } from '../signer.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { metaOf, snapshotDocument, indexDigestsIn, successorDigestIn, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { Ceremony } from './ceremony-file.ts';
import { isOfflineRole } from './deferral.ts';
import { deriveFiles, withRecallsAsListed } from './derive.ts';
import { mergeState } from './merge-state.ts';
import { roleOf } from './pending-change.ts';
import { signersOf } from './rebase.ts';

/** A ceremony's change after the holders have signed it. */
export interface SignedChange {
  readonly ceremony: Ceremony;
  /** The state at the start. It is unknown for a ceremony that release 0.2.0 started. */
  readonly base: CatalogState | undefined;
  readonly state: CatalogState;
  /** The keys after the change. */
  readonly keyring: Keyring;
  /** The prepared files, with the holders' signatures. */
  readonly files: readonly TreeFile[];
}

/** The prepared files that depend on neither channels nor licenses: packages, installers and most targets. */
const CONTENT =
  /^(packages\/.+\/-\/|installers\/|tuf\/targets\/(?!.*\.(releases(-\d+)?|successors(-[a-p]{2})?)\.json$))/;

/**
 * Merges a ceremony's state into the current one, and signs the online roles for the result.
 * @throws HS-1742 if the changes conflict, or the holders' signatures do not cover the result.
 */
export async function mergeChange(
  workspace: Workspace,
  { ceremony, base, state: prepared, keyring, files }: SignedChange,
  context: ChangeContext,
): Promise<{ readonly state: CatalogState; readonly files: readonly TreeFile[] }> {
  const replacesPackageKey = keyring.records.some(
    ({ id, role, state }) =>
      !isTufRole(role) &&
      role !== 'licenses' &&
      !context.keyring.records.some((old) => old.id === id && old.state === state),
  );
  const draft = base === undefined ? null : mergeState(context.draft, { base, prepared, replacesPackageKey });
  if (draft === null) throw conflict();
  const resign = new Map<KeyRole, readonly Signer[]>();
  for (const file of files) {
    const role = roleOf(file);
    if (role !== undefined && !isOfflineRole(role)) resign.set(role as KeyRole, signersOf(file, keyring));
  }
  const targets = files.filter((file) => roleOf(file) === 'targets');
  const derived = await deriveFiles({
    workspace,
    keyring: withoutOfflineKeys(keyring),
    heads: withSignedTargets(context, ceremony, targets[0]),
    state: withRecallsAsListed(draft.state, signedRecalls(ceremony)),
    artifacts: [...files.filter(({ path }) => CONTENT.test(path)), ...draft.artifacts, ...targets],
    now: context.now,
    resign,
  });
  return { state: draft.state, files: [...derived, ...files.filter((file) => roleOf(file) === 'root')] };
}

function signedRecalls({ current, proposed, contents }: Ceremony): CatalogState['yanked'] {
  const listed = (proposed.targets ?? current.targets)?.signed.targets['revocations.json'];
  return (contents.get(listed?.hashes['sha512'] ?? '') as RevocationList | undefined)?.yanked ?? [];
}

/** Returns the heads as if the holders' targets metadata were published, so that it is kept if it fits the state. */
function withSignedTargets({ heads, now }: ChangeContext, { proposed }: Ceremony, file?: TreeFile): TufHeads {
  const { snapshot } = heads;
  if (proposed.targets === undefined || file === undefined || snapshot === null) return heads;
  const targets = proposed.targets.signed;
  const meta = { ...snapshot.meta, 'targets.json': metaOf(targets.version, file.bytes) };
  const listed = [indexDigestsIn(snapshot), successorDigestIn(snapshot)] as const;
  return { ...heads, targets, snapshot: snapshotDocument(snapshot.version, meta, now, ...listed) };
}

/**
 * Returns a keyring that refuses to sign with the root and targets keys. Even if their files are mounted, these keys
 * must sign only what the holders have seen.
 */
function withoutOfflineKeys(keyring: Keyring): Keyring {
  return {
    ...keyring,
    missingOf: (role) => (isOfflineRole(role) ? [`the ${role} keys`] : keyring.missingOf(role)),
    signersOf: (role) => {
      if (isOfflineRole(role)) throw conflict();
      return keyring.signersOf(role);
    },
  };
}

function conflict(): HyperSyncError {
  return new HyperSyncError(
    codes.ceremonyStale,
    'The keys, the packages or the channels have changed since the ceremony started, in a way that conflicts with it.',
  );
}
