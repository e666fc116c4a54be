/** @file Replaces the keys that were created after a backup, and are therefore lost. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { isOfflineRole } from '../ceremony/deferral.ts';
import { isTufRole, makeKey, type KeyRecord, type KeyRole } from '../keyring.ts';
import type { Workspace } from '../workspace.ts';
import { recoveryRefused } from './seen-metadata.ts';

/** Checks whether a role's keys are kept outside the workspace, where they may have survived it. */
export function isHeldElsewhere(role: KeyRole): boolean {
  return isOfflineRole(role) || role === 'root-ml-dsa';
}

/**
 * Lists the keys that need a successor.
 * @param stored The key list of the backup.
 * @param records That list with the published keys.
 * @param revoke The IDs of further keys to replace.
 */
export function lostKeys(
  stored: readonly KeyRecord[],
  records: readonly KeyRecord[],
  revoke: readonly string[],
): readonly KeyRecord[] {
  const active = records.filter(({ state }) => state === 'active');
  const invalid = revoke.find((id) => !active.some((key) => key.id === id && isTufRole(key.role)));
  if (invalid !== undefined)
    throw recoveryRefused(
      `${JSON.stringify(invalid.slice(0, 64))} is not an active key of a TUF role.`,
      'Run the command with --dry-run to see the IDs.',
    );
  const isUnknown = (key: KeyRecord): boolean => !stored.some(({ spki }) => spki === key.spki);
  const lost = active.filter((key) => revoke.includes(key.id) || (isUnknown(key) && !isHeldElsewhere(key.role)));
  const npm = active.some(({ role }) => role === 'npm') ? undefined : records.findLast(({ role }) => role === 'npm');
  return npm === undefined ? lost : [...lost, npm];
}

/** Generates the successors, in the token in which the backup keeps the role, or else in `token` or a file. */
export function replaceKeys(
  workspace: Workspace,
  records: readonly KeyRecord[],
  lost: readonly KeyRecord[],
  { passphrase, token }: { readonly passphrase: Secret | null; readonly token: string | undefined },
): readonly KeyRecord[] {
  if (lost.length === 0) return records;
  if (passphrase === null)
    throw new HyperSyncError(codes.passphraseRequired, 'Replacing lost keys needs the passphrase.');
  const now = workspace.clock.now();
  const next = records.map((key): KeyRecord => {
    if (!lost.includes(key) || key.state === 'revoked') return key;
    // What a lost key has signed stays valid, as after any rotation.
    return { ...key, state: isTufRole(key.role) ? 'revoked' : 'accepted', retired: new Date(now).toISOString() };
  });
  for (const { role, algorithm } of lost) {
    const earlier = records.findLast((key) => key.role === role && key.token !== undefined)?.token?.uri;
    const place = algorithm === 'ml-dsa-87' ? undefined : (earlier ?? token);
    next.push(makeKey(workspace, role, next, { passphrase, now, token: place }));
  }
  return next;
}
