import type { Secret } from '@hypersync/registry-client';
import {
  changeCatalog,
  type CatalogChange,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from '../publication/change-catalog.ts';
import { requirePublished } from '../tree/tuf-author.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Changes only which releases hosts get. It needs the online keys alone, even if new Sigstore settings are waiting for
 * the next publication.
 */
export function changeReleases(
  workspace: Workspace,
  passphrase: Secret | null,
  options: ChangeOptions,
  change: (state: CatalogState, context: ChangeContext) => CatalogChange | Promise<CatalogChange>,
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (state, context) => {
    requirePublished(context.heads);
    return { ...(await change(state, context)), keepsEvidence: true };
  });
}
