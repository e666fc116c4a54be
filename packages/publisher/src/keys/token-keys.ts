import { createHash, randomBytes } from 'node:crypto';
import type { SignatureAlgorithm, Signer } from '../signer.ts';
import { withToken } from './token-session.ts';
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

function curveOf(algorithm: SignatureAlgorithm) {
  if (algorithm === 'ml-dsa-87') throw tokenError('ML-DSA keys cannot be held in a token. Keep this role in a file.');
  return CURVES[algorithm];
}

/** Generates a non-extractable key inside a token. */
export function generateInToken(uri: string, label: string, algorithm: SignatureAlgorithm) {
  const curve = curveOf(algorithm);
  const id = randomBytes(16);
  return withToken(uri, ({ ck, api, handle }) => {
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
    const read = (key: Buffer, type: number) => api.C_GetAttributeValue(handle, key, [{ type }])[0]?.value as Buffer;
    if (![ck.CKA_NEVER_EXTRACTABLE, ck.CKA_ALWAYS_SENSITIVE].every((type) => read(privateKey, type)[0] === 1))
      throw tokenError(`The token does not protect ${label} from extraction.`);
    const point = read(publicKey, ck.CKA_EC_POINT).subarray(-curve.pointBytes);
    const spki = Buffer.concat([Buffer.from(curve.prefix, 'hex'), point]).toString('base64');
    return { spki, token: { uri, objectId: id.toString('hex') } };
  });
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
