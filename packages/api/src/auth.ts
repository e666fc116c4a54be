import type { IncomingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codes, errorFrom, HyperSyncError, type Clock } from '@hypersync/base';
import { certifiedClient, Refusals, type ClientIdentity, type ClientToken, type Role } from '@hypersync/network';
import { namesLoopback } from './listen.ts';
import { RateLimit } from './rate-limit.ts';
import { demandRole, identify, LOCAL_CALLER } from './tokens.ts';

/** A token that is wrong costs as much as so many requests. Of an account of its own: behind a balancer, probes have the same address. */
const PRICE_OF_A_GUESS = 100;

/** What is known of a request before it is read. */
interface Knock {
  readonly headers: IncomingHttpHeaders;
  readonly address: string;
  readonly socket?: Socket;
}

/** Says who asks, and whether they may, before anything else of a request is looked at. */
export class Doorkeeper {
  #tokens: readonly ClientToken[] | null;
  readonly #rate: RateLimit;
  readonly refusals = new Refusals();

  constructor(tokens: readonly ClientToken[] | null, clock: Clock) {
    this.#tokens = tokens;
    this.#rate = new RateLimit(clock);
  }

  /** From now on these count. Where none were needed, none are. */
  changeTokens(tokens: readonly ClientToken[]): void {
    if (this.#tokens !== null) this.#tokens = tokens;
  }

  /** `role`: null for what everybody may. Throws HS-2301, HS-2302, HS-2305, HS-2314, and counts them. */
  admit(request: Knock, role: Role | null): ClientIdentity {
    try {
      return this.#callerOf(request, role);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      this.refusals.add(code, message, request.address);
      throw thrown;
    }
  }

  #callerOf(request: Knock, role: Role | null): ClientIdentity {
    const { headers, address } = request;
    if (isOfAnotherSite(headers))
      throw new HyperSyncError(codes.originNotAllowed, 'A page of another site made this request.');
    if (this.#tokens === null) {
      this.#rate.take(address);
      if (namesLoopback(headers.host)) return LOCAL_CALLER;
      throw new HyperSyncError(codes.originNotAllowed, 'The Host header names no address of loopback.');
    }
    if (role === null) {
      this.#rate.take(address);
      return { name: '', role: 'read' };
    }
    const caller = this.#identify(this.#tokens, request);
    this.#rate.take(`token ${caller.name}`);
    demandRole(caller, role);
    return caller;
  }

  /** A token counts more than a certificate. */
  #identify(tokens: readonly ClientToken[], { headers: { authorization }, address, socket }: Knock): ClientIdentity {
    try {
      const isCertified = authorization === undefined && socket instanceof TLSSocket;
      const certified = isCertified ? certifiedClient(socket, tokens) : null;
      return certified ?? identify(tokens, authorization);
    } catch (error) {
      this.#rate.take(`guesses ${address}`, PRICE_OF_A_GUESS);
      throw error;
    }
  }
}

/** A browser on this machine, or with a client certificate, asks for whatever page it has open; but it says which. */
function isOfAnotherSite({ origin, host }: IncomingHttpHeaders): boolean {
  return origin !== undefined && URL.parse(origin)?.host !== host;
}
