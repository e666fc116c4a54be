import { codes, HyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import {
  changeCatalog,
  type CatalogChange,
  type ChangeContext,
  type ChangeOptions,
  type ChangeResult,
} from './publication/change-catalog.ts';
import {
  isPresent,
  isTufRole,
  KEY_ROLES,
  makeKey,
  openKeyring,
  shapeOf,
  type KeyRecord,
  type KeyRole,
  type Keyring,
} from './keyring.ts';
import { deferralOf } from './ceremony/deferral.ts';
import { readHolderKeys } from './keys/holder-keys.ts';
import { reSign } from './publication/re-sign.ts';
import type { Signer } from './signer.ts';
import type { Workspace } from './workspace.ts';

/** The role whose keys {@link rotateKeys} replaces, and where the new keys come from. */
export interface RotateRequest {
  readonly role: KeyRole;
  /** The IDs of keys to revoke and replace. By default, the oldest active key is retired. */
  readonly revoke?: readonly string[];
  /** The URI of the PKCS#11 token for the new keys, or false for files. Defaults to the place of the old key. */
  readonly token?: string | false | undefined;
  /** Files with the public halves of new root or targets keys that their holders have created. */
  readonly publicKeys?: readonly string[] | undefined;
  /** The IDs of the active keys to retire, instead of the oldest. */
  readonly retire?: readonly string[] | undefined;
}

/** The result of a rotation. `made` lists the new keys. */
export interface RotateResult extends ChangeResult {
  readonly made: readonly KeyRecord[];
  /** The updated records of the keys whose state changed. */
  readonly changed: readonly KeyRecord[];
}

/**
 * Replaces a role's oldest active key, or the keys in `request.revoke`, and publishes the result.
 *
 * A new root is signed by the remaining root keys and the new one. Other top-level roles are signed by both the old and
 * the new key, for clients that still have the old root. Old `plugins`, `npm` and `licenses` keys stay accepted unless
 * revoked, in which case packages are re-signed.
 */
export async function rotateKeys(
  workspace: Workspace,
  passphrase: Secret,
  request: RotateRequest,
  options: ChangeOptions = {},
): Promise<RotateResult> {
  let outcome: Pick<RotateResult, 'made' | 'changed'> = { made: [], changed: [] };
  const result = await changeCatalog(workspace, passphrase, options, async (state, context) => {
    const planned = planRotation(workspace, passphrase, request, context, options.dryRun === true);
    outcome = planned;
    if (planned.changed.length === 0 && planned.made.length === 0)
      return { state, artifacts: [], isMetadataRenewal: true, keyring: context.keyring };
    const keyring = openKeyring(workspace, passphrase, planned.records);
    const change: CatalogChange = { state, artifacts: [], keyring };
    if (isTufRole(request.role)) return { ...change, ...tufChange(workspace, request, planned.changed, context) };
    if (request.role === 'licenses') return change;
    return { ...change, ...(await reSign(workspace, state, keyring)) };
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
    const known = own.find((record) => record.id === id);
    if (known?.state === 'revoked') workspace.onProgress({ step: 'note', detail: `${id} is already revoked` });
    if (known === undefined) {
      throw new HyperSyncError(
        codes.keyNotRotatable,
        `${role} has no key ${JSON.stringify(id.slice(0, 64))} that could be revoked.`,
      );
    }
  }
  const active = own.filter((record) => record.state === 'active');
  // A revoked key that was already retired needs no replacement.
  const named = new Set([...revoke, ...retiring(request, active)]);
  const leaving = named.size === 0 ? active.slice(0, 1) : active.filter((record) => named.has(record.id));
  const handedOver = readHolderKeys(workspace, request, keyring.records, leaving.length);
  const retired = new Date(now).toISOString();
  const changed: KeyRecord[] = [];
  const records = keyring.records.map((record) => {
    if (record.state === 'revoked' || (!leaving.includes(record) && !revoke.has(record.id))) return record;
    const state = revoke.has(record.id) || isTufRole(role) ? ('revoked' as const) : ('accepted' as const);
    const next = { ...record, state, retired: record.retired ?? retired };
    changed.push(next);
    return next;
  });
  if (dryRun) return { records: keyring.records, made: [], changed };
  openRootKeys(role, keyring);
  const made: KeyRecord[] = [];
  // A workspace of release 0.1.0 has no ML-DSA keys, so the first rotation of such a role creates one.
  const needed = active.length === 0 ? 1 : leaving.length;
  while (made.length < needed)
    made.push(
      makeKey(workspace, role, [...records, ...made], {
        passphrase,
        now,
        token: request.token === false ? undefined : (request.token ?? leaving[made.length]?.token?.uri),
        spki: handedOver[made.length],
      }),
    );
  return { records: [...records, ...made], made, changed };
}

/** Fails before a key is generated if the rotation needs a new root, and too few root keys are there. */
function openRootKeys(role: KeyRole, keyring: Keyring): void {
  if (!isTufRole(role) || role.startsWith('tier-')) return;
  const { keys, threshold } = shapeOf('root');
  if (keys - keyring.missingOf('root').length < threshold) keyring.signersOf('root');
}

function retiring({ role, retire = [] }: RotateRequest, active: readonly KeyRecord[]): readonly string[] {
  const unknown = retire.find((id) => !active.some((record) => record.id === id));
  if (unknown === undefined) return retire;
  throw new HyperSyncError(codes.keyNotRotatable, `${role} has no active key ${JSON.stringify(unknown.slice(0, 64))}.`);
}

/** Determines the TUF metadata to re-sign after a rotation, and the outgoing keys that must also sign it. */
function tufChange(
  workspace: Workspace,
  { role, revoke = [] }: RotateRequest,
  changed: readonly KeyRecord[],
  { heads, keyring }: ChangeContext,
): Partial<CatalogChange> {
  if (role.startsWith('tier-')) return { resign: new Map([[role, []]]) };
  const rootVersion = (heads.root?.document.signed.version ?? 0) + 1;
  if (role === 'root') {
    // If too few root keys remain to meet the previous root's threshold, revoked ones sign their own replacement.
    const { keys, threshold } = shapeOf(role);
    const lacking = Math.max(0, threshold - (keys - changed.length));
    const lost = deferralOf(workspace) === undefined ? changed.filter((key) => !isPresent(workspace, key)) : [];
    const outgoing = [...changed.filter((key) => !lost.includes(key)), ...lost];
    return { rootVersion, resign: new Map([[role, outgoing.slice(0, lacking).map(({ id }) => keyring.signer(id))]]) };
  }
  // Clients know only the old keys until the new root is published. A revoked key does not sign: it is lost or stolen.
  const leaving = changed.filter((record) => !revoke.includes(record.id));
  const signers: readonly Signer[] = leaving.map((record) => keyring.signer(record.id));
  return { rootVersion, resign: new Map([[role, signers]]) };
}
