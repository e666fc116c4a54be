import type { IncomingHttpHeaders } from 'node:http';
import { codes, HyperSyncError, LIMITS, type Clock } from '@hypersync/base';
import { HEADERS, requestContent, SIGNATURE_WINDOW_MS, type Seals, type Signer } from '../protocol/signing.ts';
import type { ForgeStore } from './store.ts';

/** The forms of the timestamp and nonce headers. */
export const TIMESTAMP_PATTERN = /^\d{1,15}$/;
export const NONCE_PATTERN = /^[A-Za-z0-9_-]{16,64}$/;

/** The sender of a request that was signed with an accepted federation secret. */
export interface Sender {
  readonly timestamp: number;
  readonly nonce: string;
  /** Signs the answer with the sender's secret, which during a rotation need not be the forge's first secret. */
  readonly sign: Signer;
}

interface Request {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
}

/** Checks the signatures and the freshness of requests. */
export class Authenticator {
  readonly #secrets: Seals;
  readonly #store: ForgeStore;
  readonly #clock: Clock;
  #forgottenBefore = 0;

  constructor(secrets: Seals, store: ForgeStore, clock: Clock) {
    this.#secrets = secrets;
    this.#store = store;
    this.#clock = clock;
  }

  /**
   * Checks a request's signature.
   * @throws HS-2501 unless the request is signed with an accepted federation secret.
   */
  verify({ method, url, headers }: Request, body: Uint8Array): Sender {
    const timestamp = header(headers, HEADERS.timestamp, TIMESTAMP_PATTERN, 'the Unix time in seconds');
    const nonce = header(headers, HEADERS.nonce, NONCE_PATTERN, '16 to 64 letters, digits, hyphens or underscores');
    const content = requestContent({ method, target: url, timestamp, nonce, body });
    const sign = this.#secrets.verify(content, String(headers[HEADERS.signature]));
    if (sign === null) {
      const message = `The header ${HEADERS.signature} does not match the request under any seal of this forge.`;
      throw new HyperSyncError(codes.signatureRejected, message);
    }
    return { timestamp: Number(timestamp), nonce, sign };
  }

  /**
   * Accepts a verified request once. Its nonce is kept for as long as its timestamp is acceptable.
   * @throws HS-2503 outside the time window, HS-2502 for a replay.
   */
  admit({ timestamp, nonce }: Sender): void {
    const now = Math.floor(this.#clock.now() / 1000);
    const window = SIGNATURE_WINDOW_MS / 1000;
    const skew = timestamp - now;
    if (Math.abs(skew) > window) {
      const offset = `${Math.abs(skew)} s ${skew > 0 ? 'ahead of' : 'behind'}`;
      const message = `The request's timestamp is ${offset} the forge's clock, and the limit is ${window} s.`;
      throw new HyperSyncError(codes.clockSkewed, message, { details: { skewSeconds: skew } });
    }
    if (this.#forgottenBefore !== now - window) {
      this.#forgottenBefore = now - window;
      this.#store.forgetNoncesBefore(this.#forgottenBefore);
    }
    if (this.#store.nonces >= LIMITS.forgeNonces) {
      throw new HyperSyncError(codes.forgeFull, `The forge already remembers ${LIMITS.forgeNonces} nonces.`);
    }
    if (!this.#store.rememberNonce(timestamp, nonce)) {
      throw new HyperSyncError(
        codes.requestReplayed,
        `The forge has already received the request with nonce ${nonce}.`,
      );
    }
  }
}

function header(headers: IncomingHttpHeaders, name: string, pattern: RegExp, form: string): string {
  const value = headers[name];
  if (typeof value === 'string' && pattern.test(value)) return value;
  throw new HyperSyncError(codes.signatureRejected, `The request must be signed, with ${form} in the header ${name}.`);
}
