/** @file Opens the keys that a recovery signs with, before it changes anything. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { deferralOf, isOfflineRole } from '../ceremony/deferral.ts';
import { isPresent, openKeyring, readKeys, shapeOf, type KeyRecord, type KeyRole } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { isHeldElsewhere } from './replace-keys.ts';
import type { RecoveryPlan } from './recovery-plan.ts';

/** The roles whose keys the root lists. */
export const TOP_LEVEL_ROLES: readonly KeyRole[] = ['root', 'targets', 'snapshot', 'timestamp'];

/**
 * Opens every key that the plan needs, so that a recovery does not fail halfway.
 * @throws HS-1705 if a key is missing or the passphrase is wrong, or HS-1706 if there is no passphrase.
 */
export function checkNeededKeys(workspace: Workspace, passphrase: Secret | null, plan: RecoveryPlan): void {
  const { records, lost } = plan;
  if (lost.length > 0 && passphrase === null)
    throw new HyperSyncError(codes.passphraseRequired, 'Replacing lost keys needs the passphrase.');
  const keyring = openKeyring(workspace, passphrase, records);
  // New key files must be encrypted with the passphrase of the others.
  const sample = readKeys(workspace).findLast(
    (key) =>
      key.state === 'active' && key.token === undefined && !isHeldElsewhere(key.role) && isPresent(workspace, key),
  );
  if (lost.length > 0 && sample !== undefined) keyring.signer(sample.id);
  for (const role of neededRoles(plan, workspace.clock.now())) {
    if (isOfflineRole(role) && deferralOf(workspace) !== undefined) continue;
    const kept = records.filter((key) => key.role === role && key.state === 'active' && !lost.includes(key));
    for (const key of role === 'root' ? signingRootKeys(workspace, kept) : kept) {
      if (key.token !== undefined && !isPresent(workspace, key))
        throw new HyperSyncError(codes.keyFileUnreadable, `The token that holds ${key.id} is not available.`);
      keyring.signer(key.id);
    }
  }
}

/**
 * Selects the root keys that are present if they meet the threshold, and otherwise all root keys, so that opening them
 * reports a missing one.
 */
export function signingRootKeys(workspace: Workspace, keys: readonly KeyRecord[]): readonly KeyRecord[] {
  const present = keys.filter((key) => isPresent(workspace, key));
  return deferralOf(workspace) === undefined && present.length >= shapeOf('root').threshold ? present : keys;
}

function neededRoles({ seen, lost, skip }: RecoveryPlan, now: number): readonly KeyRole[] {
  const replaced = lost.map(({ role }) => role);
  const roles: KeyRole[] = [];
  const hasExpired = (name: 'root' | 'targets'): boolean =>
    skip === null && seen.every((one) => one[name].isExpired(new Date(now)));
  const isListedByTargets = (role: KeyRole): boolean => role !== 'npm' && !TOP_LEVEL_ROLES.includes(role);
  if (replaced.some((role) => TOP_LEVEL_ROLES.includes(role)) || hasExpired('root')) roles.push('root');
  if (skip !== null || replaced.includes('targets') || replaced.some(isListedByTargets) || hasExpired('targets'))
    roles.push('targets');
  if (replaced.includes('plugins-ml-dsa')) roles.push('root-ml-dsa');
  if (skip !== null || replaced.some((role) => role !== 'root' && role !== 'npm')) roles.push('snapshot', 'timestamp');
  return roles;
}
