/**
 * @file How a personal value appears in the replicated store. Its key is `hypersync/personal/<key ID>/<name tag>`,
 * where the tag is an HMAC of the value's name. What is stored is a version byte, a nonce, and the AES-256-GCM
 * ciphertext of the time of writing, the name and the value. The store's key is authenticated too, so a value cannot be
 * moved to another key.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync, randomBytes } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { DataKey } from './key-entry.ts';

/** The prefix of all personal values in the store. */
export const STORE_PREFIX = 'hypersync/personal/';

const VERSION = 1;
const NONCE_END = 13;
const TAG_BYTES = 16;
/** The plaintext starts with six bytes for the time and two for the length of the name. */
const NAME_AT = 8;

/** A decrypted personal value. */
export interface Plaintext {
  readonly name: string;
  readonly value: Uint8Array;
  /** In Unix ms. */
  readonly writtenAt: number;
}

/** Returns the prefix of the values that one data key encrypts. */
export const prefixOf = (keyId: string): string => `${STORE_PREFIX}${keyId}/`;

/** Returns the key ID in a key of the store below {@link STORE_PREFIX}, or undefined if it has none. */
export function keyIdIn(storeKey: string): string | undefined {
  return /^([0-9a-f]{32})\//.exec(storeKey.slice(STORE_PREFIX.length))?.[1];
}

/** Returns the key in the store of the value with this name. It does not reveal the name. */
export function storeKeyOf(key: DataKey, name: string): string {
  return prefixOf(key.id) + createHmac('sha256', derive(key, 'name')).update(name).digest('hex').slice(0, 32);
}

/** Returns the bytes to store under `storeKeyOf(key, name)`. */
export function encrypt(key: DataKey, { name, value, writtenAt }: Plaintext): Uint8Array {
  const nonce = randomBytes(NONCE_END - 1);
  const cipher = createCipheriv('aes-256-gcm', derive(key, 'value'), nonce).setAAD(Buffer.from(storeKeyOf(key, name)));
  const head = Buffer.alloc(NAME_AT);
  head.writeUIntBE(writtenAt, 0, 6);
  head.writeUInt16BE(Buffer.byteLength(name), 6);
  const ciphertext = [cipher.update(head), cipher.update(name), cipher.update(value), cipher.final()];
  return Buffer.concat([Uint8Array.of(VERSION), nonce, ...ciphertext, cipher.getAuthTag()]);
}

/**
 * Decrypts a stored value.
 * @throws HS-2664 unless the value was encrypted with this data key, for this key of the store.
 */
export function decrypt(key: DataKey, storeKey: string, stored: Uint8Array): Plaintext {
  try {
    if (stored[0] !== VERSION) throw new RangeError('The version is unknown.');
    const nonce = stored.subarray(1, NONCE_END);
    const decipher = createDecipheriv('aes-256-gcm', derive(key, 'value'), nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(storeKey)).setAuthTag(stored.subarray(-TAG_BYTES));
    const plain = Buffer.concat([decipher.update(stored.subarray(NONCE_END, -TAG_BYTES)), decipher.final()]);
    const valueAt = NAME_AT + plain.readUInt16BE(6);
    const name = plain.toString('utf8', NAME_AT, valueAt);
    return { name, value: plain.subarray(valueAt), writtenAt: plain.readUIntBE(0, 6) };
  } catch (cause) {
    throw new HyperSyncError(codes.personalValueDamaged, `The value of the key ${storeKey} cannot be decrypted.`, {
      cause,
    });
  }
}

const derive = ({ secret }: DataKey, use: 'name' | 'value'): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', secret, '', `hypersync personal data ${use}`, 32));
