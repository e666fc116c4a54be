import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import type { RevocationList } from '@hypersync/manifest';
import { fileMetadataStore, keepRefresh, newestCatalog } from '@hypersync/store';
import type { TrustedCatalog } from '@hypersync/trust';
import { isFileFailure } from '../error-kinds.ts';
import { anchorOf, type Context, type InstallationContext } from '../context.ts';

/** Saves the refreshed catalog for {@link newestRevocations}. */
export async function noteRefresh({ environment, store }: Context, catalog: TrustedCatalog): Promise<void> {
  if (store.state().current === null) return;
  try {
    await keepRefresh(environment.fs, store.root, catalog);
  } catch (thrown) {
    // The user may have read-only access to the installation, and the command does not depend on the saved copy.
    if (!isFileFailure(thrown)) throw thrown;
  }
}

/** Returns the newest catalog stored on this host that verifies against the trust anchor, or null if none does. */
export function storedCatalog(context: InstallationContext): Promise<TrustedCatalog | null> {
  return newestCatalog({ root: context.store.root, anchor: anchorOf(context), fs: context.environment.fs });
}

/** Returns the newest revocation list that this host has seen, or null if no stored catalog verifies. */
export async function newestRevocations(context: Context): Promise<RevocationList | null> {
  return (await storedCatalog(context))?.revocations ?? null;
}

/**
 * Throws HS-1502 if another command stored a newer catalog after this one was fetched, because applying the older one
 * could undo a revocation. Call it while holding the installation lock.
 */
export async function refuseOldCatalog(
  { environment, store }: InstallationContext,
  catalog: Pick<TrustedCatalog, 'files'>,
): Promise<void> {
  const name = 'timestamp.json';
  const versionOf = (bytes: Uint8Array): number =>
    (JSON.parse(fromUtf8(bytes)) as { readonly signed: { readonly version: number } }).signed.version;
  let known: number;
  try {
    const kept = await fileMetadataStore(`${store.root}/trust`, environment.fs).read(name);
    if (kept === null) return;
    known = versionOf(kept);
  } catch {
    // A timestamp that cannot be read or parsed gives no version to compare with, and must not block a repair.
    return;
  }
  if (versionOf(catalog.files().get(name)!) >= known) return;
  throw new HyperSyncError(
    codes.installationLocked,
    'Another command fetched a newer catalog while this one was running.',
    {
      hint: 'Run the command again.',
    },
  );
}
