import { createHash } from 'node:crypto';
import { codes, errorFrom, HyperSyncError, isHyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import {
  graceEnd,
  licenseState,
  openSuccessors,
  replacedAt,
  startedSuccessors,
  verifyLicense,
  wasInForce,
  type License,
  type Successor,
} from '@hypersync/entitlement';
import { TIERS, type TierId } from '@hypersync/manifest';
import { LRUCache } from 'lru-cache';
import type { Tree } from './tree/tree.ts';

/** The caller of a request. `refused` means that it sent a token that is not a currently valid license. */
export type Identity =
  | { readonly kind: 'anonymous' }
  | { readonly kind: 'refused'; readonly reason: string; readonly ended?: readonly Ended[] }
  | Licensed;

interface Licensed {
  readonly kind: 'licensed';
  readonly tier: TierId;
  readonly customer: string;
  readonly serial: string;
  /** The presented license and its successors, as far as they have been replaced. */
  readonly ended?: readonly Ended[];
}

/** A genuine license that was replaced at `until`, or whose grace period ended then, in ms since the Unix epoch. */
interface Ended extends Licensed {
  readonly until: number;
}

/** Identifies the caller of a request from its Authorization header. */
export interface Authenticator {
  authenticate(authorization: string | undefined): Promise<Identity>;
}

interface Verified {
  readonly license: License;
  /** The terms of the licenses that replace it, without their tokens. */
  readonly successors: readonly Successor[];
}

type Verification = Verified | { readonly reason: string };

const MAX_CACHED_TOKENS = 10_000;

/**
 * Creates the license authenticator for one snapshot of the tree. Signature checks are cached, but dates are checked on
 * every request. The cache is keyed by SHA-256 so that it holds no tokens, and it is discarded with the snapshot whose
 * keys and revocations it reflects.
 */
export function createAuthenticator(tree: Tree, clock: Clock): Authenticator {
  const cache = new LRUCache<string, Promise<Verification>, string>({
    max: MAX_CACHED_TOKENS,
    memoMethod: (_key, _stale, { context: token }) => verify(token, tree),
  });
  return {
    async authenticate(authorization) {
      if (authorization === undefined || authorization === '') return { kind: 'anonymous' };
      const token = tokenOf(authorization);
      if (token === undefined || token.length > LIMITS.licenseBytes) {
        return {
          kind: 'refused',
          reason: 'Send the license as a bearer token, or as the password of basic authentication.',
        };
      }
      const key = createHash('sha256').update(token).digest('base64');
      const verification = await cache.memo(key, { context: token }).catch((error: unknown) => {
        // A file of the tree could not be read. The next request tries again.
        cache.delete(key);
        throw error;
      });
      return 'license' in verification
        ? identityOf(verification, tree, clock)
        : { kind: 'refused', reason: verification.reason };
    },
  };
}

/** Extracts the license. Basic authentication is for mirrors that can only send a user name and a password. */
function tokenOf(authorization: string): string | undefined {
  const [, scheme, value] = /^(Bearer|Basic) +([\x21-\x7e]+) *$/i.exec(authorization) ?? [];
  if (value === undefined || scheme?.toLowerCase() === 'bearer') return value;
  return /^[^:]*:([\x21-\x7e]+)$/.exec(Buffer.from(value, 'base64').toString())?.[1];
}

async function verify(token: string, tree: Tree): Promise<Verification> {
  let license: License;
  try {
    license = await verifyLicense(token, tree.licenseKeys);
  } catch (error) {
    // Fail closed. HyperSyncError messages are safe to return, because they never quote the token.
    return { reason: isHyperSyncError(error) ? error.message : 'The license cannot be read.' };
  }
  const successors = await successorsOf(token, license, tree);
  if ([license, ...successors.map((one) => one.license)].some(({ tier }) => !TIERS.includes(tier as TierId)))
    return { reason: 'The license is for a tier that this registry does not know.' };
  return { license, successors };
}

/** Opens the successors as a host does, with the token of the request. The registry has no other key to them. */
async function successorsOf(token: string, license: License, tree: Tree): Promise<readonly Successor[]> {
  try {
    const opened = await openSuccessors({ token, license }, tree.licenseKeys, tree.successors.entriesNear);
    return opened.map((one) => ({ license: one.license, replaces: one.replaces }));
  } catch (cause) {
    const message = `Cannot tell whether the license has been replaced: ${errorFrom(cause).message}`;
    throw new HyperSyncError(codes.treeFileDamaged, message, { cause });
  }
}

/** Gives the caller the rights of the license that applies now: the presented one, or its last started successor. */
function identityOf({ license: presented, successors }: Verified, tree: Tree, clock: Clock): Identity {
  const started = startedSuccessors(successors, Math.max(clock.now(), tree.latestSignedTime));
  const line = [presented, ...started.map((successor) => successor.license)];
  const license = line.at(-1) ?? presented;
  const state = licenseState(license, clock.now(), tree.latestSignedTime);
  // The serial number is the presented one, so that a report shows which license its host runs.
  const rightsOf = ({ tier }: License): Licensed => ({
    kind: 'licensed',
    tier: tier as TierId,
    customer: presented.customer,
    serial: presented.serial,
  });
  const ended = line.flatMap((one, index): Ended[] => {
    const next = line[index + 1];
    if (next !== undefined) return wasInForce(one, next) ? [{ ...rightsOf(one), until: replacedAt(one, next) }] : [];
    return state === 'expired' ? [{ ...rightsOf(one), until: graceEnd(one) }] : [];
  });
  if (state === 'active' || state === 'grace') return { ...rightsOf(license), ...(ended.length > 0 && { ended }) };
  const day = (time: number): string => new Date(time).toISOString().slice(0, 10);
  const reasons = {
    none: 'No license was provided.',
    'not-yet': `The license is not valid until ${day(license.notBefore)}.`,
    expired: `The license expired on ${day(license.expires)}, and its grace period of ${license.graceDays} days has ended.`,
    'clock-suspect':
      "The server's clock is earlier than a time that the vendor has already signed, so it cannot check licenses.",
  };
  return { kind: 'refused', reason: reasons[state], ...(state === 'expired' && { ended }) };
}
