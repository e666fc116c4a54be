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
import { type ClientIdentity, type Role, AccessGuard, DEFAULT_POLICY, type DecisionPoint } from '@hypersync/access';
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
      return role === null ? LOCAL_CALLER : this.#identifyIfPossible(request);
    }
    if (role === null) {
      this.#rate.take(address);
      return { name: '', role: 'read' };
    }
    const caller = this.#identify(this.#tokens, request);
    this.#rate.take(`token ${caller.name}`);
    return caller;
  }

  /** Identifies the caller of an open API, which knows no tokens. A credential is used or refused. */
  #identifyIfPossible({ headers, socket }: RequestHead): ClientIdentity {
    if (headers.authorization !== undefined)
      throw new HyperSyncError(codes.apiUnauthenticated, 'The token is unknown, because the node has no token file.', {
        hint: 'List the token in security.api_tokens_file and restart the node, or send no token.',
      });
    if (!(socket instanceof TLSSocket) || presentedOn(socket) === null) return LOCAL_CALLER;
    const { client, refusal } = judgeCertificate(socket, this.#revoked, this.#roster, this.#check);
    if (client !== null) return client;
    throw new HyperSyncError(
      codes.apiUnauthenticated,
      refusal ?? "The client certificate has no role, has expired or is not from the cluster's CA.",
      { hint: `Use another certificate: ${steps().issueClient}.` },
    );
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
