import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import {
  cannotWrite,
  canonicalJsonBytes,
  codes,
  fromUtf8,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  parseJson,
  systemRandom,
  toHex,
  toUtf8,
  type JsonValue,
  type Random,
} from '@hypersync/base';
import { issueLicense, type LicenseTerms } from '@hypersync/entitlement';
import type { TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { stableNumber } from './releases/history.ts';
import { readState } from './tree/catalog-state.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from './publication/change-catalog.ts';
import { readBounded, writeDurably } from './durable-files.ts';
import { adoptKeys, newestSigner, openKeyring, readKeys, type KeyRecord } from './keyring.ts';
import { checkKeysMatchTree } from './recovery/continuity.ts';
import { lockTree } from './tree/tree-lock.ts';
import { recoverTree } from './tree/tree-transaction.ts';
import { DAY, readHeads } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

export interface LicenseRequest {
  readonly customer: string;
  readonly tier: TierId;
  /** The validity period, in days. */
  readonly days: number;
  /**
   * The node limit, or 0 to use the tier's limit.
   * @default 0
   */
  readonly nodes?: number;
  /**
   * The days after expiry during which upgrades still work.
   * @default 14
   */
  readonly graceDays?: number;
  /** The serial number. Defaults to a random one. */
  readonly serial?: string;
  /** The lowest release number that the customer's hosts accept. Defaults to the current release. */
  readonly floor?: number;
  /** The start of validity, in ms since the Unix epoch. Defaults to now. */
  readonly notBefore?: number;
  /** A file that also receives the token. It must be new or empty. */
  readonly out?: string | undefined;
}

/** A license stored in the workspace. `file` is the path of its token, which is a credential. */
export interface IssuedLicense {
  readonly terms: LicenseTerms;
  readonly key: string;
  readonly revoked: boolean;
  readonly file: string;
}

/**
 * Issues a license and stores its token in the workspace with mode 0600.
 * @throws HS-1308 for invalid terms, HS-1730 if `request.out` already has content, or HS-1745 if the key list and the
 * tree are from different times.
 */
export async function issueWorkspaceLicense(
  workspace: Workspace,
  passphrase: Secret,
  request: LicenseRequest,
  random: Random = systemRandom,
): Promise<IssuedLicense & { readonly token: Secret }> {
  if (request.out !== undefined) refuseOverwrite(request.out);
  const signer = newestSigner(openKeyring(workspace, passphrase, await currentKeys(workspace)), 'licenses');
  const now = workspace.clock.now();
  const serial = request.serial ?? `L-${toHex(random.bytes(8))}`;
  checkSerial(serial);
  const state = readState(workspace.paths.tree, workspace.vendor);
  const earlier = listLicenses(workspace).filter(({ terms }) => terms.customer === request.customer);
  const notBefore = request.notBefore ?? now;
  const terms: LicenseTerms = {
    vendor: workspace.vendor,
    customer: request.customer,
    serial,
    tier: request.tier,
    nodes: request.nodes ?? 0,
    issuedAt: seconds(now),
    notBefore: seconds(notBefore),
    expires: seconds(notBefore + request.days * DAY),
    graceDays: request.graceDays ?? 14,
    sequence: Math.max(0, ...earlier.map((license) => license.terms.sequence)) + 1,
    floor: request.floor ?? stableNumber(state),
  };
  const token = await issueLicense(terms, { kid: signer.id, sign: (message) => signer.sign(message) });
  const file = tokenPath(workspace, serial);
  if (existsSync(file))
    throw new HyperSyncError(codes.versionImmutable, `A license with the serial ${serial} has already been issued.`);
  writeDurably(file, toUtf8(`${token}\n`), 0o600);
  writeDurably(recordPath(workspace, serial), canonicalJsonBytes({ terms, key: signer.id } as unknown as JsonValue));
  if (request.out !== undefined) copyToken(token, request.out, file);
  const secret: Secret = { reveal: () => token, toString: () => '[secret]', toJSON: () => '[secret]' };
  return { terms, key: signer.id, revoked: false, file, token: secret };
}

/** Returns the key list if it matches the tree. The two also differ during a rotation, and after an interrupted one. */
async function currentKeys(workspace: Workspace): Promise<readonly KeyRecord[]> {
  const { tree } = workspace.paths;
  const checked = (): readonly KeyRecord[] => {
    const records = readKeys(workspace);
    const state = readState(tree, workspace.vendor);
    checkKeysMatchTree(workspace, records, { heads: readHeads(tree), state, now: workspace.clock.now() });
    return records;
  };
  try {
    return checked();
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.workspaceOutdated) throw thrown;
  }
  const unlock = await lockTree(tree);
  try {
    recoverTree(tree);
    adoptKeys(workspace, readState(tree, workspace.vendor).keys);
    return checked();
  } finally {
    unlock();
  }
}

function refuseOverwrite(path: string): void {
  if (!existsSync(path)) return;
  const present = statSync(path);
  if (present.isFile() && present.size === 0) return;
  throw new HyperSyncError(codes.outputExists, `${path} already exists, so no license was issued.`);
}

function copyToken(token: string, out: string, kept: string): void {
  try {
    writeDurably(out, toUtf8(`${token}\n`), 0o600);
  } catch (cause) {
    throw cannotWrite(out, (cause as Error).cause, `The license was issued. Copy its token from ${kept}.`);
  }
}

/** Lists the workspace's licenses, oldest first. */
export function listLicenses(workspace: Workspace): readonly IssuedLicense[] {
  const folder = workspace.paths.licenses;
  if (!existsSync(folder)) return [];
  const serials = readdirSync(folder).filter((name) => name.endsWith('.json'));
  const { revokedSerials } = readState(workspace.paths.tree, workspace.vendor);
  return serials
    .map((name) => readLicense(workspace, name.slice(0, -'.json'.length), revokedSerials))
    .sort((a, b) => a.terms.issuedAt - b.terms.issuedAt || a.terms.sequence - b.terms.sequence);
}

/** Lists the licenses that a revoked key has signed, except those that are revoked or superseded by a later one. */
export function licensesToReissue(workspace: Workspace, keys = readKeys(workspace)): readonly IssuedLicense[] {
  if (!keys.some(({ role, state }) => role === 'licenses' && state === 'revoked')) return [];
  const licenses = listLicenses(workspace).filter(({ revoked }) => !revoked);
  return [...Map.groupBy(licenses, ({ terms }) => terms.customer).values()].flatMap((own) => {
    const latest = Math.max(...own.map(({ terms }) => terms.sequence));
    return own.filter((license) => license.terms.sequence === latest && hasRevokedKey(license, keys));
  });
}

/** Checks whether the key that signed a license is revoked, so that registries and hosts refuse the license. */
export function hasRevokedKey({ key }: IssuedLicense, keys: readonly KeyRecord[]): boolean {
  return keys.some(({ id, state }) => id === key && state === 'revoked');
}

/**
 * Looks up a license by serial number.
 * @throws HS-1715 if it does not exist.
 */
export function showLicense(workspace: Workspace, serial: string): IssuedLicense {
  return readLicense(workspace, serial, readState(workspace.paths.tree, workspace.vendor).revokedSerials);
}

function readLicense(workspace: Workspace, serial: string, revokedSerials: readonly string[]): IssuedLicense {
  checkSerial(serial);
  const path = recordPath(workspace, serial);
  const bytes = readBounded(path, LIMITS.licenseBytes);
  if (bytes === null) throw new HyperSyncError(codes.licenseNotFound, `There is no license with the serial ${serial}.`);
  const { terms, key } = parseJson(bytes, {
    maxBytes: LIMITS.licenseBytes,
    maxDepth: 4,
    source: path,
  }) as unknown as Omit<IssuedLicense, 'file' | 'revoked'>;
  return { terms, key, revoked: revokedSerials.includes(serial), file: tokenPath(workspace, serial) };
}

/** Revokes a license by publishing its serial number in the signed `license-keys.json`. */
export async function revokeLicense(
  workspace: Workspace,
  passphrase: Secret | null,
  serial: string,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  showLicense(workspace, serial);
  return changeCatalog(workspace, passphrase, options, async (before) => {
    const revokedSerials = [...new Set([...before.revokedSerials, serial])].sort();
    return { state: { ...before, revokedSerials }, artifacts: [] };
  });
}

/** Reads a license's token, to send to the customer. */
export function licenseToken(workspace: Workspace, serial: string): string {
  const bytes = readBounded(showLicense(workspace, serial).file, LIMITS.licenseBytes);
  if (bytes === null)
    throw new HyperSyncError(codes.licenseNotFound, `The token of ${serial} is not in the workspace.`);
  return fromUtf8(bytes).trim();
}

function checkSerial(serial: string): void {
  if (/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(serial)) return;
  throw new HyperSyncError(
    codes.licenseNotFound,
    `${JSON.stringify(serial.slice(0, 40))} is not a valid serial number; use letters, digits, ".", "_" and "-".`,
  );
}

/** Rounds a time in ms down to whole seconds, the precision of license claims. */
function seconds(time: number): number {
  return Math.floor(time / 1000) * 1000;
}

function tokenPath(workspace: Workspace, serial: string): string {
  return join(workspace.paths.licenses, `${serial}.jwt`);
}

function recordPath(workspace: Workspace, serial: string): string {
  return join(workspace.paths.licenses, `${serial}.json`);
}
