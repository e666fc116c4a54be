/**
 * @file Seals a license so that only the holder of the license that it replaces can read it.
 *
 * An entry is `NAME.ID.SEALED`. The name and the ID follow from the SHA-512 digests of the tokens, which the vendor's
 * ledger records, so a publisher can tell which entries are current without any token. The key follows only from the
 * replaced token itself, whose signature nobody else can compute.
 */
import { createCipheriv, createDecipheriv, hash, hkdfSync, randomBytes } from 'node:crypto';
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';

const CIPHER = 'aes-256-gcm';
const [NONCE_BYTES, TAG_BYTES, SIGNATURE_BYTES] = [12, 16, 64];

/** Returns the name under which the successors of a token are filed. */
export function successorName(token: string): string {
  return nameOf(hash('sha512', token));
}

/** Returns the `NAME.ID` of an entry from the hex SHA-512 digests of the replaced token and of its successor. */
export function successorLabel(replacedDigest: string, successorDigest: string): string {
  const id = hash('sha256', `hypersync successor id ${replacedDigest} ${successorDigest}`).slice(0, 12);
  return `${nameOf(replacedDigest)}.${id}`;
}

/** Returns the `NAME.ID` with which an entry begins. */
export function labelOfEntry(entry: string): string {
  return entry.slice(0, entry.lastIndexOf('.'));
}

/** Returns the entry that gives `successor` to the holder of `replaced`. */
export function sealSuccessor(replaced: string, successor: string): string {
  const label = successorLabel(hash('sha512', replaced), hash('sha512', successor));
  // The two tokens share most of their claims, and every mirror and bundle carries the entries of all customers.
  const packed = deflateRawSync(decoded(successor), { dictionary: decoded(replaced) });
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, keyOf(replaced), nonce).setAAD(Buffer.from(label));
  const sealed = Buffer.concat([nonce, cipher.update(packed), cipher.final(), cipher.getAuthTag()]);
  return `${label}.${sealed.toString('base64url')}`;
}

/**
 * Returns the unverified token in an entry.
 * @throws HS-1306 if the entry was not sealed for `replaced`.
 */
export function openSuccessor(replaced: string, entry: string): string {
  const label = labelOfEntry(entry);
  const sealed = Buffer.from(entry.slice(label.length + 1), 'base64url');
  try {
    const nonce = sealed.subarray(0, NONCE_BYTES);
    const decipher = createDecipheriv(CIPHER, keyOf(replaced), nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(label)).setAuthTag(sealed.subarray(-TAG_BYTES));
    const packed = Buffer.concat([decipher.update(sealed.subarray(NONCE_BYTES, -TAG_BYTES)), decipher.final()]);
    return encoded(inflateRawSync(packed, { dictionary: decoded(replaced), maxOutputLength: LIMITS.licenseBytes }));
  } catch (cause) {
    throw new HyperSyncError(codes.invalidLicense, 'The published successor of the license cannot be decrypted.', {
      hint: 'Ask your vendor for the license file.',
      cause,
    });
  }
}

function nameOf(digest: string): string {
  return hash('sha256', `hypersync successor name ${digest}`).slice(0, 24);
}

function keyOf(token: string): Uint8Array {
  return new Uint8Array(hkdfSync('sha256', token, 'hypersync successor', 'key', 32));
}

/** Lays a token out as its header, a zero byte, its claims and its signature. JSON contains no zero byte. */
function decoded(token: string): Buffer {
  const [header, ...rest] = token.split('.').map((part) => Buffer.from(part, 'base64url')) as [Buffer, ...Buffer[]];
  return Buffer.concat([header, Buffer.of(0), ...rest]);
}

function encoded(bytes: Buffer): string {
  const cut = bytes.indexOf(0);
  const parts = [bytes.subarray(0, cut), bytes.subarray(cut + 1, -SIGNATURE_BYTES), bytes.subarray(-SIGNATURE_BYTES)];
  return parts.map((part) => part.toString('base64url')).join('.');
}
