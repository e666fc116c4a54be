import { loadCatalog } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import { licenseWarning } from '../../src/plugins/license-warning.ts';
import { checkGrowth, checkNodes, type NodeLimits } from '../../src/plugins/node-limits.ts';
import { SEQUENCER, verifiedPlugin } from '../fixture-host.ts';

const DAY = 86_400_000;
const license = {
  customer: 'acme',
  serial: 'l-1',
  tier: 'pro',
  nodes: 0,
  issuedAt: 0,
  notBefore: 10 * DAY,
  expires: 100 * DAY,
  graceDays: 14,
  sequence: 1,
  floor: 0,
};
const limits: NodeLimits = { tier: 'pro', byTier: 0, byLicense: 0, license, latestSignedTime: 0, refusal: null };
const codeAt = (day: number, signed = 0): string | null => {
  try {
    checkGrowth({ ...limits, latestSignedTime: signed * DAY }, day * DAY);
    return null;
  } catch (error) {
    return (error as { code: string }).code;
  }
};

it('a cluster can grow only until the grace period of its license ends', () => {
  expect([5, 50, 105, 120].map((day) => codeAt(day))).toEqual(['HS-1302', null, null, 'HS-1303']);
  expect(codeAt(50, 105)).toBe('HS-1304');
  expect(() => checkGrowth({ ...limits, tier: 'core', license: null }, 0)).not.toThrow();
});

it('names the lowest tier that allows the cluster size', () => {
  const { tiers } = loadCatalog();
  const { entry } = verifiedPlugin(SEQUENCER);
  for (const nodes of [9, 1000, ...tiers.flatMap(({ maxNodes }) => (maxNodes > 8 ? [maxNodes, maxNodes + 1] : []))]) {
    const { id, title } = tiers.find(({ maxNodes }) => maxNodes === 0 || nodes <= maxNodes)!;
    expect(() => checkNodes(nodes, entry, { ...limits, tier: 'core', byTier: 8 }), `${nodes} nodes`).toThrow(
      expect.objectContaining({
        hint: expect.stringContaining(title),
        details: expect.objectContaining({ liftedBy: id }),
      }),
    );
  }
});

it('warns from 30 days before a license expires, and if it is too small for a restart', () => {
  const states = [69, 71, 105, 120].map((day) => licenseWarning(limits, 3, day * DAY)?.state);
  expect(states).toEqual([undefined, 'expiring', 'grace', 'expired']);
  expect(licenseWarning({ ...limits, license: { ...license, nodes: 2 } }, 3, 50 * DAY)?.state).toBe('unusable');
});
