import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { createFakeVendor, MemoryDisk } from '@hypersync/testkit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { followLicense } from '../../src/plugins/follow-license.ts';
import { readNodeLimits } from '../../src/plugins/node-limits.ts';

it('adopts a renewed license, but neither an invalid one nor a lower node limit', async () => {
  const vendor = await createFakeVendor({ mechanisms: ['gossip'] });
  const fs = new MemoryDisk();
  for (const folder of ['/root', '/root/license']) fs.makeDirectory(folder, 0o700);
  const verified = {
    manifest: vendor.manifest('pro'),
    license: await vendor.license('pro', { nodes: 3 }),
    licenseKeys: toUtf8(JSON.stringify(vendor.licenseKeys())),
    latestSignedTime: 0,
  };
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const followed = followLicense(
    { root: '/root', anchor: vendor.anchor, fs },
    verified,
    await readNodeLimits(verified),
  );
  const save = async (token: string): Promise<unknown> => {
    fs.writeFile('/root/license/new', toUtf8(token), 0o600);
    fs.rename('/root/license/new', '/root/license/license.jwt');
    await vi.advanceTimersByTimeAsync(5000);
    return [followed.limits().license?.serial, followed.limits().byLicense];
  };
  expect(await save(await vendor.license('pro', { serial: 'L-2', nodes: 5 }))).toEqual(['L-2', 5]);
  expect(await save(await vendor.license('basic', { serial: 'L-3' }))).toEqual(['L-2', 5]);
  expect(await save('damaged')).toEqual(['L-2', 5]);
  expect(followed.limits()).toMatchObject({ refusal: null, nextRefusal: { code: 'HS-1306' } });
  fs.rename('/root/license/license.jwt', '/root/license/gone');
  await vi.advanceTimersByTimeAsync(5000);
  expect(followed.limits().nextRefusal?.message).toContain('has none');
  expect(await save(await vendor.license('pro', { serial: 'L-4', nodes: 1 }))).toEqual(['L-4', 5]);
  expect(followed.limits().nextRefusal).toBeUndefined();
  followed.stop();
  expect(await save(await vendor.license('pro', { serial: 'L-5' }))).toEqual(['L-4', 5]);
});

it('does not report an unreadable license as missing', async () => {
  const vendor = await createFakeVendor({ mechanisms: ['gossip'] });
  const { refusal } = await readNodeLimits({
    manifest: vendor.manifest('pro'),
    license: null,
    licenseFailure: new HyperSyncError(codes.fileUnreadable, 'Reading license.jwt failed with EACCES.'),
    licenseKeys: new Uint8Array(),
    latestSignedTime: 0,
  });
  expect(refusal?.message).toMatch(/cannot read the saved license.*EACCES/);
});
