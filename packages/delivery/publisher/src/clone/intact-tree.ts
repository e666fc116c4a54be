import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { STATE_PATH } from '../tree/catalog-state.ts';
import { isInterrupted } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { findConvertedFile } from './git.ts';

/**
 * Checks that a copy of the workspace has brought its tree along unchanged. A tree without its state would pass for one
 * in which nothing is published or revoked.
 * @throws HS-1710 if a part is missing, or HS-1754 if Git has converted line ends.
 */
export function checkTreeIntact(workspace: Workspace): void {
  const { tree } = workspace.paths;
  const has = (path: string): boolean => pathExists(join(tree, path));
  const published = ['tuf/metadata/timestamp.json', 'registry.json'];
  const isPublished = published.some(has) && !isInterrupted(tree);
  const needed = ['tuf/metadata/1.root.json', ...(isPublished ? [STATE_PATH, 'tuf/metadata/timestamp.json'] : [])];
  const missing = needed.find((path) => !has(path));
  if (missing !== undefined) {
    throw new HyperSyncError(codes.treeInconsistent, `${join(tree, missing)} is missing.`, {
      hint: 'A workspace needs all of tree/, including tree/.publish/, even if it publishes to a bucket. Commit or copy it from the workspace that published last, or restore it from a backup.',
    });
  }

  const converted = findConvertedFile(workspace);
  if (converted === undefined) return;
  const message = `${join(workspace.directory, converted)} was checked out with CRLF line ends.`;
  throw new HyperSyncError(codes.lineEndsConverted, message);
}
