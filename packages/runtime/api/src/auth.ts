import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codes, errorFrom, HyperSyncError, type Clock } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import { Refusals, type ClientToken, type Roster } from '@hypersync/network';
import {
  judgeCertificate,
  presentedOn,
  requireLoopbackHost,
  requireSameOrigin,
  type CertificateCheck,
} from '@hypersync/network/server';
import {
  type ClientIdentity,
  type Role,
  AccessGuard,
  DEFAULT_POLICY,
  type DecisionPoint,
  ROLES,
} from '@hypersync/access';
import { RateLimit } from './rate-limit.ts';
import { identify, LOCAL_CALLER } from './tokens.ts';

/**
 * Rate limit cost of a failed authentication, in requests. It is charged to a separate bucket, because behind a load
 * balancer health probes come from the same address.
 */
const FAILED_AUTH_COST = 100;

/**
 * In a request, this header says that the caller has a certificate that it could not present. In a response, it says
 * that an open API has served the request as `local` instead of using the caller's credential.
 */
export const CREDENTIAL_HEADER = 'hypersync-credential';

/** The parts of a request that are available before its body is read. */
interface RequestHead {
  readonly headers: IncomingHttpHeaders;
  readonly address: string;
  readonly socket?: Socket;
}

/** Authenticates, authorizes and rate-limits a request before any other processing. */
export class Authenticator {
  #tokens: readonly ClientToken[] | null;
  /** The revocations that an open API knows, although it admits no token. */
  #revoked: readonly ClientToken[] = [];
  readonly #rate: RateLimit;
  readonly #roster: (() => Roster) | undefined;
  readonly #policy: DecisionPoint;
  readonly #check: CertificateCheck | undefined;
  readonly refusals = new Refusals();

  constructor(
    tokens: readonly ClientToken[] | null,
    clock: Clock,
    roster?: () => Roster,
    policy = DEFAULT_POLICY,
    check?: CertificateCheck,
  ) {
    this.#check = check;
    this.#policy = policy;
    this.#roster = roster;
    this.#tokens = tokens;
    this.#rate = new RateLimit(clock);
  }

  /** Whether anything other than the fixed roles may decide. */
  get hasPolicy(): boolean {
    return this.#policy !== DEFAULT_POLICY;
  }

  /** Replaces the access list. An API that was opened without one stays without one. */
  changeTokens(tokens: readonly ClientToken[]): void {
    if (this.#tokens === null) this.#revoked = tokens.filter(({ role }) => role === 'none');
    else this.#tokens = tokens;
  }

  /**
   * Returns the caller's identity, and counts each rejection.
   * @param role The role of the route; null if it is public. The caller's guard enforces it.
   * @throws HS-2301, HS-2305 or HS-2314.
   */
  admit(request: RequestHead, role: Role | null): ClientIdentity {
    try {
      return this.#callerOf(request, role);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      this.refusals.add(code, message, request.address);
      throw thrown;
    }
  }

  /**
   * Whether a request that `admit` has accepted runs as `local` although it has a credential.
   * @throws HS-2301 if the credential is ignored, but a policy has come into force since the request was accepted.
   */
  ignoresCredential(request: RequestHead, caller: ClientIdentity): boolean {
    if (caller !== LOCAL_CALLER || !hasCredential(request)) return false;
    if (this.#isPolicyInForce) throw unverifiable(request);
    return true;
  }

  /** Returns the guard for a caller's request. It throws HS-2302 for what the policy denies, and counts that. */
  guardOf(caller: ClientIdentity, address: string): AccessGuard {
    const code = codes.apiForbidden;
    const refused = (why: string): void => this.refusals.add(code, why, address);
    return new AccessGuard(this.#policy, { ...caller, address }, { code, refused });
  }

  #callerOf(request: RequestHead, role: Role | null): ClientIdentity {
    const { headers, address } = request;
    requireSameOrigin(headers.origin, headers.host);
    if (this.#tokens === null) {
      this.#rate.take(address);
      requireLoopbackHost(headers.host);
      return role === null ? LOCAL_CALLER : this.#identifyIfPossible(request, role);
    }
    if (role === null) {
      this.#rate.take(address);
      return { name: '', role: 'read' };
    }
    const caller = this.#identify(this.#tokens, request);
    this.#rate.take(`token ${caller.name}`);
    return caller;
  }

  /** Unlike `hasPolicy`, this follows a decision point that switches between a policy and the fixed roles. */
  get #isPolicyInForce(): boolean {
    return this.#policy.allowedKeys?.({ ...LOCAL_CALLER, address: undefined }, 'keys:read') !== undefined;
  }

  /**
   * Identifies the caller of an open API, which knows no tokens. Under a policy, a credential is used or refused.
   * Without a policy, a credential never reduces a caller's rights, because released programs rely on that.
   */
  #identifyIfPossible(request: RequestHead, role: Role): ClientIdentity {
    if (!hasCredential(request)) return LOCAL_CALLER;
    const { headers, socket } = request;
    const isCertified = headers.authorization === undefined && socket instanceof TLSSocket;
    const certified = isCertified ? judgeCertificate(socket, this.#revoked, this.#roster, this.#check).client : null;
    if (!this.#isPolicyInForce)
      return certified !== null && ROLES.indexOf(certified.role) >= ROLES.indexOf(role) ? certified : LOCAL_CALLER;
    if (certified === null) throw unverifiable(request);
    return certified;
  }

  /** Identifies the caller by bearer token if one is sent, and otherwise by client certificate. */
  #identify(
    tokens: readonly ClientToken[],
    { headers: { authorization }, address, socket }: RequestHead,
  ): ClientIdentity {
    try {
      const isCertified = authorization === undefined && socket instanceof TLSSocket;
      const judged = isCertified ? judgeCertificate(socket, tokens, this.#roster, this.#check) : null;
      if (judged?.refusal != null) throw new HyperSyncError(codes.apiUnauthenticated, judged.refusal);
      return judged?.client ?? identify(tokens, authorization);
    } catch (error) {
      this.#rate.take(`guesses ${address}`, FAILED_AUTH_COST);
      throw error;
    }
  }
}

function hasCredential({ headers, socket }: RequestHead): boolean {
  if (headers.authorization !== undefined || headers[CREDENTIAL_HEADER] !== undefined) return true;
  return socket instanceof TLSSocket && presentedOn(socket) !== null;
}

/** Returns the error for a credential that an open API cannot verify. */
function unverifiable({ headers, socket }: RequestHead): HyperSyncError {
  const refusal = (message: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.apiUnauthenticated, `An access policy is in force, and ${message}`, { hint });
  if (headers.authorization !== undefined)
    return refusal(
      'the token is unknown, because the node has no token file.',
      'List the token in security.api_tokens_file and restart the node, or use a client certificate.',
    );
  if (socket instanceof TLSSocket)
    return refusal(
      "the client certificate has no role, has expired or is not from the cluster's CA.",
      `Give this certificate a role in security.api_tokens_file and restart the node, or use another one: ${steps().issueClient}.`,
    );
  return refusal(
    'the client certificate could not be presented.',
    "Pass the cluster's CA with --ca. A node without TLS accepts only the tokens in security.api_tokens_file.",
  );
}
