import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { TrustAnchor } from '@hypersync/trust';
import { readState } from '../tree/catalog-state.ts';
import { readKeys } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Adds the newest `root-ml-dsa` key to a trust anchor, if the vendor has one. A build machine without the key folder
 * takes it from the tree, as it does the TUF root.
 */
export function withMlDsaKey(anchor: TrustAnchor, workspace: Workspace): TrustAnchor {
  const mlDsaKey = existsSync(join(workspace.paths.keys, 'keys.json'))
    ? readKeys(workspace).findLast(({ role }) => role === 'root-ml-dsa')?.spki
    : readState(workspace.paths.tree, workspace.vendor).evidence?.signed.anchors.at(-1)?.key;
  return mlDsaKey === undefined ? anchor : { ...anchor, mlDsaKey };
}
