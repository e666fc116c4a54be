import { createPublicKey, generateKeyPairSync, sign, verify, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { Descriptor, NodeId } from '@hypersync/interface';

/** Answers a mechanism's crypto effects. Ed25519 (RFC 8032); off the main thread, in Node's pool. */
export interface KeyRing {
  sign(self: NodeId, message: Uint8Array): Promise<Uint8Array>;
  /** False for a signer that is no member, and for a signature of any other length. */
  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): Promise<boolean>;
}

/** What precedes the raw key in the DER of an Ed25519 public key (RFC 8410). */
const DER_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');

/** Fresh keys for the members of one in-process cluster; private keys never leave it. */
export function createKeyRing(members: readonly NodeId[]): KeyRing {
  const keys = new Map(members.map((member) => [member, generateKeyPairSync('ed25519')]));
  return ringOf(
    (self) => keys.get(self)?.privateKey,
    (signer) => keys.get(signer)?.publicKey,
  );
}

/** This node's own key, and its peers' as 64 hex digits. A member without a key never signed anything. */
export function keyRingFrom(
  self: NodeId,
  privateKey: KeyObject | null,
  members: readonly { readonly id: NodeId; readonly publicKey: string }[],
): KeyRing {
  const named = members.filter(({ publicKey }) => publicKey !== '');
  const keys = new Map(named.map(({ id, publicKey }) => [id, publicKeyFrom(publicKey)]));
  return ringOf(
    (id) => (id === self ? (privateKey ?? undefined) : undefined),
    (signer) => keys.get(signer),
  );
}

/** `keyless`: members without a public key. Throws HS-2056 where there are some and the mechanism signs. */
export function demandKeys(
  { id: mechanism, authentication }: Pick<Descriptor, 'id' | 'authentication'>,
  keyless: readonly NodeId[],
): void {
  if (authentication === 'signed' && keyless.length > 0)
    throw new HyperSyncError(
      codes.memberCannotSign,
      `${mechanism} signs its messages, and no public key is stated for ${keyless.join(', ')}.`,
    );
}

/** Throws HS-1007 for anything but 64 hex digits. */
export function publicKeyFrom(hex: string): KeyObject {
  if (!/^[0-9a-f]{64}$/.test(hex))
    throw new HyperSyncError(codes.invalidConfiguration, `${JSON.stringify(hex.slice(0, 80))} is no public key.`, {
      hint: 'A public key of a member is 64 hex digits (Ed25519); hypersync certs writes them.',
    });
  return createPublicKey({ key: Buffer.concat([DER_PREFIX, Buffer.from(hex, 'hex')]), format: 'der', type: 'spki' });
}

/** As members write it into their configurations. */
export function publicKeyOf(privateKey: KeyObject): string {
  const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  return der.subarray(DER_PREFIX.length).toString('hex');
}

/** Whether the others would take this member's signatures for its own. */
export async function isRecognised(keys: KeyRing, self: NodeId): Promise<boolean> {
  const message = toUtf8('hypersync: is this my key?');
  const signature = await keys.sign(self, message).catch(() => null);
  return signature !== null && keys.verify(self, message, signature);
}

function ringOf(
  privateKeyOf: (self: NodeId) => KeyObject | undefined,
  keyOf: (signer: NodeId) => KeyObject | undefined,
): KeyRing {
  return {
    sign: (self, message) =>
      new Promise((resolve, reject) => {
        const key = privateKeyOf(self);
        if (key === undefined) return reject(new RangeError(`${self} is no member`));
        sign(null, message, key, (error, signature) => (error === null ? resolve(signature) : reject(error)));
      }),
    verify: (signer, message, signature) =>
      new Promise((resolve) => {
        const key = keyOf(signer);
        if (key === undefined) return resolve(false);
        verify(null, message, key, signature, (error, valid) => resolve(error === null && valid));
      }),
  };
}
