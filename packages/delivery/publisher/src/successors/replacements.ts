/** @file Decides which license is sealed for the holder of which, and seals it. */
import { canonicalJsonBytes, codes, HyperSyncError } from '@hypersync/base';
import { graceEnd, parseLicenseKeys, sealSuccessor, signedLicense, successorLabel } from '@hypersync/entitlement';
import type { Keyring } from '../keyring.ts';
import { replacedSerials, type LicenseRecord } from '../licenses/records.ts';
import { recoverToken } from '../licenses/tokens.ts';
import { licenseKeys } from '../publication/release.ts';
import type { CatalogState } from '../tree/catalog-state.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';

/** A license, and one that replaces it. */
export interface Replacement {
  readonly replaced: LicenseRecord;
  readonly successor: LicenseRecord;
  /** How its entry begins. */
  readonly label: string;
}

/** How long an entry outlives the licenses that it concerns, so that a lapsed customer can still replace a host. */
const RETENTION_MS = 366 * DAY;

/**
 * Lists the replacements to publish. A license that is revoked, or whose key is, neither gets a successor nor is one:
 * an attacker with the key and the ledger can compute its token. A replacement leads past such a license to the next.
 * @param records Oldest first.
 */
export function replacementsIn(
  records: readonly LicenseRecord[],
  { keyring, state, now }: { readonly keyring: Keyring; readonly state: CatalogState; readonly now: number },
): readonly Replacement[] {
  const revoked = new Set(state.revokedSerials);
  const keys = new Set(keyring.records.filter((key) => key.state !== 'revoked').map(({ id }) => id));
  const isValid = ({ terms, key }: LicenseRecord): boolean => !revoked.has(terms.serial) && keys.has(key);
  const bySerial = new Map(records.map((record) => [record.terms.serial, record]));
  /** For each replaced license, the latest end among it and all that come after it. */
  const lastEnds = new Map<LicenseRecord, number>();
  const lastEndOf = (record: LicenseRecord): number => lastEnds.get(record) ?? graceEnd(record.terms);
  const replacements: Replacement[] = [];
  for (const successor of records.filter(isValid).reverse()) {
    const serials = new Set(replacedSerials(successor));
    for (const serial of serials) {
      const replaced = bySerial.get(serial);
      if (replaced === undefined) continue;
      if (!isValid(replaced)) {
        for (const earlier of replacedSerials(replaced)) serials.add(earlier);
        continue;
      }
      const lastEnd = Math.max(lastEndOf(replaced), lastEndOf(successor));
      lastEnds.set(replaced, lastEnd);
      // A record of release 0.3.0 or earlier has no digest if its token is lost.
      if (lastEnd + RETENTION_MS > now && replaced.digest !== undefined && successor.digest !== undefined)
        replacements.push({ replaced, successor, label: successorLabel(replaced.digest, successor.digest) });
    }
  }
  return replacements;
}

/**
 * Returns the entry of a replacement. A clone, which has no tokens, signs both licenses again.
 * @throws HS-1753 if the tokens are not those that the records describe, or belong to different customers.
 */
export async function sealReplacement(
  { workspace, keyring }: { readonly workspace: Workspace; readonly keyring: Keyring },
  { replaced, successor, label }: Replacement,
): Promise<string> {
  const old = await recoverToken(workspace, keyring, replaced);
  const token = await recoverToken(workspace, keyring, successor);
  // The ledger is unsigned, and write access to it must not be enough to get the license of another customer.
  const keys = parseLicenseKeys(canonicalJsonBytes(licenseKeys(workspace, keyring.records, [])), 'the key list');
  const customer = signedLicense(old, keys)?.customer;
  const entry =
    customer !== undefined && customer === signedLicense(token, keys)?.customer && sealSuccessor(old, token);
  if (entry !== false && entry.startsWith(label)) return entry;
  throw new HyperSyncError(
    codes.licenseRecordDamaged,
    `The ledger says that ${successor.terms.serial} replaces it, but their tokens do not match their records or are for different customers.`,
  );
}
