import { createFakeVendor } from '@hypersync/testkit';
import { beforeAll, expect, it } from 'vitest';
import { Host } from '../fixture.ts';

let host: Host;
beforeAll(async () => {
  host = new Host(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
});

it.each([
  ['--connect-timeout', '0', 'must be more than 0 seconds'],
  ['--timeout', '1w', 'not a duration'],
  ['--retries', '1.5', 'not a whole number from 0 to 100'],
  ['--retries', '101', 'not a whole number from 0 to 100'],
])('refuses %s %s', async (flag, value, words) => {
  const { json } = await host.json('plan', '--tier', 'core', flag, value);
  expect(json.error).toMatchObject({ code: 'HS-1002', message: expect.stringContaining(words) });
});
