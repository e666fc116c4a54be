// @module-tag slow
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { loadCatalog } from '@hypersync/manifest';
import { memoryMetadataStore } from '@hypersync/trust';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openWorkspace, publish, renew, rotateKeys, yank } from '../src/index.ts';
import { makeVendorBox, NOW, overwriteBuild, readTree, vendorThat, type VendorBox } from './test-vendor.ts';

const DAY = 86_400_000;

let vendor: VendorBox;
/** Collects the publisher's progress notes. */
let notes: string[];
const workspace = () =>
  openWorkspace({
    directory: vendor.workspace.directory,
    clock: vendor.clock,
    onProgress: ({ step, detail }) => {
      if (step === 'note') notes.push(detail);
    },
  });
beforeEach(async () => {
  vendor = await vendorThat('published');
  notes = [];
});
afterEach(() => vendor.remove());

describe('metadata renewal', () => {
  it('publishes no new build or changed manifest, and is not blocked by a stale build', async () => {
    await vendor.build('2.0.0-rc.1', ['crdt']);
    await overwriteBuild(vendor, 'gossip');
    await expect(publish(vendor.workspace, vendor.passphrase)).rejects.toMatchObject({ code: 'HS-1703' });
    const catalog = loadCatalog();
    const newer = { ...catalog, tiers: catalog.tiers.map((tier) => ({ ...tier, maxNodes: 5 })) };
    vendor.clock.set(NOW + 40 * DAY);
    const { tree } = vendor.workspace.paths;
    const signed = (path: string): boolean =>
      path.startsWith('tuf/metadata/') || /^\.publish\/(lock|changes)/.test(path);
    const before = readTree(tree, signed);
    const result = await renew(vendor.workspace, vendor.passphrase, { catalog: newer });
    expect(result).toMatchObject({ written: true, plan: { release: { from: 1, to: 1 }, added: [] } });
    expect(readTree(tree, signed)).toEqual(before);
    await expect((await vendor.client()).tierManifest('core')).resolves.toMatchObject({ manifest: { release: 1 } });
    expect(await renew(vendor.workspace, vendor.passphrase)).toMatchObject({ written: false });
  });

  it('requires an earlier publication', async () => {
    const fresh = await makeVendorBox();
    await expect(renew(fresh.workspace, fresh.passphrase)).rejects.toMatchObject({ code: 'HS-1711' });
    fresh.remove();
  });
});

describe('offline keys', () => {
  const unmount = (...ids: readonly string[]): void => {
    for (const id of ids) renameSync(keyFile(id), join(vendor.box, id));
  };
  const keyFile = (id: string): string => join(vendor.workspace.paths.keys, `${id}.pem`);

  it('of targets are requested after half of its lifetime, and required only at expiry', async () => {
    unmount('targets-1', 'targets-2');
    vendor.clock.set(NOW + 100 * DAY);
    await vendor.build('1.1.0', ['gossip']);
    expect(await publish(workspace(), vendor.passphrase)).toMatchObject({ written: true });
    expect(notes).toEqual([expect.stringMatching(/^targets expires on 2030-06-30.*targets-1 and targets-2/)]);
    await expect((await vendor.client()).tierManifest('core')).resolves.toMatchObject({ manifest: { release: 2 } });
    const withdrawal = { package: 'gossip@1.1.0', level: 'block', reason: 'x', replacement: null } as const;
    await expect(yank(workspace(), vendor.passphrase, withdrawal)).rejects.toMatchObject({ code: 'HS-1705' });
    vendor.clock.set(NOW + 181 * DAY);
    await expect(renew(workspace(), vendor.passphrase)).rejects.toMatchObject({ code: 'HS-1705' });
  });

  it('of the root are requested after half of its lifetime too, but not by a dry run', async () => {
    vendor.clock.set(NOW + 100 * DAY);
    await renew(workspace(), vendor.passphrase);
    unmount('root-3');
    vendor.clock.set(NOW + 189 * DAY);
    await publish(workspace(), null, { dryRun: true });
    expect(notes).toEqual([]);
    expect(await renew(workspace(), vendor.passphrase)).toMatchObject({ written: true });
    expect(notes).toEqual([expect.stringMatching(/^root expires on 2031-01-01.*root-3/)]);
    expect((await vendor.client()).rootVersion).toBe(1);
    renameSync(join(vendor.box, 'root-3'), keyFile('root-3'));
    await renew(workspace(), vendor.passphrase);
    expect((await vendor.client()).rootVersion).toBe(2);
  });
});

describe('a publisher whose clock was fast', () => {
  const publishedAt = async (days: number) => {
    vendor.clock.set(NOW + days * DAY);
    await vendor.build('1.1.0', ['gossip']);
    await publish(vendor.workspace, vendor.passphrase);
    const store = memoryMetadataStore();
    await vendor.client({ store });
    vendor.clock.set(NOW);
    return store;
  };

  it('signs a new timestamp once the clock is right, so that licenses are accepted again', async () => {
    await publishedAt(10);
    expect((await vendor.client()).latestSignedTime).toBe(NOW + 10 * DAY);
    expect(await publish(workspace(), vendor.passphrase)).toMatchObject({ written: true });
    expect(notes).toEqual([expect.stringContaining('keys rotate --role timestamp')]);
    expect((await vendor.client()).latestSignedTime).toBe(NOW);
    expect(await publish(vendor.workspace, vendor.passphrase)).toMatchObject({ written: false });
  });

  it.each([10, 400])('by %i days: a new timestamp key recovers hosts that accepted it', async (days) => {
    const store = await publishedAt(days);
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'timestamp' });
    expect((await vendor.client({ store })).latestSignedTime).toBe(NOW);
  });
});
