import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codes, errorFrom, HyperSyncError, type Clock } from '@hypersync/base';
import { certifiedClient, Refusals, type ClientToken, type Roster } from '@hypersync/network';
import { type ClientIdentity, type Role, AccessGuard, DEFAULT_POLICY, type DecisionPoint } from '@hypersync/access';
import { namesLoopback } from './listen.ts';
import { RateLimit } from './rate-limit.ts';
import { identify, LOCAL_CALLER } from './tokens.ts';

/**
 * Rate limit cost of a failed authentication, in requests. It is charged to a separate bucket, because behind a load
 * balancer health probes come from the same address.
 */
const FAILED_AUTH_COST = 100;

/** The parts of a request that are available before its body is read. */
interface RequestHead {
  readonly headers: IncomingHttpHeaders;
  readonly address: string;
  readonly socket?: Socket;
}

/** Authenticates, authorizes and rate-limits a request before any other processing. */
export class Authenticator {
  #tokens: readonly ClientToken[] | null;
  readonly #rate: RateLimit;
  readonly #roster: (() => Roster) | undefined;
  readonly #policy: DecisionPoint;
  readonly refusals = new Refusals();

  constructor(tokens: readonly ClientToken[] | null, clock: Clock, roster?: () => Roster, policy = DEFAULT_POLICY) {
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
    if (this.#tokens !== null) this.#tokens = tokens;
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

  /** Returns the guard for a caller's request. It throws HS-2302 for what the policy denies, and counts that. */
  guardOf(caller: ClientIdentity, address: string): AccessGuard {
    const code = codes.apiForbidden;
    const refused = (why: string): void => this.refusals.add(code, why, address);
    return new AccessGuard(this.#policy, { ...caller, address }, { code, refused });
  }

  #callerOf(request: RequestHead, role: Role | null): ClientIdentity {
    const { headers, address } = request;
    if (isCrossOrigin(headers))
      throw new HyperSyncError(
        codes.originNotAllowed,
        'Cross-origin requests are not allowed: the Origin header does not match the Host header.',
      );
    if (this.#tokens === null) {
      this.#rate.take(address);
      if (namesLoopback(headers.host)) return LOCAL_CALLER;
      throw new HyperSyncError(codes.originNotAllowed, 'The Host header must be localhost or a loopback address.');
    }
    if (role === null) {
      this.#rate.take(address);
      return { name: '', role: 'read' };
    }
    const caller = this.#identify(this.#tokens, request);
    this.#rate.take(`token ${caller.name}`);
    return caller;
  }

  /** Identifies the caller by bearer token if one is sent, and otherwise by client certificate. */
  #identify(
    tokens: readonly ClientToken[],
    { headers: { authorization }, address, socket }: RequestHead,
  ): ClientIdentity {
    try {
      const isCertified = authorization === undefined && socket instanceof TLSSocket;
      const certified = isCertified ? certifiedClient(socket, tokens, this.#roster) : null;
      if (certified === null && isCertified && socket.authorized)
        throw new HyperSyncError(codes.apiUnauthenticated, 'The client certificate has no role or was revoked.');
      return certified ?? identify(tokens, authorization);
    } catch (error) {
      this.#rate.take(`guesses ${address}`, FAILED_AUTH_COST);
      throw error;
    }
  }
}

/**
 * Detects cross-site requests. A browser on this machine, or one with a client certificate, sends requests for any open
 * page, but names that page in Origin.
 */
function isCrossOrigin({ origin, host }: IncomingHttpHeaders): boolean {
  return origin !== undefined && URL.parse(origin)?.host !== host;
}
