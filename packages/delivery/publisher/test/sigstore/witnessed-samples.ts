import { createPublicKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { fromUtf8, toUtf8 } from '@hypersync/base';
import { parseSigstoreRoot, verifySigstoreBundle, type BundlePolicy } from '@hypersync/trust';
import { provenanceStatement } from '../../src/evidence.ts';
import { makePrivateKey, signerOf } from '../../src/signer.ts';
import { signWitnessed } from '../../src/sigstore/sign-witnessed.ts';
import { IDENTITY, ISSUER, type SigstoreServices } from './sigstore-services.ts';

type Mode = 'public-key' | 'keyless';
type Material = Record<string, unknown> & {
  tlogEntries: { inclusionProof?: { hashes?: string[] }; logIndex: string }[];
  timestampVerificationData: { rfc3161Timestamps: { signedTimestamp: string }[] };
};
type Edit = (material: Material, other: Material) => unknown;

export const artifact = toUtf8('tarball');
const vendor = { vendor: 'Acme', registry: 'https://acme.example', builder: 'builder', source: 'source' };
export const statement = toUtf8(
  JSON.stringify(provenanceStatement({ name: '@a/b', version: '1.0.0', tarball: artifact }, vendor)),
);
const privateKey = makePrivateKey('ecdsa-p256-sha256');
export const SIGNERS = {
  'public-key': { mode: 'public-key', key: createPublicKey(privateKey) },
  keyless: { mode: 'keyless', issuer: ISSUER, identity: IDENTITY },
} as const;
export const MODES = ['public-key', 'keyless'] as const;

/** Changes to a genuine bundle, each with the outcome of verifying it. */
export const EDITS: readonly (readonly [string, string, Edit])[] = [
  ['no change', 'accepted', () => {}],
  ['no timestamp', 'HS-1213', (own) => own.timestampVerificationData.rfc3161Timestamps.pop()],
  ['no log entry', 'HS-1213', (own) => own.tlogEntries.pop()],
  ['a promise without a proof', 'HS-1213', (own) => delete own.tlogEntries[0]?.inclusionProof],
  [
    'a malformed timestamp',
    'HS-1213',
    (own) => (own.timestampVerificationData.rfc3161Timestamps = [{ signedTimestamp: 'MIIF' }]),
  ],
  [
    'the timestamp of another signature',
    'HS-1215',
    (own, other) => (own.timestampVerificationData = other.timestampVerificationData),
  ],
  ['the log entry of another signature', 'HS-1215', (own, other) => (own.tlogEntries = other.tlogEntries)],
  [
    'the proof of another entry',
    'HS-1215',
    (own, other) => Object.assign(own.tlogEntries[0] ?? {}, { inclusionProof: other.tlogEntries[0]?.inclusionProof }),
  ],
];

export type WitnessedSamples = Awaited<ReturnType<typeof witnessedSamples>>;

/** Signs one bundle in each mode, with a timestamp and a log entry. */
export async function witnessedSamples({ url, timestampUrl, tokenFile, trustedRootFile }: SigstoreServices) {
  const trustedRoot = readFileSync(trustedRootFile);
  const root = parseSigstoreRoot(trustedRoot);
  const sign = (isKeyless: boolean): Promise<Uint8Array> => {
    const keyless = isKeyless ? { fulcioUrl: url, issuer: ISSUER, identity: IDENTITY, tokenFile } : null;
    const settings = { timestampUrl, rekorUrl: url, keyless, caFile: null };
    const key = () => signerOf('plugins-1', 'ecdsa-p256-sha256', privateKey);
    return signWitnessed(statement, { settings, trustedRoot, root }, key);
  };
  const bundles = { 'public-key': await sign(false), keyless: await sign(true) };
  const parse = (mode: Mode) => JSON.parse(fromUtf8(bundles[mode])) as { verificationMaterial: Material };
  return {
    bundles,
    verify: (mode: Mode, bundle: Uint8Array, policy: Partial<BundlePolicy> = {}, file = artifact) => {
      const all = { signer: SIGNERS[mode], timestamp: true, log: true, ...policy };
      return verifySigstoreBundle({ bundle, root, policy: all, artifact: file });
    },
    edited: (mode: Mode, edit: Edit): Uint8Array => {
      const bundle = parse(mode);
      edit(bundle.verificationMaterial, parse(mode === 'keyless' ? 'public-key' : 'keyless').verificationMaterial);
      return toUtf8(JSON.stringify(bundle));
    },
  };
}
