import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { replacedSerials, type LicenseRecord } from '../licenses/records.ts';
import { changeCatalog } from '../publication/change-catalog.ts';
import { readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { describeProblems, successorFiles } from './successor-files.ts';

/**
 * Publishes a license that was just issued to the holders of those that it replaces. It needs only the online keys.
 * Before the first publication it does nothing, because that publication includes the successors.
 * @throws The error of the publication, which says that the license itself is issued.
 */
export async function publishSuccessor(workspace: Workspace, passphrase: Secret, issued: LicenseRecord): Promise<void> {
  const replaced = replacedSerials(issued);
  if (replaced.length === 0 || readHeads(workspace.paths.tree).timestamp === null) return;
  try {
    await changeCatalog(workspace, passphrase, {}, async (state, context) => {
      const successors = await successorFiles({ ...context, workspace, state });
      const own = successors.problems.filter(({ serial }) => serial === undefined || replaced.includes(serial));
      if (own.length > 0) throw new HyperSyncError(codes.licenseRecordDamaged, describeProblems(own));
      return { state, artifacts: [], isMetadataRenewal: true, keepsEvidence: true, successors };
    });
  } catch (cause) {
    if (!isHyperSyncError(cause)) throw cause;
    const message = `${issued.terms.serial} is issued, but hosts cannot fetch it yet. ${cause.message}`;
    const hint = `${cause.hint} Then run hyper-publish publish --renew, which also publishes successors.`;
    throw new HyperSyncError(cause.code, message, { hint, details: cause.details, cause });
  }
}
