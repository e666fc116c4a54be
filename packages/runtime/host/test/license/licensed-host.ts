import { toUtf8 } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import { MemoryDisk, type FakeVendor } from '@hypersync/testkit';
import { followLicense } from '../../src/plugins/follow-license.ts';
import { readNodeLimits } from '../../src/plugins/node-limits.ts';

/** Follows the license of an installation in memory. It notices a change only when `reload` is called. */
export async function licensedHost(vendor: FakeVendor, tier: TierId, license: string | null) {
  const fs = new MemoryDisk();
  for (const folder of ['/root', '/root/license']) fs.makeDirectory(folder, 0o700);
  const save = (token: string): void => {
    fs.writeFile('/root/license/new', toUtf8(token), 0o600);
    fs.rename('/root/license/new', '/root/license/license.jwt');
  };
  if (license !== null) save(license);
  const licenseKeys = toUtf8(JSON.stringify(vendor.licenseKeys()));
  const verified = { manifest: vendor.manifest(tier), license, licenseKeys, latestSignedTime: 0 };
  const followed = followLicense(
    { root: '/root', anchor: vendor.anchor, fs },
    verified,
    await readNodeLimits(verified),
  );
  followed.stop();
  return { ...followed, save };
}
