import { codes, HyperSyncError, systemRandom, toHex, type Random } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { graceEnd, looksLikeTrial, type LicenseTerms } from '@hypersync/entitlement';
import { TIERS, type TierId } from '@hypersync/manifest';
import { secretOf, type Secret } from '@hypersync/registry-client';
import { newestSigner, openKeyring, type Keyring } from '../keyring.ts';
import { stableNumber } from '../releases/history.ts';
import { readState } from '../tree/catalog-state.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { nameForLicense } from './customers.ts';
import { withLedger, type AddRecord } from './ledger.ts';
import { checkSerial, listLicenses, type IssuedLicense } from './list.ts';
import { storeLocally, tokenDigest, tokenPath, type LicenseRecord } from './records.ts';
import { isTrial } from './relations.ts';
import { contractOf, termOf } from './terms.ts';
import { copyToken, refuseOverwrite, signToken } from './tokens.ts';

/** The terms of a license to issue. */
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
   * The days after expiry during which upgrades and joins still work.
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
  /**
   * Whether the license is a trial, which leaves the customer's paid license valid. By default, a short license of a
   * higher tier is a trial.
   */
  readonly trial?: boolean | undefined;
}

/** A license that has yet to be numbered and signed. */
interface LicenseDraft extends Pick<LicenseRecord, 'renews'>, Pick<LicenseRequest, 'trial' | 'out'> {
  readonly grant: Omit<LicenseTerms, 'vendor' | 'issuedAt' | 'sequence' | 'trial'>;
  /** For a reissue, the sequence number and trial flag of the original, so that both supersede the same licenses. */
  readonly place?: Place;
}

type Place = Pick<LicenseTerms, 'sequence' | 'trial'>;

type NewLicense = IssuedLicense & { readonly token: Secret };

const LATEST_EXPIRY = Date.UTC(9999, 0);

/**
 * Issues a license, records it in the license ledger and stores its token in the workspace with mode 0600.
 * @throws HS-1308 for invalid terms, HS-1730 if `request.out` already has content, or an error of {@link withLedger}.
 */
export function issueWorkspaceLicense(
  workspace: Workspace,
  passphrase: Secret,
  request: LicenseRequest,
  random: Random = systemRandom,
): Promise<NewLicense> {
  return withLedger(workspace, (add) => {
    const { trial, out, notBefore = workspace.clock.now() } = request;
    const grant = {
      customer: nameForLicense(workspace, request.customer),
      serial: request.serial ?? randomSerial(random),
      tier: request.tier,
      nodes: request.nodes ?? 0,
      notBefore: wholeSeconds(notBefore),
      expires: wholeSeconds(notBefore + request.days * DAY),
      graceDays: request.graceDays ?? 14,
      floor: request.floor ?? stableNumber(readState(workspace.paths.tree, workspace.vendor)),
    };
    return issueDraft(workspace, openKeyring(workspace, passphrase), add, { grant, trial, out });
  });
}

/** Signs and records a license. No token is written before the license ledger has its record. */
export async function issueDraft(
  workspace: Workspace,
  keyring: Keyring,
  add: AddRecord,
  draft: LicenseDraft,
): Promise<NewLicense> {
  const { grant, renews, out } = draft;
  refuseOverwrite(out);
  checkUnused(workspace, grant.serial);
  if (grant.expires > LATEST_EXPIRY)
    throw new HyperSyncError(codes.invalidLicenseTerms, 'Cannot issue a license: it must expire before the year 9999.');

  const issuedAt = wholeSeconds(workspace.clock.now());
  const place = draft.place ?? placeAmong(listLicenses(workspace), draft);
  const terms = { ...grant, ...place, vendor: workspace.vendor, issuedAt };
  const signer = newestSigner(keyring, 'licenses');
  const token = await signToken(terms, signer);
  const record = {
    terms,
    key: signer.id,
    digest: tokenDigest(token),
    ...(renews && { renews, replaces: [renews.serial] }),
  };
  await add(record);

  const file = tokenPath(workspace, terms.serial);
  storeLocally(workspace, record, token);
  if (out !== undefined) copyToken(token, out, file);
  return { ...record, revoked: false, file, token: secretOf(token) };
}

/**
 * Chooses a new license's sequence number, and decides whether the license is a trial. A trial shares the number of the
 * paid license, so that installers of every release accept the two in either order.
 */
function placeAmong(all: readonly IssuedLicense[], draft: LicenseDraft): Place {
  const { grant } = draft;
  const own = all.filter(({ terms }) => terms.customer === grant.customer);
  const next = Math.max(0, ...own.map(({ terms }) => terms.sequence)) + 1;
  const paid = own
    .toSorted((a, b) => a.terms.sequence - b.terms.sequence)
    .findLast((license) => !license.revoked && !isTrial(license, own));
  if (paid === undefined || graceEnd(paid.terms) <= grant.notBefore)
    return { trial: draft.trial ?? false, sequence: next };

  // A renewed license is valid from its issue, so its dates overlap with its predecessor's. The comparison uses the
  // term that was sold instead.
  const term = Math.max(termOf(paid), termOf(contractOf(paid, own)));
  const sold = { ...paid.terms, notBefore: paid.terms.expires - term };
  const trial = draft.trial ?? looksLikeTrial(grant, sold, TIERS);
  return { trial, sequence: trial ? paid.terms.sequence : next };
}

function checkUnused(workspace: Workspace, serial: string): void {
  checkSerial(serial);
  const { revokedSerials } = readState(workspace.paths.tree, workspace.vendor);
  const used = [...revokedSerials, ...listLicenses(workspace).map(({ terms }) => terms.serial)];
  if (!used.includes(serial) && !pathExists(tokenPath(workspace, serial))) return;
  throw new HyperSyncError(codes.versionImmutable, `A license with the serial ${serial} has already been issued.`, {
    hint: `Choose another serial number, or get that license's token with hyper-publish license export ${serial}`,
  });
}

/** Returns a new serial number, such as `L-0a1b2c3d4e5f6071`. */
export function randomSerial(random: Random = systemRandom): string {
  return `L-${toHex(random.bytes(8))}`;
}

/** Rounds a time in ms down to whole seconds, the precision of license claims. */
export function wholeSeconds(time: number): number {
  return Math.floor(time / 1000) * 1000;
}
