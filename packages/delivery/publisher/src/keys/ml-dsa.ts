import type { Secret } from '@hypersync/registry-client';
import { makeKey, ML_DSA_ROLES, type KeyRecord } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';

/**
 * Creates the ML-DSA keys that a workspace of release 0.1.0 lacks. The caller lists them by committing the result.
 * @returns All records, or `records` itself if no key was missing.
 */
export function addMlDsaKeys(
  workspace: Pick<Workspace, 'paths'>,
  records: readonly KeyRecord[],
  options: { passphrase: Secret; now: number },
): readonly KeyRecord[] {
  const missing = ML_DSA_ROLES.filter((role) => !records.some((key) => key.role === role && key.state === 'active'));
  if (missing.length === 0) return records;
  return [...records, ...missing.map((role) => makeKey(workspace, role, records, options))];
}
