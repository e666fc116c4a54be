/**
 * @file Stores what is known about issued licenses.
 *
 * The license ledger is the list of all issued licenses. It is stored in the tree beside the publisher's state, so it
 * reaches every clone and the bucket. The tokens are not in the license ledger but in `licenses/`, which Git ignores,
 * each with a copy of its record. Releases up to 0.3.0 wrote only that folder.
 */
import { join } from 'node:path';
import {
  canonicalJsonBytes,
  codes,
  fromUtf8,
  HyperSyncError,
  LIMITS,
  sha512Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import * as shape from '@hypersync/base/shape';
import type { LicenseTerms } from '@hypersync/entitlement';
import { isTracked } from '../clone/git.ts';
import { readBounded, writeDurably } from '../durable-files.ts';
import { namesIn, type TreeFile } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';

/** What the vendor records about an issued license. */
export interface LicenseRecord {
  readonly terms: LicenseTerms;
  /** The ID of the key that signed it. */
  readonly key: string;
  /** The SHA-512 of the token. Nobody can compute it for other terms without the key. */
  readonly digest?: string;
  /** For a license renewal, the license that it continues, and the time from which its days were counted. */
  readonly renews?: { readonly serial: string; readonly from: number };
  /** For a change of tier or node limit, the license whose end it keeps. */
  readonly changes?: string;
  /** The serial numbers of the licenses that it replaces from its start. Read it with {@link replacedSerials}. */
  readonly replaces?: readonly string[];
}

/**
 * Lists the serial numbers of the licenses that a license replaces. If several unrevoked licenses replace the same one,
 * the last issued of those that have started applies. Releases up to 0.5.0 recorded only what a license renews.
 */
export function replacedSerials({ replaces, renews }: LicenseRecord): readonly string[] {
  return replaces ?? (renews === undefined ? [] : [renews.serial]);
}

/** The contents of the license ledger. */
export interface Ledger {
  readonly licenses: readonly LicenseRecord[];
  /** The customers who were renamed, with their present names. */
  readonly customers?: readonly { readonly id: string; readonly name: string }[];
}

/** The path of the license ledger, relative to the tree. */
export const LEDGER_PATH = '.publish/licenses.json';

const CONFLICT_MARKER = /^(<{7}|={7}|>{7})/m;

/** The ledger that was last read or written. A command reads the ledger several times, and parsing it is slow. */
let parsed: { readonly bytes: Uint8Array; readonly ledger: Ledger } | undefined;

/** Reads the license ledger, together with the records in `licenses/` that it lacks. The oldest license comes first. */
export function readLedger(workspace: Workspace): Ledger {
  const ledger = readShared(workspace);
  const licenses = [...ledger.licenses, ...unsharedRecords(workspace, ledger)];
  licenses.sort((a, b) => a.terms.issuedAt - b.terms.issuedAt || a.terms.sequence - b.terms.sequence);
  return { ...ledger, licenses };
}

/** Reads the records of all licenses, oldest first. */
export function readRecords(workspace: Workspace): readonly LicenseRecord[] {
  return readLedger(workspace).licenses;
}

/** Lists the records in `licenses/` that the license ledger lacks, and that a clone would not see. */
export function unsharedRecords(workspace: Workspace, ledger = readShared(workspace)): readonly LicenseRecord[] {
  const shared = new Set(ledger.licenses.map(({ terms }) => terms.serial));
  const names = namesIn(workspace.paths.licenses).filter((name) => name.endsWith('.json'));
  return names.filter((name) => !shared.has(name.slice(0, -5))).map((name) => readLocalRecord(workspace, name));
}

/**
 * Checks whether the workspace is kept in Git and has no license records at all. It may then be a clone of a workspace
 * that has issued licenses.
 */
export function lacksRecords(workspace: Workspace): boolean {
  if (pathExists(join(workspace.paths.tree, LEDGER_PATH))) return false;
  return unsharedRecords(workspace).length === 0 && isTracked(workspace);
}

/** Throws HS-1750 if the workspace cannot tell which licenses have been issued. */
export function requireRecords(workspace: Workspace): void {
  if (!lacksRecords(workspace)) return;
  const message = `${workspace.directory} cannot tell which licenses have been issued: it has neither tree/${LEDGER_PATH} nor records in licenses/.`;
  throw new HyperSyncError(codes.licenseRecordsMissing, message);
}

/**
 * Encodes the license ledger. It is one line, so Git never merges two copies that have used the same sequence number.
 */
export function ledgerFile(ledger: Ledger): TreeFile {
  const bytes = toUtf8(JSON.stringify({ schemaVersion: 1, kind: 'license-ledger', ...ledger }));
  if (bytes.length > LIMITS.licenseLedgerBytes) {
    const message = `The license ledger would have more than ${LIMITS.licenseLedgerBytes} bytes. Nothing was changed.`;
    throw new HyperSyncError(codes.limitExceeded, message);
  }
  parsed = { bytes, ledger };
  return { path: LEDGER_PATH, bytes };
}

/** Writes a record to `licenses/`, with its token if that is known. */
export function storeLocally(workspace: Workspace, record: LicenseRecord, token?: string): void {
  const { serial } = record.terms;
  if (token !== undefined) writeDurably(tokenPath(workspace, serial), toUtf8(`${token}\n`), 0o600);
  writeDurably(
    join(workspace.paths.licenses, `${serial}.json`),
    canonicalJsonBytes(record as unknown as JsonValue),
    0o600,
  );
}

/**
 * Copies to `licenses/` the records that would be lost if the license ledger of another tree replaced the workspace's.
 */
export function preserveRecords(workspace: Workspace, tree: string): void {
  const { licenses } = readShared({ paths: { ...workspace.paths, tree } });
  const incoming = new Set(licenses.map(({ terms }) => terms.serial));
  for (const record of readRecords(workspace)) {
    if (!incoming.has(record.terms.serial)) storeLocally(workspace, record);
  }
}

/** Returns the path of a license's token in the workspace. */
export function tokenPath({ paths }: Workspace, serial: string): string {
  return join(paths.licenses, `${serial}.jwt`);
}

/** Reads a license's token, or returns null if this copy of the workspace lacks it. */
export function readToken(workspace: Workspace, serial: string): string | null {
  const bytes = readBounded(tokenPath(workspace, serial), LIMITS.licenseBytes);
  return bytes === null ? null : fromUtf8(bytes).trim();
}

/** Returns the `digest` field of a token's record. */
export function tokenDigest(token: string): string {
  return sha512Hex(toUtf8(token));
}

/** Whether a text is a valid serial number, and so is safe as a file name. */
export function isSerial(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/.test(text);
}

function readShared({ paths }: Pick<Workspace, 'paths'>): Ledger {
  const path = join(paths.tree, LEDGER_PATH);
  const bytes = readBounded(path, LIMITS.licenseLedgerBytes);
  if (bytes === null) return { licenses: [] };
  if (parsed === undefined || Buffer.compare(bytes, parsed.bytes) !== 0)
    parsed = { bytes, ledger: parse(bytes, path, isLedger) };
  return parsed.ledger;
}

function readLocalRecord(workspace: Workspace, name: string): LicenseRecord {
  const path = join(workspace.paths.licenses, name);
  const record = parse(readBounded(path, LIMITS.licenseBytes) ?? new Uint8Array(), path, isRecord);
  if (record.digest !== undefined) return record;
  const token = readToken(workspace, record.terms.serial);
  return token === null ? record : { ...record, digest: tokenDigest(token) };
}

/** Parses the vendor's own records. `parseJson` would take several times as long for a large ledger. */
function parse<T>(bytes: Uint8Array, source: string, isValid: (value: unknown) => value is T): T {
  const text = new TextDecoder().decode(bytes);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    if (!CONFLICT_MARKER.test(text)) throw damaged(source, cause);
    const message = `${source} has Git conflict markers, because two copies of the workspace have issued licenses.`;
    throw new HyperSyncError(codes.licenseRecordDamaged, message, {
      hint: 'Do not merge the file. Discard this clone and the tokens that it has issued, and repeat the job in a fresh clone. If the markers were pushed, revert that commit first.',
    });
  }
  if (!isValid(value)) throw damaged(source);
  return value;
}

const integer = (value: unknown): value is number => Number.isSafeInteger(value);

const isRecord = shape.record<LicenseRecord>({
  terms: shape.record<LicenseTerms>({
    vendor: shape.anyText,
    customer: shape.anyText,
    name: shape.optional(shape.anyText),
    serial: (serial): serial is string => shape.anyText(serial) && isSerial(serial),
    tier: shape.anyText,
    nodes: integer,
    issuedAt: integer,
    notBefore: integer,
    expires: integer,
    graceDays: integer,
    sequence: integer,
    floor: integer,
    trial: shape.optional(shape.flag),
  }),
  key: shape.anyText,
  digest: shape.optional(shape.anyText),
  renews: shape.optional(shape.record({ serial: shape.anyText, from: integer })),
  changes: shape.optional(shape.anyText),
  replaces: shape.optional(shape.list(shape.anyText)),
});

const isLedger = shape.record<Ledger>({
  licenses: shape.list(isRecord),
  customers: shape.optional(shape.list(shape.record({ id: shape.anyText, name: shape.anyText }))),
});

function damaged(path: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.licenseRecordDamaged, `${path} has a malformed license record.`, { cause });
}
