import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runSigning } from '../run-cli.ts';
import { makeVendorBox, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeAll(async () => {
  vendor = await makeVendorBox();
  mkdirSync(join(vendor.box, 'empty'));
});
afterAll(() => vendor.remove());

it.each([
  'publish',
  'publish --renew',
  'publish gossip',
  'publish --to-npm http://127.0.0.1:1 --tier core',
  'promote',
  'yank gossip@1.0.0 --level block --reason none',
  'channel set stable 1',
  'channel abort stable',
  'channel remove beta',
  'release retire 1',
  'release require 1',
  'bundle --tier core --out EMPTY/bundle.tgz',
  'installer publish --platforms none',
  'license revoke L-1',
  'license renew --customer Globex',
  'recover --from EMPTY',
  'recover --lost --seen EMPTY',
  'fleet advance',
])('%s fails in a workspace that has published nothing', async (line) => {
  const args = line.split(' ').map((word) => word.replace('EMPTY', join(vendor.box, 'empty')));
  const { code, stderr } = await runSigning(vendor, ...args);
  expect([code === 0, stderr]).toEqual([false, expect.stringMatching(/^error HS-(?!1000)/m)]);
});
