import type { AdditionalDemand } from '@hypersync/manifest';
import { createFakeVendor, fakeSigningKey } from '@hypersync/testkit';
import { verifyArtifact, type AdditionalBundles } from '@hypersync/trust';
import { expect, test } from 'vitest';
import { expectRefusal } from './support.ts';

const vendor = await createFakeVendor({ tiers: ['core'], mechanisms: ['gossip'] });
const key = fakeSigningKey('quantum-1', 'ml-dsa-87');
const signed = async (version: string, signer = key) =>
  (await vendor.addPlugin('gossip', version, { key: signer })).bundle;
const genuine = await signed('1.0.0');
const otherVersion = await signed('1.0.1');
const forged = await signed('1.0.0', fakeSigningKey(key.id, 'ml-dsa-87'));
const { entry, tarball, bundle } = await vendor.addPlugin('gossip', '1.0.0');

function check(additionalBundles: AdditionalBundles, demand: Partial<AdditionalDemand> = {}, revoked = false) {
  return verifyArtifact(
    { entry, tarball, bundle, additionalBundles },
    {
      policy: vendor.policy,
      evidence: { bundle: true, provenance: true, license: true },
      revocations: { schemaVersion: 1, kind: 'revocations', yanked: [] },
      additional: {
        demand: { mlDsa: true, timestamp: false, log: false, keyless: false, hsm: false, ...demand },
        policy: {
          schemaVersion: 1,
          kind: 'evidence-policy',
          version: 1,
          tiers: {},
          keyless: null,
          hsmKeys: [],
          mlDsaKeys: [{ id: key.id, algorithm: 'ml-dsa-87', spki: key.spki, revoked }],
        },
      },
    },
  );
}

test('an ML-DSA bundle over the same statement is admitted', () => {
  expect(check({ 'ml-dsa': genuine }).additionalEvidence?.mlDsaKey).toBe(key.id);
});

test.each([
  ['a stripped bundle', () => check({}), 'HS-1213', 'is missing'],
  ['the bundle of another version', () => check({ 'ml-dsa': otherVersion }), 'HS-1213', 'different statement'],
  ['a classical bundle', () => check({ 'ml-dsa': bundle }), 'HS-1214', 'may not sign'],
  ['a signature by another key', () => check({ 'ml-dsa': forged }), 'HS-1215', ''],
  ['a revoked key', () => check({ 'ml-dsa': genuine }, {}, true), 'HS-1214', 'revoked'],
  ['a key outside the HSM', () => check({ 'ml-dsa': genuine }, { hsm: true }), 'HS-1214', 'HSM'],
  ['a stripped witnessed bundle', () => check({ 'ml-dsa': genuine }, { log: true }), 'HS-1213', 'is missing'],
])('%s is refused', async (_name, attempt, code, words) => {
  await expectRefusal(attempt, code, words);
});
