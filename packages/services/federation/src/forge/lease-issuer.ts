import { createPrivateKey, createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { calculateJwkThumbprint, SignJWT } from 'jose';
import { LEASE_ALGORITHM, LEASE_ISSUER, LEASE_TYPE } from '../protocol/lease-token.ts';
import type { AgentIdentity, LeaseKeys } from '../protocol/messages.ts';
import type { ForgeStore } from './store.ts';

/** Signs lease tokens with the forge's Ed25519 key. */
export class LeaseIssuer {
  /** The key's RFC 7638 thumbprint. It also identifies the data directory. */
  readonly keyId: string;
  readonly keys: LeaseKeys;
  readonly #key: KeyObject;

  private constructor(key: KeyObject, x: string, keyId: string) {
    this.#key = key;
    this.keyId = keyId;
    this.keys = { keys: [{ kty: 'OKP', crv: 'Ed25519', x, kid: keyId, alg: LEASE_ALGORITHM, use: 'sig' }] };
  }

  /** Loads the key, or creates it on the first start. */
  static async open(store: ForgeStore): Promise<LeaseIssuer> {
    const key = createPrivateKey(store.setting('lease-key', newKey));
    const jwk = createPublicKey(key).export({ format: 'jwk' });
    return new LeaseIssuer(key, jwk.x!, await calculateJwkThumbprint(jwk));
  }

  /**
   * Returns a signed lease token.
   * @param expiresAt Unix time in ms. The token rounds it up to a whole second.
   */
  issue({ environment, nodeId, instanceId }: AgentIdentity, term: number, expiresAt: number): Promise<string> {
    return new SignJWT({ term, instance: instanceId })
      .setProtectedHeader({ alg: LEASE_ALGORITHM, typ: LEASE_TYPE, kid: this.keyId })
      .setIssuer(LEASE_ISSUER)
      .setAudience(environment)
      .setSubject(nodeId)
      .setExpirationTime(Math.ceil(expiresAt / 1000))
      .sign(this.#key);
  }
}

function newKey(): string {
  return generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
}
