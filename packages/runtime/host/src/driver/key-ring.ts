import { createPublicKey, generateKeyPairSync, sign, verify, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import type { CryptoRequest, Descriptor, Input, NodeId } from '@hypersync/interface';

/** Signs and verifies for a mechanism, with Ed25519 (RFC 8032), in Node's thread pool. */
export interface KeyRing {
  sign(self: NodeId, message: Uint8Array): Promise<Uint8Array>;
  /** Resolves to false if the signature is invalid or malformed, or the signer is not a member. */
  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): Promise<boolean>;
}

/** Performs a mechanism's crypto request, and returns the input that answers it. */
export async function performCrypto(keys: KeyRing, self: NodeId, request: CryptoRequest): Promise<Input> {
  const { token, message } = request;
  if (request.op === 'sign') return { t: 'signed', token, signature: await keys.sign(self, message) };
  return { t: 'verified', token, valid: await keys.verify(request.signer, message, request.signature) };
}

/** The DER prefix of an Ed25519 public key (RFC 8410); the raw key follows it. */
const DER_PREFIX = Buffer.from('302a300506032b6570032100', 'hex');

/** Generates keys for all members of an in-process cluster. The private keys stay inside the key ring. */
export function createKeyRing(members: readonly NodeId[]): KeyRing {
  const keys = new Map(members.map((member) => [member, generateKeyPairSync('ed25519')]));
  return ringOf(
    (self) => keys.get(self)?.privateKey,
    (signer) => keys.get(signer)?.publicKey,
  );
}

/**
 * Builds a key ring from this node's private key and the members' public keys (64 hex digits each). No signature
 * verifies for a member without a key.
 */
export function keyRingFrom(self: NodeId, privateKey: KeyObject | null, members: readonly Keyed[]): KeyRing {
  const named = members.filter(({ publicKey }) => publicKey !== '');
  const keys = new Map(named.map(({ id, publicKey }) => [id, publicKeyFrom(publicKey)]));
  return ringOf(
    (id) => (id === self ? (privateKey ?? undefined) : undefined),
    (signer) => keys.get(signer),
  );
}

/** Returns a ring that also accepts the signatures that one of the `former` rings accepts. */
export function withFormerKeys(current: KeyRing, former: readonly (readonly [NodeId, KeyRing])[]): KeyRing {
  if (former.length === 0) return current;
  return {
    sign: (self, message) => current.sign(self, message),
    async verify(signer, message, signature) {
      if (await current.verify(signer, message, signature)) return true;
      for (const [id, ring] of former)
        if (id === signer && (await ring.verify(signer, message, signature))) return true;
      return false;
    },
  };
}

/**
 * Checks that all members have public keys if the mechanism signs its messages.
 *
 * @param keyless The members without a public key.
 * @throws HS-2056 if a required key is missing.
 */
export function requirePublicKeys(
  { id: mechanism, authentication }: Pick<Descriptor, 'id' | 'authentication'>,
  keyless: readonly NodeId[],
): void {
  if (authentication === 'signed' && keyless.length > 0)
    throw new HyperSyncError(
      codes.memberCannotSign,
      `Mechanism "${mechanism}" signs its messages, but these members have no public key: ${keyless.join(', ')}. Start every member with its signing key and the public keys of its peers.`,
    );
}

interface Keyed {
  readonly id: NodeId;
  readonly publicKey: string;
}

/**
 * Checks that no two members share a key if the mechanism signs its messages, because its holder would vote twice.
 *
 * @param before The members so far. They may keep their keys, so that their cluster can change until it is repaired.
 * @throws HS-1007 if two members do.
 */
export function requireDistinctKeys(
  { authentication }: Pick<Descriptor, 'authentication'>,
  members: readonly Keyed[],
  before: readonly Keyed[] = [],
): void {
  if (authentication !== 'signed') return;
  const isNew = ({ id, publicKey }: Keyed): boolean =>
    publicKey !== '' && !before.some((one) => one.id === id && one.publicKey === publicKey);
  const groups = Map.groupBy(members, ({ publicKey }) => publicKey).values();
  const sharing = groups.find((group) => group.length > 1 && group.some(isNew));
  if (sharing === undefined) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The members ${sharing.map(({ id }) => id).join(' and ')} have the same public key, so one host could sign for both.`,
    { hint: 'Give each member a signing key of its own. Run "hypersync certs" to generate keys.' },
  );
}

/**
 * Parses a raw Ed25519 public key.
 *
 * @throws HS-1007 unless it is 64 lowercase hex digits.
 */
export function publicKeyFrom(hex: string): KeyObject {
  if (!/^[0-9a-f]{64}$/.test(hex))
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `${JSON.stringify(hex.slice(0, 80))} is not a valid public key.`,
      {
        hint: 'The public key of a member is 64 hex digits (Ed25519). Run "hypersync certs" to generate keys.',
      },
    );
  return createPublicKey({ key: Buffer.concat([DER_PREFIX, Buffer.from(hex, 'hex')]), format: 'der', type: 'spki' });
}

/** Returns the raw public key in hex, the form used in configuration files. */
export function publicKeyOf(privateKey: KeyObject): string {
  const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  return der.subarray(DER_PREFIX.length).toString('hex');
}

/** Whether this node's private key matches the public key that the other members have for it. */
export async function hasMatchingKey(keys: KeyRing, self: NodeId): Promise<boolean> {
  const message = toUtf8('hypersync: is this my key?');
  // Signing fails if the node has no private key, which counts as a mismatch too.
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
        if (key === undefined) return reject(new RangeError(`No signing key is available for node "${self}".`));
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
