import { createPublicKey } from 'node:crypto';
import { existsSync, renameSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  canonicalJsonBytes,
  codes,
  HyperSyncError,
  LIMITS,
  parseJson,
  sha512Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import { TIERS, type TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { deferralOf, isOfflineRole } from './ceremony/deferral.ts';
import { isReserved } from './ceremony/reservations.ts';
import { readBounded, writeDurably } from './durable-files.ts';
import { flushSync } from '@hypersync/base/durable-write';
import { generateInToken, tokenSigner, type TokenKey } from './keys/token-keys.ts';
import { isTokenAvailable } from './keys/token-session.ts';
import {
  makePrivateKey,
  encryptPrivateKey,
  signerOf,
  decryptPrivateKey,
  type SignatureAlgorithm,
  type Signer,
} from './signer.ts';
import type { Workspace } from './workspace.ts';

/**
 * A signing role. In addition to the TUF roles, `plugins` signs packages, `npm` creates npm registry signatures and
 * `licenses` signs licenses.
 */
export type KeyRole = TufRole | 'plugins' | 'npm' | 'licenses' | MlDsaRole;

type TufRole = 'root' | 'targets' | 'snapshot' | 'timestamp' | `tier-${TierId}`;

/** The post-quantum roles: `plugins-ml-dsa` signs packages, and `root-ml-dsa` endorses the keys of that role. */
export const ML_DSA_ROLES = ['root-ml-dsa', 'plugins-ml-dsa'] as const;
type MlDsaRole = (typeof ML_DSA_ROLES)[number];

/**
 * The state of a key.
 * - `active`: used for signing.
 * - `accepted`: no longer used, but its signatures remain valid.
 * - `revoked`: its signatures are invalid.
 *
 * A replaced TUF key is revoked immediately, because the new metadata lists only the new keys.
 */
export type KeyState = 'active' | 'accepted' | 'revoked';

/** The public information about a key, as printed by `hyper-publish keys list`. */
export interface KeyRecord {
  readonly id: string;
  readonly role: KeyRole;
  readonly algorithm: SignatureAlgorithm;
  /** Base64 of the DER SubjectPublicKeyInfo. */
  readonly spki: string;
  readonly created: string;
  readonly state: KeyState;
  /** The time at which it stopped being used for signing, or null. */
  readonly retired: string | null;
  /** Present if the private key is in a PKCS#11 token instead of a file. */
  readonly token?: TokenKey;
}

/** The key count and signature threshold of roles that have more than one key. */
export const ROLE_SHAPES: Readonly<Record<string, { keys: number; threshold: number }>> = {
  root: { keys: 3, threshold: 2 },
  targets: { keys: 2, threshold: 2 },
};

/** All signing roles of a vendor. */
export const KEY_ROLES: readonly KeyRole[] = [
  'root',
  'targets',
  'snapshot',
  'timestamp',
  ...TIERS.map((tier) => `tier-${tier}` as const),
  'plugins',
  'npm',
  'licenses',
  ...ML_DSA_ROLES,
];

/** Returns the number of keys and the signature threshold of a role. */
export function shapeOf(role: KeyRole): { keys: number; threshold: number } {
  return ROLE_SHAPES[role] ?? { keys: 1, threshold: 1 };
}

/**
 * Checks whether a role's keys are listed in TUF metadata. Rotating such a key re-signs the role's metadata
 * immediately.
 */
export function isTufRole(role: KeyRole): role is TufRole {
  return role !== 'plugins' && role !== 'npm' && role !== 'licenses' && algorithmOf(role) !== 'ml-dsa-87';
}

const isKeyRecord = shape.record<KeyRecord>({
  id: (id): id is string => shape.anyText(id) && /^[a-z0-9-]{1,64}$/.test(id),
  role: shape.oneOf(...KEY_ROLES),
  algorithm: shape.oneOf('ed25519', 'ecdsa-p256-sha256', 'ml-dsa-87'),
  spki: shape.anyText,
  created: shape.anyText,
  state: shape.oneOf('active', 'accepted', 'revoked'),
  retired: shape.nullable(shape.anyText),
  token: shape.optional(shape.record<TokenKey>({ uri: shape.anyText, objectId: shape.anyText })),
});
const isKeyList = shape.record<{ keys: readonly KeyRecord[] }>({ keys: shape.list(isKeyRecord) });

const INDEX = 'keys.json';
const NEXT = 'keys.next.json';
const MIN_PASSPHRASE_LENGTH = 12;

/** Checks whether the key list is there. A clone has none until it gets its secrets. */
export function hasKeyList(workspace: Pick<Workspace, 'paths'>): boolean {
  return existsSync(join(workspace.paths.keys, INDEX));
}

/** Reads the public records of a workspace's keys. It needs no passphrase. */
export function readKeys(workspace: Pick<Workspace, 'paths'>): readonly KeyRecord[] {
  const path = join(workspace.paths.keys, INDEX);
  const bytes = readBounded(path, LIMITS.policyBytes);
  if (bytes === null)
    throw new HyperSyncError(codes.keyFileUnreadable, `The workspace’s key list, ${path}, is missing.`, {
      hint: 'Git ignores keys/. Restore that folder, with keys.json, from your secrets or from a backup.',
    });
  const value: unknown = parseJson(bytes, { maxBytes: LIMITS.policyBytes, maxDepth: 6, source: path });
  if (!isKeyList(value) || value.keys.some((key) => key.algorithm !== algorithmOf(key.role))) {
    throw new HyperSyncError(codes.keyFileUnreadable, `${path} is not the key list of a workspace.`);
  }
  return value.keys;
}

/**
 * Returns a key's record and its public half as PEM, the form that cosign and OpenSSL read. It needs no passphrase.
 * @param id Defaults to the key that signs new packages.
 * @throws HS-1731 if there is no such key.
 */
export function exportPublicKey(workspace: Pick<Workspace, 'paths'>, id?: string): { key: KeyRecord; pem: string } {
  const key = readKeys(workspace).findLast((record) =>
    id === undefined ? record.role === 'plugins' && record.state === 'active' : record.id === id,
  );
  if (key === undefined)
    throw new HyperSyncError(codes.keyNotFound, `The workspace has no key ${JSON.stringify(id?.slice(0, 64))}.`);
  const object = createPublicKey({ key: Buffer.from(key.spki, 'base64'), format: 'der', type: 'spki' });
  return { key, pem: object.export({ format: 'pem', type: 'spki' }) };
}

/** Replaces the key list. */
export function writeKeys(workspace: Pick<Workspace, 'paths'>, keys: readonly KeyRecord[]): void {
  writeDurably(join(workspace.paths.keys, INDEX), keyListBytes(keys));
}

/** Writes the next key list, which {@link adoptKeys} activates once the tree has been signed with it. */
export function stageKeys(workspace: Pick<Workspace, 'paths'>, keys: readonly KeyRecord[]): void {
  writeDurably(join(workspace.paths.keys, NEXT), keyListBytes(keys));
}

/** Returns the digest of a key list. The tree's state records it to identify the keys that signed the tree. */
export function keyListDigest(keys: readonly KeyRecord[]): string {
  return sha512Hex(keyListBytes(keys));
}

/**
 * Activates the staged key list if the tree was signed with it. A rotation cannot update the key list and the tree
 * atomically, so the tree's commit decides.
 */
export function adoptKeys(workspace: Pick<Workspace, 'paths'>, digest: string | null): void {
  const bytes = readBounded(join(workspace.paths.keys, NEXT), LIMITS.policyBytes);
  if (bytes === null || sha512Hex(bytes) !== digest) return;
  renameSync(join(workspace.paths.keys, NEXT), join(workspace.paths.keys, INDEX));
  flushSync(workspace.paths.keys);
}

function keyListBytes(keys: readonly KeyRecord[]): Uint8Array {
  return canonicalJsonBytes({ schemaVersion: 1, kind: 'keys', keys } as unknown as JsonValue);
}

/**
 * Returns a role's algorithm: Ed25519 for TUF and licenses, ECDSA P-256 for npm clients and Sigstore bundles, and
 * ML-DSA-87 for the post-quantum roles.
 */
export function algorithmOf(role: KeyRole): SignatureAlgorithm {
  if (ML_DSA_ROLES.some((name) => name === role)) return 'ml-dsa-87';
  return role === 'plugins' || role === 'npm' ? 'ecdsa-p256-sha256' : 'ed25519';
}

/**
 * Generates a key, writes its encrypted file and returns its record for the caller to list with `writeKeys`. It never
 * overwrites a file, even an unlisted one, which could be the only copy of an active key.
 */
export function makeKey(
  workspace: Pick<Workspace, 'paths'>,
  role: KeyRole,
  taken: readonly KeyRecord[],
  options: { passphrase: Secret; now: number; token?: string | undefined; spki?: string | undefined },
): KeyRecord {
  const used = new Set(taken.map((key) => key.id));
  const isTaken = (id: string): boolean => used.has(id) || existsSync(keyPath(workspace, id));
  let number = 1;
  while (isTaken(`${role}-${number}`)) number++;
  const id = `${role}-${number}`;
  const created = new Date(options.now).toISOString();
  const record = { id, role, algorithm: algorithmOf(role), created, state: 'active', retired: null } as const;
  // The holder of such a key has handed over only its public half.
  if (options.spki !== undefined) return { ...record, spki: options.spki };
  if (options.token !== undefined) return { ...record, ...generateInToken(options.token, id, record) };
  const privateKey = makePrivateKey(algorithmOf(role));
  const spki = Buffer.from(signerOf(id, algorithmOf(role), privateKey).publicKey).toString('base64');
  writeDurably(keyPath(workspace, id), toUtf8(encryptPrivateKey(privateKey, options.passphrase)), 0o600);
  return { ...record, spki };
}

/** Deletes the files of keys that `makeKey` has just generated and that nothing lists. Keys in a token stay there. */
export function discardKeys(workspace: Pick<Workspace, 'paths'>, keys: readonly KeyRecord[]): void {
  for (const { id } of keys) rmSync(keyPath(workspace, id), { force: true });
}

/** Checks whether a key was generated in a PKCS#11 token, which reported it as never extractable. */
export function isInToken(key: KeyRecord): boolean {
  return key.token !== undefined;
}

/** Provides signers, decrypting each key file on first use. */
export interface Keyring {
  readonly records: readonly KeyRecord[];
  signer(id: string): Signer;
  /** Returns the signers of a role's active keys, oldest first. Throws HS-1705 if there are none. */
  signersOf(role: KeyRole): readonly Signer[];
  /**
   * Lists a role's active keys that a metadata renewal cannot use. Their files or tokens are absent, as when offline
   * keys are not mounted, or an open ceremony has reserved the role's next version.
   */
  missingOf(role: KeyRole): readonly string[];
}

/**
 * Opens the keys of a workspace. No key file is decrypted until it has to sign, so `passphrase` may be null for a
 * command that signs nothing.
 */
export function openKeyring(
  workspace: Pick<Workspace, 'paths'> & Partial<Pick<Workspace, 'directory' | 'clock'>>,
  passphrase: Secret | null,
  records = readKeys(workspace),
): Keyring {
  const opened = new Map<string, Signer>();
  const activeOf = (role: KeyRole): readonly KeyRecord[] =>
    records.filter((key) => key.role === role && key.state === 'active');
  const isDeferred = (role: KeyRole): boolean => isOfflineRole(role) && deferralOf(workspace) !== undefined;
  const absentOf = (role: KeyRole): readonly string[] =>
    activeOf(role)
      .filter((key) => !isPresent(workspace, key))
      .map((key) => key.id);
  const missingOf = (role: KeyRole): readonly string[] => {
    if (isDeferred(role)) return [];
    const { directory, clock } = workspace;
    const isInCeremony = isOfflineRole(role) && directory && clock && isReserved(directory, role, clock.now());
    return isInCeremony ? activeOf(role).map((key) => key.id) : absentOf(role);
  };
  const signer = (id: string): Signer => {
    let known = opened.get(id);
    if (known === undefined) {
      const record = records.find((key) => key.id === id);
      if (record === undefined) throw new HyperSyncError(codes.keyFileUnreadable, `The workspace lists no key ${id}.`);
      if (isDeferred(record.role)) return deferredSigner(record);
      if (record.token !== undefined) return tokenSigner(record, record.token);
      if (passphrase === null)
        throw new HyperSyncError(codes.passphraseRequired, `Signing with ${id} needs its passphrase.`);
      if (!existsSync(keyPath(workspace, id)))
        throw missingKey(keyPath(workspace, id), record.role, absentOf(record.role));
      known = openKey(workspace, record, passphrase);
      opened.set(id, known);
    }
    return known;
  };
  const signersOf = (role: KeyRole): readonly Signer[] => {
    const active = activeOf(role);
    if (active.length === 0)
      throw new HyperSyncError(codes.keyFileUnreadable, `The workspace has no active key for ${role}.`);
    return active.map((key) => signer(key.id));
  };
  return { records, signer, signersOf, missingOf };
}

/** Checks whether a key's file or token is there. */
export function isPresent(workspace: Pick<Workspace, 'paths'>, { id, token }: KeyRecord): boolean {
  return token === undefined ? existsSync(keyPath(workspace, id)) : isTokenAvailable(token.uri);
}

/** Returns a signer that leaves an empty signature, which a key holder replaces in a ceremony. */
function deferredSigner({ id, algorithm, spki }: KeyRecord): Signer {
  return { id, algorithm, publicKey: Buffer.from(spki, 'base64'), sign: async () => new Uint8Array() };
}

/**
 * Creates the error for a missing key file. `ids` are all missing keys of the role, which one rotation must replace
 * together.
 */
function missingKey(path: string, role: KeyRole, ids: readonly string[]): HyperSyncError {
  const { keys, threshold } = shapeOf(role);
  if (role === 'root' && ids.length > keys - threshold) {
    return new HyperSyncError(codes.keyFileUnreadable, `${path} is missing.`, {
      hint: `A new root needs ${threshold} of the ${keys} root keys, but ${ids.join(', ')} are absent. Mount the storage that holds them, or collect the signatures with: hyper-publish keys ceremony start FILE -- COMMAND`,
    });
  }
  // Suggest --revoke only for TUF roles: existing licenses and packages remain valid if their key is merely lost.
  const replace = `hyper-publish keys rotate --role ${role}${isTufRole(role) ? ` --revoke ${ids.join(' ')}` : ''}`;
  const ceremony = isOfflineRole(role) ? 'If its holder signs elsewhere, use hyper-publish keys ceremony start. ' : '';
  return new HyperSyncError(codes.keyFileUnreadable, `${path} is missing.`, {
    hint: `${ceremony}Mount the storage that holds it, or restore it from a backup. If it is lost, replace it with: ${replace}.`,
  });
}

function openKey(workspace: Pick<Workspace, 'paths'>, record: KeyRecord, passphrase: Secret): Signer {
  const path = keyPath(workspace, record.id);
  const signer = openKeyFile(path, record, passphrase);
  if (Buffer.from(signer.publicKey).toString('base64') !== record.spki) {
    throw new HyperSyncError(
      codes.keyFileUnreadable,
      `${path} does not contain the key that ${INDEX} lists for ${record.id}.`,
    );
  }
  return signer;
}

/** Decrypts a key file that only its owner can read. */
export function openKeyFile(
  path: string,
  { id, algorithm }: Pick<Signer, 'id' | 'algorithm'>,
  passphrase: Secret,
): Signer {
  const pem = readBounded(path, LIMITS.keyFileBytes);
  if (pem === null) throw new HyperSyncError(codes.keyFileUnreadable, `${path} is missing.`);
  checkPrivate(path);
  try {
    return signerOf(id, algorithm, decryptPrivateKey(pem, passphrase));
  } catch (cause) {
    // OpenSSL's message is not helpful, so keep it only as the cause.
    throw new HyperSyncError(codes.keyFileUnreadable, `${path} cannot be opened with this passphrase.`, { cause });
  }
}

/** Throws HS-1706 if a passphrase is too short to protect new keys. */
export function checkPassphrase(passphrase: Secret): void {
  if (passphrase.reveal().length >= MIN_PASSPHRASE_LENGTH) return;
  throw new HyperSyncError(
    codes.passphraseRequired,
    `The passphrase must have at least ${MIN_PASSPHRASE_LENGTH} characters, because it protects all of the vendor’s keys.`,
  );
}

function checkPrivate(path: string): void {
  if (process.platform === 'win32') return; // Windows has no POSIX mode bits
  const mode = statSync(path).mode & 0o777;
  if ((mode & 0o077) !== 0)
    throw new HyperSyncError(codes.keyFileExposed, `${path} has mode ${mode.toString(8)}, but must have mode 600.`);
}

function keyPath(workspace: Pick<Workspace, 'paths'>, id: string): string {
  return join(workspace.paths.keys, `${id}.pem`);
}

/** Returns the signer of a role's newest active key. */
export function newestSigner(keyring: Keyring, role: KeyRole): Signer {
  const signer = keyring.signersOf(role).at(-1);
  if (signer === undefined)
    throw new HyperSyncError(codes.keyFileUnreadable, `The workspace has no active key for ${role}.`);
  return signer;
}
