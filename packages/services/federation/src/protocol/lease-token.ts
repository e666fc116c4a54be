import { codes, HyperSyncError, systemClock, type Clock } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { refuseEmptyNames } from './empty-names.ts';
import type { AgentIdentity, LeaseKeys } from './messages.ts';

/** The JWT algorithm, issuer and type of a lease token. */
export const LEASE_ALGORITHM = 'EdDSA';
export const LEASE_ISSUER = 'hypersync-forge';
export const LEASE_TYPE = 'hypersync-lease+jwt';

interface Payload {
  readonly sub: string;
  readonly exp: number;
  readonly term: number;
  readonly instance: string;
}

/** What a lease token says. */
export interface LeaseClaims extends AgentIdentity {
  /** The fencing token. */
  readonly term: number;
  readonly expiresAt: Date;
}

/** What a lease token is verified against. */
export interface LeaseExpectations {
  /** The answer of `GET /federation/keys`. */
  readonly keys: LeaseKeys;
  readonly environment: string;
  /** The highest term accepted so far. Without it, a replaced leader's token is valid until it expires. */
  readonly minimumTerm?: number | undefined;
  readonly clock?: Clock | undefined;
}

const LEASE_EXPECTATIONS: OptionRules<LeaseExpectations> = {
  keys: 'object',
  environment: 'string',
  minimumTerm: 'number?',
  clock: 'object?',
};

/**
 * Verifies a lease token without contacting the forge.
 * @throws HS-2514 if it is forged, expired, for another environment or from a term below `minimumTerm`.
 */
export async function verifyLeaseToken(token: string, expected: LeaseExpectations): Promise<LeaseClaims> {
  checkOptions('verifyLeaseToken', expected, LEASE_EXPECTATIONS);
  refuseEmptyNames('verifyLeaseToken', expected);
  const { keys, environment, minimumTerm = 0, clock = systemClock } = expected;
  const { createLocalJWKSet, jwtVerify } = await import('jose');
  const { payload } = await jwtVerify<Payload>(token, createLocalJWKSet({ keys: [...keys.keys] }), {
    algorithms: [LEASE_ALGORITHM],
    issuer: LEASE_ISSUER,
    typ: LEASE_TYPE,
    audience: environment,
    requiredClaims: ['sub', 'exp', 'term', 'instance'],
    currentDate: new Date(clock.now()),
  }).catch((cause: unknown) => {
    throw invalid((cause as Error).message, cause);
  });
  const { sub: nodeId, instance: instanceId, term, exp } = payload;
  if (term < minimumTerm) throw invalid(`its term ${term} is lower than ${minimumTerm}`);
  return { environment, nodeId, instanceId, term, expiresAt: new Date(exp * 1000) };
}

function invalid(reason: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.leaseTokenInvalid, `The lease token is invalid: ${reason}.`, { cause });
}
