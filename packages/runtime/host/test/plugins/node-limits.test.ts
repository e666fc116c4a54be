import { loadCatalog } from '@hypersync/manifest';
import { expect, it } from 'vitest';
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

it('a cluster can grow only while its license is valid', () => {
  expect([5, 50, 105, 120].map((day) => codeAt(day))).toEqual(['HS-1302', null, 'HS-1305', 'HS-1303']);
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
