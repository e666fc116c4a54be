// @module-tag slow
import { expect, onTestFinished, test } from 'vitest';
import { longestMessageOf } from '../../src/keys/message-sizes.ts';
import { runSigning } from '../run-cli.ts';
import { readTree, vendorThat } from '../test-vendor.ts';

test('the test message of a token is as long as everything that its role signs for all tiers during a rollout', async () => {
  const vendor = await vendorThat('published every tier');
  onTestFinished(() => {
    vendor.remove();
  });
  await vendor.build('1.1.0', ['gossip']);
  expect(await runSigning(vendor, 'publish', '--channel', 'beta')).toMatchObject({ code: 0 });
  expect(await runSigning(vendor, 'channel', 'set', 'stable', '2', '--percent', '10')).toMatchObject({ code: 0 });
  const lengths = [...readTree(vendor.workspace.paths.tree)].flatMap(([path, text]) => {
    const [, role, tier] = /^tuf\/(?:metadata\/(?:\d+\.)?(.+)|targets\/(.+)\/\w+\.releases)\.json$/.exec(path) ?? [];
    if (role === undefined && tier === undefined) return [];
    const { signed } = JSON.parse(text) as { signed: unknown };
    return { role: role ?? `tier-${tier}`, length: JSON.stringify(signed).length };
  });
  expect(lengths.map(({ role }) => role)).toContain('tier-qm-imperium');
  expect(lengths.filter(({ role, length }) => length > longestMessageOf(role))).toEqual([]);
}, 120_000);
