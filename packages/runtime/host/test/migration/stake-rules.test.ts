import proofOfStake from '@hypersync/mechanism-proof-of-stake';
import { expect, it } from 'vitest';
import type { Epoch } from '../../src/epoch/epoch.ts';
import { requireSafeStakes } from '../../src/epoch/features.ts';
import { pluginFeatureVersion, type AdmittedPlugin } from '../../src/plugins/admission.ts';

function epochAt(featureVersion: number, config: Epoch['config'] = {}): Epoch {
  return { number: 1, mechanism: 'proof-of-stake', members: [], featureVersion, config };
}

it('proof-of-stake puts no further member on standby before feature version 6', () => {
  const standby = { standby: 'n5' };
  const advice = { code: 'HS-2019', hint: expect.stringContaining('hypersync feature-version raise') };
  expect(() => requireSafeStakes(epochAt(5, standby), epochAt(5))).toThrow(expect.objectContaining(advice));
  expect(() => requireSafeStakes(epochAt(6, standby), epochAt(5))).not.toThrow();
  expect(() => requireSafeStakes(epochAt(5, standby), epochAt(5, standby))).not.toThrow();
  expect(() => requireSafeStakes(epochAt(5), epochAt(5, standby))).not.toThrow();
});

it('reputation does not begin to change the weights before feature version 6', () => {
  const capped = (featureVersion: number, size: number): Epoch => ({
    ...epochAt(featureVersion, { weighting: 'capped' }),
    members: Array.from({ length: size }, (_, i) => ({ id: `n${i}`, address: '', weight: 1, publicKey: '' })),
  });
  expect(() => requireSafeStakes(capped(5, 7), capped(5, 6))).toThrow(/more than 6 members need feature version 6/);
  expect(() => requireSafeStakes(capped(5, 7), { ...capped(5, 7), mechanism: 'pbft', config: {} })).toThrow(
    /version 6/,
  );
  for (const [next, current] of [
    [capped(6, 7), capped(5, 6)],
    [capped(5, 6), capped(5, 5)],
    [capped(5, 7), capped(5, 8)],
  ])
    expect(() => requireSafeStakes(next!, current!)).not.toThrow();
});

it('a build of proof-of-stake or pbft without the rules of feature version 6 does not run there', () => {
  const capabilities = { ...proofOfStake.descriptor.capabilities, maxFeatureVersion: 5 };
  const build = (id: string) => ({ id, descriptor: { ...proofOfStake.descriptor, capabilities } }) as AdmittedPlugin;
  expect(pluginFeatureVersion(build('proof-of-stake'))).toBe(5);
  expect(pluginFeatureVersion(build('pbft'))).toBe(5);
  expect(pluginFeatureVersion(build('my-mechanism'))).toBe(6);
});
