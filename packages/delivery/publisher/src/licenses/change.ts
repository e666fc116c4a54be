import { codes, HyperSyncError } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { openKeyring } from '../keyring.ts';
import { publishSuccessor } from '../successors/publish.ts';
import { DAY } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { checkNodeLimit, issueDraft, randomSerial, trialsEndedBy, wholeSeconds } from './issue.ts';
import { withLedger } from './ledger.ts';
import { findLicense, licensesOf, type IssuedLicense } from './list.ts';
import { requirePaidLicense, revokedError } from './paid-license.ts';
import { isTrial } from './relations.ts';
import type { Renewal, RenewalRequest } from './renew.ts';
import { chainOf, dayOf, latestIssue, latestReplacement } from './terms.ts';
import { exportToken, recoverToken } from './tokens.ts';

/** The license to change, and the terms that change. */
export interface LicenseChange extends Pick<RenewalRequest, 'of' | 'serial' | 'out'> {
  readonly tier?: TierId | undefined;
  /** The node limit, or 0 to use the tier's limit. */
  readonly nodes?: number | undefined;
  /** When the change takes effect, in ms since the Unix epoch. Defaults to now. */
  readonly from?: number | undefined;
  /** Drops the changes that would have started after this one. */
  readonly cancelPending?: boolean | undefined;
}

/** A contract's licenses, as seen from the time of a change. */
interface Schedule {
  /** The newest license, which has the contract's end. */
  readonly last: IssuedLicense;
  /** When the change starts. */
  readonly from: number;
  /** The license that is in force then. */
  readonly present: IssuedLicense;
  /** The licenses that start later. */
  readonly pending: readonly IssuedLicense[];
}

/**
 * Issues a license that replaces another with a different tier or node limit, and keeps the contract's end. If the
 * contract already has those terms at that time, it returns the license that has them.
 * @throws HS-1751 if the license is revoked, replaced or ended, or if a later change is pending.
 */
export async function changeLicense(
  workspace: Workspace,
  passphrase: Secret,
  request: LicenseChange,
): Promise<Renewal> {
  const change = await withLedger(workspace, async (ledger) => {
    const { of, out } = request;
    const keyring = openKeyring(workspace, passphrase);
    const named =
      'serial' in of
        ? findLicense(ledger.all, of.serial)
        : requirePaidLicense(workspace, of.customer, ledger.all, 'change');
    const own = licensesOf(ledger.all, named.terms.customer);
    const now = wholeSeconds(workspace.clock.now());
    const schedule = scheduleOf(named, own, Math.max(now, request.from ?? now));
    const { last, from, present, pending } = schedule;
    if (last.revoked) throw revokedError(last, own);

    const { tier = present.terms.tier, nodes = present.terms.nodes } = request;
    const cancels = request.cancelPending === true && pending.length > 0;
    if (tier === present.terms.tier && nodes === present.terms.nodes && !cancels && !present.revoked) {
      refuseOtherSerial(request, present, own);
      await exportToken(workspace, keyring, present, out);
      return { license: present, changed: false };
    }

    checkNodeLimit(workspace, tier, request.nodes ?? 0);
    checkDate(schedule, request.from, now);
    checkCurrent(schedule, named, cancels);
    // Write access to the license records must not be enough to choose the terms that are signed.
    for (const source of new Set([present, last])) await recoverToken(workspace, keyring, source);
    const grant = { ...last.terms, tier, nodes, notBefore: from, serial: request.serial ?? randomSerial() };
    const trial = isTrial(last, own);
    const replaces = [present, ...pending].map(({ terms }) => terms.serial);
    if (!trial) replaces.push(...trialsEndedBy(grant, own));
    const draft = { grant, name: last.name, trial, changes: last.terms.serial, replaces, out };
    return { license: await issueDraft(workspace, keyring, ledger, draft), changed: true };
  });
  await publishSuccessor(workspace, passphrase, change.license);
  return change;
}

function scheduleOf(named: IssuedLicense, own: readonly IssuedLicense[], time: number): Schedule {
  const last = latestReplacement(named, new Map(own.map((one) => [one.terms.serial, one])));
  const chain = chainOf(last, own);
  const from = Math.max(time, Math.min(...chain.map(({ terms }) => terms.notBefore)));
  const position = chain.findIndex(({ terms }) => terms.notBefore <= from);
  return { last, from, present: latestIssue(chain[position] ?? last, own), pending: chain.slice(0, position) };
}

/** Refuses a date outside the rest of the contract. Today's date means now. */
function checkDate({ last, from }: Schedule, wanted: number | undefined, now: number): void {
  const { serial, expires } = last.terms;
  if (wanted !== undefined && wanted < from - (from % DAY)) {
    const reason = from === now ? 'that day has passed' : `${serial} starts on ${dayOf(from)}`;
    throw new HyperSyncError(codes.invalidUsage, `A change cannot start on ${dayOf(wanted)}, because ${reason}.`, {
      hint: 'Leave out --from to change the license as early as possible.',
    });
  }
  if (from < expires) return;
  const message = `${serial} ${expires <= now ? 'ended' : 'ends'} on ${dayOf(expires)}, before the change would start.`;
  throw new HyperSyncError(codes.licenseNotRenewable, message, {
    hint: `Renew it first, and then change the renewed license: hyper-publish license renew ${serial}`,
  });
}

/** Refuses a change that overlooks another: one that has replaced the named license, or one that is pending. */
function checkCurrent({ last, present, pending }: Schedule, named: IssuedLicense, cancels: boolean): void {
  const { serial } = last.terms;
  if (named !== present && !pending.includes(named)) {
    throw new HyperSyncError(codes.licenseNotRenewable, `${named.terms.serial} is replaced by ${serial}.`, {
      hint: `Name ${serial} instead, or use --customer.`,
    });
  }
  if (pending.length === 0 || cancels) return;
  const day = dayOf(last.terms.notBefore);
  throw new HyperSyncError(codes.licenseNotRenewable, `A change is pending: ${serial} starts on ${day}.`, {
    hint: `Add --cancel-pending to drop that change, or --from ${day} to add to it.`,
  });
}

function refuseOtherSerial({ serial }: LicenseChange, present: IssuedLicense, own: readonly IssuedLicense[]): void {
  if (serial === undefined || chainOf(present, own).some(({ terms }) => terms.serial === serial)) return;
  throw new HyperSyncError(codes.licenseNotRenewable, `${present.terms.serial} already has these terms.`, {
    hint: 'Leave out --serial to get that license.',
  });
}
