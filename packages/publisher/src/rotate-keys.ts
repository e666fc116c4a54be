import { codes, HyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import {
  changeCatalog,
  type CatalogChange,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from './change-catalog.ts';
import { isTufRole, KEY_ROLES, makeKey, openKeyring, type KeyRecord, type KeyRole } from './keyring.ts';
import { signAgain } from './sign-again.ts';
import type { Signer } from './signer.ts';
import type { Workspace } from './workspace.ts';

export interface RotateRequest {
  readonly role: KeyRole;
  /** Ids of keys that are replaced in place of the oldest, and count for nothing from now on. */
  readonly revoke?: readonly string[];
}

export interface RotateResult extends ChangeResult {
  readonly made: readonly KeyRecord[];
  /** Keys whose state changed, as they are now. */
  readonly changed: readonly KeyRecord[];
}

/**
 * Makes a new key for a role and takes the oldest active one out of service, or those that are revoked. A root is signed by
 * the keys that stay and the new one; roles that it names by old and new, for clients that still know the old root. Keys of
 * packages, packuments and licenses stay accepted for what they signed, unless revoked; then packages are signed again.
 */
export async function rotateKeys(
  workspace: Workspace,
  passphrase: Secret,
  request: RotateRequest,
  options: ChangeOptions = {},
): Promise<RotateResult> {
  let outcome: Pick<RotateResult, 'made' | 'changed'> = { made: [], changed: [] };
  const result = await changeCatalog(workspace, passphrase, options, async (state, context) => {
    if (context.heads.timestamp === null) {
      throw new HyperSyncError(
        codes.keyNotRotatable,
        'Nothing is published yet, so there is nobody to whom a new key could be told.',
      );
    }
    const planned = planRotation(workspace, passphrase, request, context, options.dryRun === true);
    outcome = planned;
    const keyring = openKeyring(workspace, passphrase, planned.records);
    const change: CatalogChange = { state, artifacts: [], keyring };
    if (isTufRole(request.role)) return { ...change, ...tufChange(request, planned.changed, context) };
    if (request.role === 'licenses') return change;
    return { ...change, ...(await signAgain(workspace, state, keyring, request.role)) };
  });
  return { ...result, ...outcome };
}

interface Rotation extends Pick<RotateResult, 'made' | 'changed'> {
  readonly records: readonly KeyRecord[];
}

function planRotation(
  workspace: Workspace,
  passphrase: Secret,
  request: RotateRequest,
  { keyring, now }: ChangeContext,
  dryRun: boolean,
): Rotation {
  const { role } = request;
  if (!KEY_ROLES.includes(role))
    throw new HyperSyncError(codes.keyNotRotatable, `There is no key role ${JSON.stringify(role.slice(0, 40))}.`);
  const own = keyring.records.filter((record) => record.role === role);
  const revoke = new Set(request.revoke ?? []);
  for (const id of revoke) {
    if (!own.some((record) => record.id === id && record.state !== 'revoked')) {
      throw new HyperSyncError(
        codes.keyNotRotatable,
        `${role} has no key ${JSON.stringify(id.slice(0, 64))} that could be revoked.`,
      );
    }
  }
  const active = own.filter((record) => record.state === 'active');
  // A revoked key that signs no more needs no successor.
  const leaving = revoke.size === 0 ? active.slice(0, 1) : active.filter((record) => revoke.has(record.id));
  const retired = new Date(now).toISOString();
  const changed: KeyRecord[] = [];
  const records = keyring.records.map((record) => {
    if (!leaving.includes(record) && !revoke.has(record.id)) return record;
    const state = revoke.has(record.id) || isTufRole(role) ? ('revoked' as const) : ('accepted' as const);
    const next = { ...record, state, retired: record.retired ?? retired };
    changed.push(next);
    return next;
  });
  if (dryRun) return { records: keyring.records, made: [], changed };
  const made: KeyRecord[] = [];
  while (made.length < leaving.length) made.push(makeKey(workspace, role, [...records, ...made], { passphrase, now }));
  return { records: [...records, ...made], made, changed };
}

/** What has to be signed again, and by whom beside the new keys. */
function tufChange(
  { role, revoke = [] }: RotateRequest,
  changed: readonly KeyRecord[],
  { heads, keyring }: ChangeContext,
): Partial<CatalogChange> {
  if (role.startsWith('tier-')) return { resign: new Map([[role, []]]) };
  const rootVersion = (heads.root?.document.signed.version ?? 0) + 1;
  if (role === 'root') return { rootVersion };
  // Until the new root is in place, clients know the old keys only. One that is lost cannot sign, one that is stolen must not.
  const leaving = changed.filter((record) => !revoke.includes(record.id));
  const signers: readonly Signer[] = leaving.map((record) => keyring.signer(record.id));
  return { rootVersion, resign: new Map([[role, signers]]) };
}
