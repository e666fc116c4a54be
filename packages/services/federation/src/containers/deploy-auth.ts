import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { HEADERS, requestContent, SIGNATURE_WINDOW_MS, type Seals } from '../protocol/signing.ts';
import type { Nonce } from './engine/used-nonces.ts';

/** The identity of a federation agent, and the credentials that it accepts for deploys. */
export interface DeployAuthOptions {
  readonly environment: string;
  readonly nodeId: string;
  /** Returns the accepted bearer tokens. It is called for each request, so they can be rotated. */
  readonly deployTokens: () => readonly string[];
  /** The federation secrets with which a request may be signed, or null if there are none. */
  readonly seals: Seals | null;
  /** Returns the time in Unix milliseconds. @default Date.now */
  readonly now?: (() => number) | undefined;
}

/**
 * Returns the path and query of a signed deploy request or, with `name`, of a request to remove that container. The
 * query names the agent, so the signature is valid at no other agent.
 */
export function signedDeployTarget(environment: string, nodeId: string, name?: string): string {
  const path = name === undefined ? '/deploy' : `/deploy/${name}`;
  return `${path}?${new URLSearchParams({ environment, node: nodeId }).toString()}`;
}

/** The parts of an HTTP request that authentication needs. */
export interface ReceivedRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Uint8Array;
  /** The container that the path names. */
  readonly name?: string;
}

/** Authenticates deploy requests by a bearer token, or by a signature made with a federation secret. */
export class DeployAuthenticator {
  readonly #options: DeployAuthOptions;
  readonly #now: () => number;
  /** Requests signed before this time are refused, in case the record of their nonces is lost. */
  readonly #startedAt: number;
  readonly #startedAtMonotonic = performance.now();
  /** For each accepted nonce, the time at which its request leaves the window. */
  readonly #nonces = new Map<string, number>();

  constructor(options: DeployAuthOptions) {
    this.#options = options;
    this.#now = options.now ?? Date.now;
    this.#startedAt = this.#now();
  }

  /**
   * Returns the nonce of a signed request, which this process has not seen before, or null for a bearer token.
   * @throws HS-2550 if no credential is configured, or HS-2551 if the request has no valid one.
   */
  authenticate(request: ReceivedRequest): Nonce | null {
    const { headers } = request;
    const { deployTokens, seals } = this.#options;
    const tokens = deployTokens();
    if (!Array.isArray(tokens) || !tokens.every((token) => typeof token === 'string'))
      throw new HyperSyncError(
        codes.deployNotConfigured,
        "The agent's deployTokens did not return an array of strings.",
      );
    if (tokens.length === 0 && seals === null)
      throw new HyperSyncError(codes.deployNotConfigured, 'This agent has neither a deploy token nor a seal.');
    if (seals !== null && headers[HEADERS.signature] !== undefined) return this.#acceptSigned(seals, request);
    const given = /^Bearer +(.+)$/i.exec(headers.authorization ?? '')?.[1];
    if (given === undefined) throw refusal('The request has no credential that this agent accepts.');
    // Digests have equal lengths, so the time reveals neither the content nor the length of a token.
    const digest = (token: string): Buffer => createHash('sha256').update(token).digest();
    const matches = tokens.filter((token) => timingSafeEqual(digest(token), digest(given)));
    if (matches.length === 0) throw refusal('The deploy token is wrong.');
    return null;
  }

  #acceptSigned(seals: Seals, { method, target, headers, body, name }: ReceivedRequest): Nonce {
    const header = (name: string): string => String(headers[name] ?? '');
    const timestamp = header(HEADERS.timestamp);
    const nonce = header(HEADERS.nonce);
    if (!/^\d{1,12}$/.test(timestamp) || !/^[\w-]{16,64}$/.test(nonce))
      throw refusal('The timestamp or the nonce of the signed request is missing or malformed.');
    const content = requestContent({ method, target, timestamp, nonce, body });
    if (seals.verify(content, header(HEADERS.signature)) === null) throw refusal('The signature is wrong.');
    const expected = signedDeployTarget(this.#options.environment, this.#options.nodeId, name);
    if (target !== expected)
      throw refusal(
        `The request is not signed for this agent, whose target is ${expected}.`,
        'Sign and send the request with that path and query.',
      );
    return this.#acceptOnce(Number(timestamp) * 1000, nonce);
  }

  /** Refuses a request that is old or replayed, and otherwise remembers its nonce. */
  #acceptOnce(signedAt: number, nonce: string): Nonce {
    const now = this.#now();
    const clockHint = 'Synchronize the clocks of both hosts, and sign the request again.';
    if (Math.abs(now - signedAt) > SIGNATURE_WINDOW_MS)
      throw refusal(
        `The timestamp is ${Math.round(Math.abs(now - signedAt) / 1000)} s from the agent's clock.`,
        clockHint,
      );
    // The clock may have been set back since the agent started, so the start time is also derived from the uptime.
    const uptimeMs = performance.now() - this.#startedAtMonotonic;
    const startedAt = Math.min(this.#startedAt, now - uptimeMs);
    if (signedAt < Math.floor(startedAt / 1000) * 1000)
      throw refusal('The request was signed before the agent started.', clockHint);
    if (this.#nonces.has(nonce)) throw nonceUsed();
    for (const [old, expiry] of this.#nonces) if (expiry < now) this.#nonces.delete(old);
    if (this.#nonces.size >= LIMITS.deployNonces)
      throw new HyperSyncError(codes.rateLimited, 'The agent has received too many signed deploy requests.');
    const expiresAt = signedAt + SIGNATURE_WINDOW_MS;
    this.#nonces.set(nonce, expiresAt);
    return { value: nonce, receivedAt: now, expiresAt };
  }
}

/** Returns the error for a replayed request. */
export function nonceUsed(): HyperSyncError {
  return refusal('The nonce was already used.', 'Sign every request, including a retry, with a new random nonce.');
}

function refusal(message: string, hint?: string): HyperSyncError {
  return new HyperSyncError(codes.deployUnauthenticated, message, hint === undefined ? {} : { hint });
}
