import { createHash, randomBytes, verify } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { SignatureAlgorithm, Signer } from '../signer.ts';
import { longestMessageOf } from './message-sizes.ts';
import { runCleanup, withToken, type TokenSession } from './token-session.ts';
import { parseTokenUri, tokenError } from './token-uri.ts';

/** The location of a private key: the token's URI and the key's `CKA_ID` in hexadecimal. */
export interface TokenKey {
  readonly uri: string;
  readonly objectId: string;
}

/** PKCS#11 mechanism numbers, the curve's DER OID, and the SubjectPublicKeyInfo bytes that precede the point. */
const CURVES = {
  ed25519: { generate: 0x1055, sign: 0x1057, oid: '06032b6570', prefix: '302a300506032b6570032100', pointBytes: 32 },
  'ecdsa-p256-sha256': {
    generate: 0x1040,
    sign: 0x1041,
    oid: '06082a8648ce3d030107',
    prefix: '3059301306072a8648ce3d020106082a8648ce3d030107034200',
    pointBytes: 65,
  },
} as const;

const CKK_EC_EDWARDS = 0x40;

function curveOf(algorithm: SignatureAlgorithm) {
  if (algorithm === 'ml-dsa-87') throw tokenError('ML-DSA keys cannot be held in a token. Keep this role in a file.');
  return CURVES[algorithm];
}

/** What a key is needed for. */
export interface KeyPurpose {
  /** The key's role, which determines how long its messages are. */
  readonly role: string;
  readonly algorithm: SignatureAlgorithm;
}

/** Checks that a token can serve all purposes, with a trial key for each algorithm that is then destroyed. */
export function checkTokenSupport(uri: string, purposes: readonly KeyPurpose[]): void {
  const ascending = purposes.toSorted((a, b) => longestMessageOf(a.role) - longestMessageOf(b.role));
  const hardest = new Map(ascending.map((purpose) => [curveOf(purpose.algorithm), purpose]));
  withTokenForNewKey(uri, (session) => {
    for (const purpose of hardest.values()) destroy(session, generate(session, 'hypersync-trial', purpose));
  });
}

/** Generates a non-extractable key inside a token, and keeps it only if it can sign for its purpose. */
export function generateInToken(uri: string, label: string, purpose: KeyPurpose): { spki: string; token: TokenKey } {
  curveOf(purpose.algorithm);
  const { spki, id } = withTokenForNewKey(uri, (session) => generate(session, label, purpose));
  return { spki, token: { uri, objectId: id.toString('hex') } };
}

function withTokenForNewKey<T>(uri: string, use: (session: TokenSession) => T): T {
  if (parseTokenUri(uri).key !== null)
    throw tokenError('The URI names an existing key, but a new one is generated. Remove its object and id.');
  return withToken(uri, use);
}

interface KeyPair {
  readonly publicKey: Buffer;
  readonly privateKey: Buffer;
}

function generate(session: TokenSession, label: string, purpose: KeyPurpose): KeyPair & { spki: string; id: Buffer } {
  const { ck, api, slot, handle } = session;
  const curve = curveOf(purpose.algorithm);
  const offered = api.C_GetMechanismList(slot);
  if (!offered.includes(curve.generate) || !offered.includes(curve.sign))
    throw tokenError(`The token does not support ${purpose.algorithm}. Keep the roles that use it in files.`);
  const id = randomBytes(16);
  const common = [
    { type: ck.CKA_TOKEN, value: true },
    { type: ck.CKA_ID, value: id },
    { type: ck.CKA_LABEL, value: label },
  ];
  const pair = api.C_GenerateKeyPair(
    handle,
    { mechanism: curve.generate },
    [...common, { type: ck.CKA_EC_PARAMS, value: Buffer.from(curve.oid, 'hex') }],
    [
      ...common,
      ...[ck.CKA_PRIVATE, ck.CKA_SENSITIVE, ck.CKA_SIGN].map((type) => ({ type, value: true })),
      { type: ck.CKA_EXTRACTABLE, value: false },
    ],
  );
  try {
    const isSet = (type: number): boolean => attribute(session, pair.privateKey, type)[0] === 1;
    if (!isSet(ck.CKA_NEVER_EXTRACTABLE) || !isSet(ck.CKA_ALWAYS_SENSITIVE))
      throw tokenError(`The token does not protect ${label} from extraction.`);
    const spki = spkiOf(session, pair.publicKey, purpose.algorithm);
    checkSigning(session, pair.privateKey, spki, purpose);
    return { ...pair, spki, id };
  } catch (thrown) {
    destroy(session, pair);
    throw thrown;
  }
}

/** Signs and verifies a message that is as long as the role's longest. It is not valid JSON, so it grants nothing. */
function checkSigning(session: TokenSession, key: Buffer, spki: string, { role, algorithm }: KeyPurpose): void {
  const message = Buffer.alloc(longestMessageOf(role), 'test ');
  const hint = `Keep the role ${role} in a file or in another token. For init, list the other roles in --token-roles.`;
  const signature = signWith(session, key, message, { algorithm, name: `a test for the role ${role}`, hint });
  const publicKey = { key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' } as const;
  if (!verify(algorithm === 'ed25519' ? null : 'sha256', message, publicKey, signature))
    throw tokenError(`The token’s ${algorithm} signature does not match the public key that it reports.`);
}

/**
 * Tries to delete both halves of a key. Either deletion may fail, because the PIN may not allow it, or because the
 * token has deleted both halves at once.
 */
function destroy({ api, handle }: TokenSession, { publicKey, privateKey }: KeyPair): void {
  for (const key of [privateKey, publicKey]) runCleanup(() => api.C_DestroyObject(handle, key));
}

/** Returns a signer for each Ed25519 key in a token, or for the one that the URI names. */
export function tufSignersIn(uri: string): readonly Signer[] {
  const { label, id } = parseTokenUri(uri).key ?? {};
  return withToken(uri, (session) => {
    const { ck, api, handle } = session;
    api.C_FindObjectsInit(handle, [
      { type: ck.CKA_CLASS, value: ck.CKO_PUBLIC_KEY },
      { type: ck.CKA_KEY_TYPE, value: CKK_EC_EDWARDS },
      ...(label === undefined ? [] : [{ type: ck.CKA_LABEL, value: label }]),
      ...(id === undefined ? [] : [{ type: ck.CKA_ID, value: id }]),
    ]);
    const keys: Buffer[] = [];
    for (let key = api.C_FindObjects(handle); key !== null; key = api.C_FindObjects(handle)) keys.push(key);
    api.C_FindObjectsFinal(handle);
    return keys.map((key) => {
      const objectId = attribute(session, key, ck.CKA_ID).toString('hex');
      return tokenSigner(
        { id: objectId, algorithm: 'ed25519', spki: spkiOf(session, key, 'ed25519') },
        { uri, objectId },
      );
    });
  });
}

function attribute({ api, handle }: TokenSession, object: Buffer, type: number): Buffer {
  return api.C_GetAttributeValue(handle, object, [{ type }])[0]?.value as Buffer;
}

function spkiOf(session: TokenSession, publicKey: Buffer, algorithm: SignatureAlgorithm): string {
  const { prefix, pointBytes } = curveOf(algorithm);
  const point = attribute(session, publicKey, session.ck.CKA_EC_POINT).subarray(-pointBytes);
  return Buffer.concat([Buffer.from(prefix, 'hex'), point]).toString('base64');
}

/** Returns a signer that signs inside the token. */
export function tokenSigner(
  { id, algorithm, spki }: Pick<Signer, 'id' | 'algorithm'> & { spki: string },
  { uri, objectId }: TokenKey,
): Signer {
  const sign = async (message: Uint8Array): Promise<Uint8Array> =>
    withToken(uri, (session) => {
      const { ck, api, handle } = session;
      api.C_FindObjectsInit(handle, [
        { type: ck.CKA_CLASS, value: ck.CKO_PRIVATE_KEY },
        { type: ck.CKA_ID, value: Buffer.from(objectId, 'hex') },
      ]);
      const [key] = api.C_FindObjects(handle, 1);
      api.C_FindObjectsFinal(handle);
      if (key === undefined) throw tokenError(`The token does not hold the key ${id}.`);
      const hint = `If the token limits the length, move the key to a file: hyper-publish keys rotate --role ROLE --revoke ${id} --no-token`;
      return signWith(session, key, message, { algorithm, name: `a message with ${id}`, hint });
    });
  return { id, algorithm, publicKey: new Uint8Array(Buffer.from(spki, 'base64')), sign };
}

/** Signs a message. `hint` is the remedy for a token that refuses its length. */
function signWith(
  { api, handle }: TokenSession,
  key: Buffer,
  message: Uint8Array,
  { algorithm, name, hint }: { algorithm: SignatureAlgorithm; name: string; hint: string },
): Uint8Array {
  api.C_SignInit(handle, { mechanism: curveOf(algorithm).sign }, key);
  if (algorithm !== 'ed25519')
    return derSignature(api.C_Sign(handle, createHash('sha256').update(message).digest(), Buffer.alloc(64)));
  try {
    return api.C_Sign(handle, Buffer.from(message), Buffer.alloc(64));
  } catch (cause) {
    // Modules report an overlong message with various codes.
    throw new HyperSyncError(
      codes.tokenUnusable,
      `The token failed to sign ${name} (${message.length} bytes): ${(cause as Error).message}. ` +
        'Ed25519 signs the whole message, and a YubiHSM 2 takes about 3,100 bytes, or 2,000 before firmware 2.4.',
      { cause, hint },
    );
  }
}

/** Converts a P-256 signature from the concatenation of r and s to DER. */
function derSignature(raw: Buffer): Uint8Array {
  const body = [raw.subarray(0, 32), raw.subarray(32)].flatMap((half) => {
    const digits = [...half.subarray(half.findIndex((byte) => byte !== 0))];
    if ((digits[0] ?? 0) >= 0x80) digits.unshift(0);
    return [0x02, digits.length, ...digits];
  });
  return Uint8Array.of(0x30, body.length, ...body);
}
