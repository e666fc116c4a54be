import { sha256Hex, toUtf8 } from '@hypersync/base';
import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { Host } from './fixture.ts';

it('prints the digest of the compiled-in root without a network, and fails on any other', async () => {
  const host = new Host(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
  const fingerprint = sha256Hex(toUtf8(host.vendor.anchor.root));
  expect((await host.json('fingerprint')).json).toMatchObject({ fingerprint, rootVersion: 1 });
  expect((await host.run('fingerprint', fingerprint.toUpperCase())).code).toBe(0);
  expect(await host.json('fingerprint', '0'.repeat(64))).toMatchObject({
    code: 80,
    json: { error: { code: 'HS-1665' } },
  });
  for (const malformed of ['', fingerprint.slice(0, 8)])
    expect((await host.run('fingerprint', malformed)).code).toBe(64);
  expect(host.opened).toEqual([]);
});
