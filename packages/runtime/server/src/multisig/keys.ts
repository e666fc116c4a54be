/** @file Reads the keys for multi-signatures. */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { ML_DSA_87 } from '@hypersync/governance';
import type { MemberKeys } from '@hypersync/host/multisig';

/** The node IDs that the members file accepts. */
export const MEMBER_NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

/** Creates HS-2680, the error for unusable key files. */
export const invalidKeys = (message: string): HyperSyncError => new HyperSyncError(codes.invalidMemberKeys, message);

/**
 * Reads the members file, whose lines each have a node ID and its public key in base64. `#` starts a comment.
 *
 * @throws HS-1004 if it is unreadable, and HS-2680 with the line if it is invalid.
 */
export function readMemberKeys(path: string): MemberKeys {
  const keys = new Map<string, Buffer>();
  for (const [i, line] of readUserText(path, LIMITS.certificateBundleBytes).split('\n').entries()) {
    const [id = '', encoded = '', ...rest] = line.replace(/#.*/, '').trim().split(/\s+/);
    if (id === '') continue;
    const key = Buffer.from(encoded, 'base64');
    if (!MEMBER_NAME.test(id) || key.length !== ML_DSA_87.publicKeyBytes || rest.length > 0)
      throw invalidKeys(`${path}, line ${i + 1}: expected a node ID and its ML-DSA-87 public key in base64.`);
    if (keys.has(id) || keys.values().some((other) => other.equals(key)))
      throw invalidKeys(`${path}, line ${i + 1}: the node ID or the key is already on an earlier line.`);
    keys.set(id, key);
  }
  return keys;
}

/**
 * Reads a member's private key.
 * @throws HS-1004 if the file is unreadable, and HS-2680 if it holds no ML-DSA-87 key.
 */
export function readPrivateKey(path: string): KeyObject {
  const text = readUserText(path, LIMITS.keyFileBytes);
  try {
    const key = createPrivateKey(text);
    if (key.asymmetricKeyType === 'ml-dsa-87') return key;
  } catch {
    // The error below covers this case too.
  }
  throw invalidKeys(`${path} does not hold an unencrypted ML-DSA-87 private key as PEM.`);
}
