import { createHmac, hkdfSync, randomBytes, timingSafeEqual } from 'node:crypto';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';

/** How far the timestamp of a signed request may be from the forge's clock, in either direction. */
export const SIGNATURE_WINDOW_MS = 300_000;

/** The headers of a signed request. A signed answer has only the signature. */
export const HEADERS = {
  timestamp: 'x-federation-timestamp',
  nonce: 'x-federation-nonce',
  signature: 'x-federation-signature',
} as const;

const VERSION = 'hypersync-federation-v1';
const SIGNATURE_LENGTH = 32;
const DERIVED_KEY_BYTES = 32;
const SIGNATURE = /^[0-9a-f]{32}$/;

/** Signs bytes with one federation secret. */
export type Signer = (content: Uint8Array) => string;

/**
 * The federation secrets, which the forge and its agents share and which the setting `DOMINION_SEAL` supplies. The
 * first secret signs and all are accepted, so a secret can be rotated.
 */
export class Seals {
  #secrets: readonly string[] = [];
  #signers: readonly Signer[] = [];

  /** @throws HS-2500 if there is no secret, or if there are too many. */
  constructor(secrets: readonly string[]) {
    this.replace(secrets);
  }

  /** Splits the text of a file that has one secret on each line. Surrounding white space is not part of a secret. */
  static split(text: string): string[] {
    return text
      .split('\n')
      .map((line) => line.trim())
      .filter((line) => line !== '');
  }

  get size(): number {
    return this.#signers.length;
  }

  /**
   * Replaces all secrets. Every client and forge that holds this object uses them from its next message on.
   * @throws HS-2500, and keeps the current secrets, if the list is unusable.
   */
  replace(secrets: readonly string[]): void {
    if (secrets.length === 0 || secrets.some((secret) => secret.trim() === '')) {
      throw new HyperSyncError(codes.sealMissing, 'The seal is missing or empty.');
    }
    if (secrets.length > LIMITS.federationSeals) {
      const message = `${secrets.length} seals are configured, but the limit is ${LIMITS.federationSeals}.`;
      throw new HyperSyncError(codes.sealMissing, message, { hint: 'Remove the seals that no agent uses any more.' });
    }
    this.#secrets = [...secrets];
    this.#signers = secrets.map(
      (secret) => (content) => createHmac('sha256', secret).update(content).digest('hex').slice(0, SIGNATURE_LENGTH),
    );
  }

  /** Returns the first 32 hex characters of the HMAC-SHA256 of `content` under the first secret. */
  sign(content: Uint8Array): string {
    return this.#signers[0]!(content);
  }

  /**
   * Derives a 32-byte key for one purpose from each secret with HKDF-SHA256. The key of the signing secret comes first.
   */
  deriveKeys(purpose: string): readonly Buffer[] {
    return this.#secrets.map((secret) => Buffer.from(hkdfSync('sha256', secret, VERSION, purpose, DERIVED_KEY_BYTES)));
  }

  /** Compares in constant time with every secret. Returns the signer of the secret that matches, or null. */
  verify(content: Uint8Array, signature: string): Signer | null {
    if (!SIGNATURE.test(signature)) return null;
    const given = Buffer.from(signature);
    return this.#signers.filter((sign) => timingSafeEqual(Buffer.from(sign(content)), given))[0] ?? null;
  }
}

/** The signed parts of a request. */
export interface SignedRequest {
  readonly method: string;
  /** The path and query as sent, without any path prefix of the forge's address. */
  readonly target: string;
  /** Unix seconds, in decimal. */
  readonly timestamp: string;
  readonly nonce: string;
  readonly body: Uint8Array;
}

/** Returns the canonical form of a request: six lines, then the body exactly as sent. */
export function requestContent({ method, target, timestamp, nonce, body }: SignedRequest): Uint8Array {
  return Buffer.concat([Buffer.from(`${VERSION}\nrequest\n${method}\n${target}\n${timestamp}\n${nonce}\n`), body]);
}

/** Returns the canonical form of an answer. The request's nonce ties it to that request. */
export function answerContent(status: number, nonce: string, body: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(`${VERSION}\nanswer\n${status}\n${nonce}\n`), body]);
}

/** Signs a request with a new nonce and returns its three headers. */
export function signRequest(
  secrets: Seals,
  request: Pick<SignedRequest, 'method' | 'target' | 'body'>,
  now: number,
): Record<(typeof HEADERS)[keyof typeof HEADERS], string> {
  const timestamp = String(Math.floor(now / 1000));
  const nonce = randomBytes(16).toString('hex');
  return {
    [HEADERS.timestamp]: timestamp,
    [HEADERS.nonce]: nonce,
    [HEADERS.signature]: secrets.sign(requestContent({ ...request, timestamp, nonce })),
  };
}
