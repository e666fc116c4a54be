import { codes, HyperSyncError } from '@hypersync/base';
import { count, decode, record } from '@hypersync/base/shape';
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
  const kept = await fileMetadataStore(`${store.root}/trust`, environment.fs).read(name);
  // A damaged timestamp gives no version to compare with, and must not block the command that repairs it.
  const known = kept === null ? null : versionOf(kept);
  if (known === null || (versionOf(catalog.files().get(name)!) ?? 0) >= known) return;
  throw new HyperSyncError(
    codes.installationLocked,
    'Another command fetched a newer catalog while this one was running.',
    {
      hint: 'Run the command again.',
    },
  );
}

const TIMESTAMP = record<{ signed: { version: number } }>({ signed: record({ version: count }) });

/** Returns the version of a TUF timestamp, or null if the bytes are not a timestamp. */
function versionOf(bytes: Uint8Array): number | null {
  return decode(bytes, TIMESTAMP)?.signed.version ?? null;
}
