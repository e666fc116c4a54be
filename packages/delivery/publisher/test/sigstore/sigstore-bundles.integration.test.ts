import { spawnSync } from 'node:child_process';
import { createPublicKey } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fromUtf8, toUtf8, type HyperSyncError } from '@hypersync/base';
import { parseSigstoreRoot, PREDICATE_TYPE } from '@hypersync/trust';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { IDENTITY, ISSUER, startSigstoreServices, type SigstoreServices } from './sigstore-services.ts';
import {
  artifact,
  EDITS,
  MODES,
  SIGNERS,
  statement,
  witnessedSamples,
  type WitnessedSamples,
} from './witnessed-samples.ts';

const directory = mkdtempSync(join(tmpdir(), 'sigstore-bundles-'));
let services: SigstoreServices;
let samples: WitnessedSamples;

beforeAll(async () => {
  services = await startSigstoreServices();
  samples = await witnessedSamples(services);
});
afterAll(async () => {
  await services.close();
  rmSync(directory, { recursive: true });
});

function outcome(...args: Parameters<WitnessedSamples['verify']>): string {
  try {
    samples.verify(...args);
    return 'accepted';
  } catch (thrown) {
    return (thrown as HyperSyncError).code;
  }
}

describe.each(MODES)('a %s bundle', (mode) => {
  it('reports its timestamp and log entry', () => {
    const verified = samples.verify(mode, samples.bundles[mode]);
    expect(fromUtf8(verified.statement ?? new Uint8Array())).toBe(fromUtf8(statement));
    expect(verified).toMatchObject({ timestamps: [{ time: expect.any(String) }], logEntries: [{ log: services.url }] });
  });

  it('is refused under a policy for the other signing mode', () => {
    expect(outcome(mode === 'keyless' ? 'public-key' : 'keyless', samples.bundles[mode])).toBe('HS-1213');
  });

  it('is refused for another artifact', () => {
    expect(outcome(mode, samples.bundles[mode], {}, toUtf8('other'))).toBe('HS-1216');
  });
});

it.each([
  { identity: IDENTITY.slice(0, -1) },
  { identity: IDENTITY.slice(1) },
  { identity: IDENTITY.replace('main', 'ma.n') },
  { identity: '' },
  { issuer: `${ISSUER}/` },
])('compares the keyless signer exactly: %o', (change) => {
  expect(outcome('keyless', samples.bundles.keyless, { signer: { ...SIGNERS.keyless, ...change } })).toBe('HS-1214');
});

it('refuses a version 0.1 bundle that has an inclusion promise but no proof', () => {
  const promised = fromUtf8(samples.edited('public-key', (own) => delete own.tlogEntries[0]?.inclusionProof));
  const bundle = toUtf8(promised.replace('bundle.v0.3+json', 'bundle+json;version=0.1'));
  expect(() => samples.verify('public-key', bundle)).toThrow('without an inclusion proof');
});

it('refuses a trusted root whose keys have no start of validity', () => {
  const text = readFileSync(services.trustedRootFile, 'utf8').replace('"start"', '"end"');
  expect(() => parseSigstoreRoot(toUtf8(text))).toThrow('validFor.start');
});

it.each(['sha256', 'sha384', 'sha512'])('verifies a timestamp that is signed with RSA and %s', async (digest) => {
  const rsa = await startSigstoreServices({ key: 'rsa:2048', digest });
  onTestFinished(() => rsa.close());
  const { bundles, verify, edited } = await witnessedSamples(rsa);
  expect(verify('public-key', bundles['public-key']).timestamps).toHaveLength(1);
  const corrupted = edited('public-key', ({ timestampVerificationData }) => {
    for (const timestamp of timestampVerificationData.rfc3161Timestamps) {
      // The reply ends with the signature.
      const reply = Buffer.from(timestamp.signedTimestamp, 'base64');
      timestamp.signedTimestamp = reply.fill(0, reply.length - 8).toString('base64');
    }
  });
  expect(() => verify('public-key', corrupted)).toThrow('timestamp could not be verified');
});

it.each([2, 6])('verifies a timestamp with %i fractional digits', async (fractionalDigits) => {
  const precise = await startSigstoreServices({ key: 'rsa:2048', digest: 'sha256', fractionalDigits });
  onTestFinished(() => precise.close());
  const { bundles, verify } = await witnessedSamples(precise);
  expect(verify('public-key', bundles['public-key']).timestamps).toHaveLength(1);
});

const CLOSED = 'http://127.0.0.1:1';
const CAN_ISOLATE = spawnSync('unshare', ['-rn', 'true']).status === 0;

/** Runs cosign without a network where the system allows that, and always with a proxy that is not listening. */
function cosign(...args: readonly string[]) {
  const proxies = { TUF_MIRROR: CLOSED, HTTPS_PROXY: CLOSED, HTTP_PROXY: CLOSED };
  // Each run ends before it needs to collect garbage or a second thread.
  const go = { GOGC: 'off', GOMAXPROCS: '1' };
  const env = { PATH: process.env['PATH'], HOME: directory, COSIGN_PASSWORD: '', ...proxies, ...go };
  const [program = '', ...rest] = [...(CAN_ISOLATE ? ['unshare', '-rn'] : []), 'cosign', ...args];
  return spawnSync(program, rest, { cwd: directory, env, encoding: 'utf8' });
}

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(join(directory, name), content);
  return name;
}

describe('cosign', () => {
  it.each(MODES)('reaches the same verdicts on %s bundles', (mode) => {
    const signer =
      mode === 'keyless'
        ? ['--certificate-identity', IDENTITY, '--certificate-oidc-issuer', ISSUER]
        : ['--key', file('key.pub', SIGNERS[mode].key.export({ format: 'pem', type: 'spki' }))];
    const policy = [...signer, '--trusted-root', services.trustedRootFile, '--use-signed-timestamps'];
    for (const [name, expected, edit] of EDITS) {
      const claim = ['--bundle', file('bundle.json', samples.edited(mode, edit)), '--type', PREDICATE_TYPE];
      const { status, stderr } = cosign('verify-blob-attestation', ...policy, ...claim, file('artifact', artifact));
      expect(status, `${name}: ${stderr}`).toBe(expected === 'accepted' ? 0 : 1);
    }
  });

  it.each([
    ['attest-blob', '--predicate', file('predicate.json', '{}'), '--type', 'https://acme.example/predicate'],
    ['sign-blob'],
  ])('creates a bundle with %s that HyperSync verifies', (...command) => {
    const prefix = command[0] ?? '';
    expect(cosign('generate-key-pair', '--output-key-prefix', prefix).status).toBe(0);
    const noServices = { mediaType: 'application/vnd.dev.sigstore.signingconfig.v0.2+json' };
    const offline = [
      '--trusted-root',
      services.trustedRootFile,
      '--signing-config',
      file('config', JSON.stringify(noServices)),
    ];
    const output = ['--key', `${prefix}.key`, '--bundle', 'made.json', '--yes'];
    const { status, stderr } = cosign(...command, ...offline, ...output, file('artifact', artifact));
    expect(status, stderr).toBe(0);
    const bundle = readFileSync(join(directory, 'made.json'));
    const key = createPublicKey(readFileSync(join(directory, `${prefix}.pub`)));
    const policy = { signer: { mode: 'public-key', key }, timestamp: false, log: false } as const;
    expect(outcome('public-key', bundle, policy)).toBe('accepted');
    expect(outcome('public-key', bundle, policy, toUtf8('other'))).toMatch(/HS-121[56]/);
    expect(outcome('public-key', bundle, { ...policy, signer: SIGNERS['public-key'] })).toBe('HS-1215');
  });
});
