import proofOfStake from '@hypersync/mechanism-proof-of-stake';
import { expect, it } from 'vitest';
import type { Epoch } from '../../src/epoch/epoch.ts';
import { requireSafeStandby } from '../../src/epoch/features.ts';
import { pluginFeatureVersion, type AdmittedPlugin } from '../../src/plugins/admission.ts';

function epochAt(featureVersion: number, config: Epoch['config'] = {}): Epoch {
  return { number: 1, mechanism: 'proof-of-stake', members: [], featureVersion, config };
}

it('proof-of-stake puts no further member on standby before feature version 6', () => {
  const standby = { standby: 'n5' };
  const advice = { code: 'HS-2019', hint: expect.stringContaining('hypersync feature-version raise') };
  expect(() => requireSafeStandby(epochAt(5, standby), epochAt(5))).toThrow(expect.objectContaining(advice));
  expect(() => requireSafeStandby(epochAt(6, standby), epochAt(5))).not.toThrow();
  expect(() => requireSafeStandby(epochAt(5, standby), epochAt(5, standby))).not.toThrow();
  expect(() => requireSafeStandby(epochAt(5), epochAt(5, standby))).not.toThrow();
});

it('a build of proof-of-stake without dynasties does not run at feature version 6', () => {
  const capabilities = { ...proofOfStake.descriptor.capabilities, maxFeatureVersion: 5 };
  const build = (id: string) => ({ id, descriptor: { ...proofOfStake.descriptor, capabilities } }) as AdmittedPlugin;
  expect(pluginFeatureVersion(build('proof-of-stake'))).toBe(5);
  expect(pluginFeatureVersion(build('my-mechanism'))).toBe(6);
});
