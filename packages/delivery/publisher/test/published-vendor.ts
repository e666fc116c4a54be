/** @file A vendor with a published tree, for the tests of buckets. */
import { onTestFinished } from 'vitest';
import { yank, type Workspace } from '../src/index.ts';
import { readTree, vendorThat, type VendorBox } from './test-vendor.ts';

const GOSSIP = '@hypersync/mechanism-gossip';

export async function publishedVendor(env: Workspace['env']): Promise<VendorBox> {
  const vendor = await vendorThat('published');
  onTestFinished(() => vendor.remove());
  return { ...vendor, workspace: { ...vendor.workspace, env } };
}

export function workingCopy({ workspace }: VendorBox): Map<string, string> {
  return readTree(workspace.paths.tree, (path) => /^\.publish\/(lock|journal|upload|staging)/.test(path));
}

export function deprecate({ workspace, passphrase }: VendorBox, reason: string): ReturnType<typeof yank> {
  return yank(workspace, passphrase, { package: `${GOSSIP}@1.0.0`, level: 'hidden', reason, replacement: null });
}
