import { codes, HyperSyncError, systemRandom, toHex, type Random } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { graceEnd, looksLikeTrial, NO_END, type LicenseTerms } from '@hypersync/entitlement';
import { parseTier, tierCovers, TIERS, type TierId } from '@hypersync/manifest';
import { secretOf, type Secret } from '@hypersync/registry-client';
import { newestSigner, openKeyring, type Keyring } from '../keyring.ts';
import { stableNumber } from '../releases/history.ts';
import { readState } from '../tree/catalog-state.ts';
import { publishSuccessor } from '../successors/publish.ts';
import { DAY } from '../tree/tuf-author.ts';
import { catalogOf } from '../workspace-catalog.ts';
import type { Workspace } from '../workspace.ts';
import { cleanName, customerForLicense } from './customers.ts';
import { withLedger, type OpenLedger } from './ledger.ts';
import { checkSerial, licensesOf, type IssuedLicense } from './list.ts';
import { storeLocally, tokenDigest, tokenPath, type LicenseRecord } from './records.ts';
import { isTrial } from './relations.ts';
import { contractOf, endPhrase, termOf } from './terms.ts';
import { copyToken, refuseOverwrite, signToken } from './tokens.ts';

/** The terms of a license to issue. */
export interface LicenseRequest {
  /** The ID or name of a customer, or the ID of a new one. */
  readonly customer: string;
  /** The name of a new customer. Defaults to the ID. */
  readonly name?: string | undefined;
  readonly tier: TierId;
  /** The validity period, in days. Give either this or `expires`. */
  readonly days?: number | undefined;
  /** The end of validity, in ms since the Unix epoch, or null for a license without an end. */
  readonly expires?: number | null;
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
   * Whether the license is a trial, which leaves the customer's paid license valid. It must be given for a short
   * license of a higher tier that does not end with the paid one.
   * @default false
   */
  readonly trial?: boolean | undefined;
}

/** A license that has yet to be numbered and signed. */
interface LicenseDraft
  extends Pick<LicenseRecord, 'renews' | 'changes' | 'replaces'>, Pick<LicenseRequest, 'trial' | 'out'> {
  readonly grant: Omit<LicenseTerms, 'vendor' | 'name' | 'issuedAt' | 'sequence' | 'trial'>;
  /** The customer's present name. */
  readonly name: string;
  /** For a reissue, the sequence number and trial flag of the original, so that both supersede the same licenses. */
  readonly place?: Place;
}

type Place = Pick<LicenseTerms, 'sequence' | 'trial'>;

type NewLicense = IssuedLicense & { readonly token: Secret };

/**
 * Issues a license, records it in the license ledger and stores its token in the workspace with mode 0600.
 * @throws HS-1308 for invalid terms, HS-1730 if `request.out` already has content, or an error of {@link withLedger}.
 */
export async function issueWorkspaceLicense(
  workspace: Workspace,
  passphrase: Secret,
  request: LicenseRequest,
  random: Random = systemRandom,
): Promise<NewLicense> {
  const license = await withLedger(workspace, async (ledger) => {
    const { trial, out, notBefore = workspace.clock.now() } = request;
    const { id, name } = customerForLicense(workspace, ledger.all, request);
    const grant = {
      customer: id,
      serial: request.serial ?? randomSerial(random),
      tier: request.tier,
      nodes: request.nodes ?? 0,
      notBefore: wholeSeconds(notBefore),
      expires: requestedExpiry(request, notBefore),
      graceDays: request.graceDays ?? (request.expires === null ? 0 : 14),
      floor: request.floor ?? stableNumber(readState(workspace.paths.tree, workspace.vendor)),
    };
    const own = licensesOf(ledger.all, id);
    const replaces = trial === true ? [] : trialsEndedBy(grant, own);
    const issued = await issueDraft(workspace, openKeyring(workspace, passphrase), ledger, {
      grant,
      name,
      trial,
      out,
      replaces,
    });
    const paid = paidLicenseAt(grant.notBefore, own);
    if (trial !== true && paid !== undefined && paid.terms.expires > grant.notBefore) {
      const detail = `${cleanName(name)} also keeps ${paid.terms.serial}; license change and license renew replace a license`;
      workspace.onProgress({ step: 'note', detail });
    }
    return issued;
  });
  await publishSuccessor(workspace, passphrase, license);
  return license;
}

function requestedExpiry({ days, expires }: LicenseRequest, notBefore: number): number {
  if ((days === undefined) === (expires === undefined))
    throw new HyperSyncError(codes.invalidLicenseTerms, 'Cannot issue a license: give either its days or its end.');
  return expires === null ? NO_END : checkedExpiry(expires ?? notBefore + (days ?? 0) * DAY);
}

/** Rounds an expiry to the precision of a license, and throws HS-1308 if it would pass for no end. */
export function checkedExpiry(time: number): number {
  if (time < NO_END) return wholeSeconds(time);
  throw new HyperSyncError(codes.invalidLicenseTerms, 'Cannot issue a license: it must expire before the year 9999.');
}

/** Signs and records a license. No token is written before the license ledger has its record. */
export async function issueDraft(
  workspace: Workspace,
  keyring: Keyring,
  ledger: OpenLedger,
  draft: LicenseDraft,
): Promise<NewLicense> {
  const { grant, name, renews, changes, replaces = [], out } = draft;
  refuseOverwrite(out);
  checkUnused(workspace, ledger.all, grant.serial);

  const { customer, serial, tier, nodes, notBefore, expires, graceDays, floor } = grant;
  const terms = {
    customer,
    serial,
    tier,
    nodes,
    notBefore,
    expires,
    graceDays,
    floor,
    ...(name !== customer && { name }),
    ...(draft.place ?? placeAmong(licensesOf(ledger.all, customer), draft)),
    vendor: workspace.vendor,
    issuedAt: wholeSeconds(workspace.clock.now()),
  };
  const signer = newestSigner(keyring, 'licenses');
  const token = await signToken(terms, signer);
  const links = {
    ...(renews && { renews }),
    ...(changes !== undefined && { changes }),
    ...(replaces.length > 0 && { replaces }),
  };
  const record = { terms, key: signer.id, digest: tokenDigest(token), ...links };
  await ledger.add(record);

  const file = tokenPath(workspace, terms.serial);
  storeLocally(workspace, record, token);
  if (out !== undefined) copyToken(token, out, file);
  return { ...record, name, revoked: false, replacedBy: null, file, token: secretOf(token) };
}

/**
 * Lists the trials that a paid license replaces. A customer's first paid license replaces the trials before it. Beside
 * a paid license, a running trial is replaced when the customer buys its tier.
 */
export function trialsEndedBy(
  grant: Pick<LicenseTerms, 'tier' | 'notBefore'>,
  own: readonly IssuedLicense[],
): readonly string[] {
  const paid = paidLicenseAt(grant.notBefore, own);
  const isFirst = paid === undefined || graceEnd(paid.terms) <= grant.notBefore;
  const isEnded = ({ terms }: IssuedLicense): boolean =>
    (isFirst && terms.sequence > (paid?.terms.sequence ?? 0)) ||
    (graceEnd(terms) > grant.notBefore && tierCovers(parseTier(grant.tier), parseTier(terms.tier)));
  return own
    .filter((one) => !one.revoked && one.replacedBy === null && isTrial(one, own) && isEnded(one))
    .map(({ terms }) => terms.serial);
}

/** Returns the newest paid license that has started by `time`, or else the newest. It may have expired. */
function paidLicenseAt(time: number, own: readonly IssuedLicense[]): IssuedLicense | undefined {
  const paid = own
    .filter((one) => !one.revoked && !isTrial(one, own))
    .sort((a, b) => a.terms.sequence - b.terms.sequence);
  return paid.findLast(({ terms }) => terms.notBefore <= time) ?? paid.at(-1);
}

/**
 * Chooses a new license's sequence number. A trial shares the number of the paid license, so that installers of every
 * release accept the two in either order.
 */
function placeAmong(own: readonly IssuedLicense[], { grant, trial }: LicenseDraft): Place {
  const next = own.reduce((most, { terms }) => Math.max(most, terms.sequence), 0) + 1;
  const paid = paidLicenseAt(grant.notBefore, own);
  if (paid === undefined || graceEnd(paid.terms) <= grant.notBefore) return { trial: trial ?? false, sequence: next };
  if (trial === undefined) refuseDoubtful(grant, paid, own);
  return trial === true ? { trial, sequence: paid.terms.sequence } : { trial: false, sequence: next };
}

/**
 * Refuses a license that may be a trial or a purchase. Hosts cannot return from a purchase to the paid license, and a
 * trial is not renewed, so either guess could do harm. A license that ends with the paid one is a purchase.
 */
function refuseDoubtful(grant: LicenseDraft['grant'], paid: IssuedLicense, own: readonly IssuedLicense[]): void {
  // A renewed license is valid from its issue, so its dates overlap with its predecessor's. The comparison uses the
  // term that was sold instead.
  const term = Math.max(termOf(paid), termOf(contractOf(paid, own)));
  const { serial, expires } = paid.terms;
  if (Math.abs(grant.expires - expires) <= DAY) return;
  if (!looksLikeTrial(grant, { ...paid.terms, notBefore: expires - term }, TIERS)) return;
  const message = `${cleanName(paid.name)} has the paid license ${serial} (${endPhrase(paid)}), so a short license of a higher tier may be a trial or a purchase.`;
  throw new HyperSyncError(codes.invalidUsage, message, {
    hint: `Add --trial or --no-trial. To upgrade the paid license until its end: hyper-publish license change ${serial} --tier ${grant.tier}`,
  });
}

/** @throws HS-1002 for a node limit that would have no effect. */
export function checkNodeLimit(workspace: Workspace, tierId: string, nodes: number): void {
  if (nodes === 0) return;
  const tier = catalogOf(workspace).tiers.find(({ id }) => id === tierId);
  if (tier === undefined || tier.maxNodes === 0 || nodes <= tier.maxNodes) return;
  throw new HyperSyncError(
    codes.invalidUsage,
    `${tier.title} allows ${tier.maxNodes} nodes. A license can only lower that limit, so ${nodes} would have no effect.`,
    { hint: 'Leave out --nodes, or choose a tier that allows more nodes.' },
  );
}

function checkUnused(workspace: Workspace, all: readonly IssuedLicense[], serial: string): void {
  checkSerial(serial);
  const { revokedSerials } = readState(workspace.paths.tree, workspace.vendor);
  const isUsed = revokedSerials.includes(serial) || all.some(({ terms }) => terms.serial === serial);
  if (!isUsed && !pathExists(tokenPath(workspace, serial))) return;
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
