import { createHash, randomBytes } from 'node:crypto';
import type { SignatureAlgorithm, Signer } from '../signer.ts';
import { withToken, type TokenSession } from './token-session.ts';
import { tokenError } from './token-uri.ts';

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

/** Checks that a token can be opened and offers the algorithms, before any key is generated. */
export function checkTokenSupport(uri: string, algorithms: readonly SignatureAlgorithm[]): void {
  const curves = new Map(algorithms.map((algorithm) => [algorithm, curveOf(algorithm)]));
  const offered = withToken(uri, ({ api, slot }) => api.C_GetMechanismList(slot));
  for (const [algorithm, { generate, sign }] of curves) {
    if (!offered.includes(generate) || !offered.includes(sign))
      throw tokenError(`The token does not support ${algorithm}. Keep the roles that use it in files.`);
  }
}

/** Generates a non-extractable key inside a token. */
export function generateInToken(uri: string, label: string, algorithm: SignatureAlgorithm) {
  const curve = curveOf(algorithm);
  checkTokenSupport(uri, [algorithm]);
  const id = randomBytes(16);
  return withToken(uri, (session) => {
    const { ck, api, handle } = session;
    const common = [
      { type: ck.CKA_TOKEN, value: true },
      { type: ck.CKA_ID, value: id },
      { type: ck.CKA_LABEL, value: label },
    ];
    const { publicKey, privateKey } = api.C_GenerateKeyPair(
      handle,
      { mechanism: curve.generate },
      [...common, { type: ck.CKA_EC_PARAMS, value: Buffer.from(curve.oid, 'hex') }],
      [
        ...common,
        ...[ck.CKA_PRIVATE, ck.CKA_SENSITIVE, ck.CKA_SIGN].map((type) => ({ type, value: true })),
        { type: ck.CKA_EXTRACTABLE, value: false },
      ],
    );
    if (
      ![ck.CKA_NEVER_EXTRACTABLE, ck.CKA_ALWAYS_SENSITIVE].every(
        (type) => attribute(session, privateKey, type)[0] === 1,
      )
    )
      throw tokenError(`The token does not protect ${label} from extraction.`);
    return { spki: spkiOf(session, publicKey, algorithm), token: { uri, objectId: id.toString('hex') } };
  });
}

/** Returns a signer for each Ed25519 key in a token. */
export function tufSignersIn(uri: string): readonly Signer[] {
  return withToken(uri, (session) => {
    const { ck, api, handle } = session;
    api.C_FindObjectsInit(handle, [
      { type: ck.CKA_CLASS, value: ck.CKO_PUBLIC_KEY },
      { type: ck.CKA_KEY_TYPE, value: CKK_EC_EDWARDS },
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
    withToken(uri, ({ ck, api, handle }) => {
      api.C_FindObjectsInit(handle, [
        { type: ck.CKA_CLASS, value: ck.CKO_PRIVATE_KEY },
        { type: ck.CKA_ID, value: Buffer.from(objectId, 'hex') },
      ]);
      const [key] = api.C_FindObjects(handle, 1);
      api.C_FindObjectsFinal(handle);
      if (key === undefined) throw tokenError(`The token does not hold the key ${id}.`);
      api.C_SignInit(handle, { mechanism: curveOf(algorithm).sign }, key);
      if (algorithm === 'ed25519') return api.C_Sign(handle, Buffer.from(message), Buffer.alloc(64));
      return derSignature(api.C_Sign(handle, createHash('sha256').update(message).digest(), Buffer.alloc(64)));
    });
  return { id, algorithm, publicKey: new Uint8Array(Buffer.from(spki, 'base64')), sign };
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
