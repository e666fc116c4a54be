/** @file Writes what a release's publisher and installer store. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { copyTree } from '../../e2e/harness/vendor.ts';
import { BUCKET_TREE, serveBucket } from '../harness/bucket.ts';
import type { Checkout } from '../harness/checkout.ts';
import { Deployment } from '../harness/deployment.ts';
import { Shell } from '../harness/programs.ts';
import { isSince020, type Release } from '../releases.ts';

/** Everything is signed long ago, so a test that depends on the real date fails today instead of in a year. */
const SIGNED_AT = Date.parse('2020-01-01T00:00:00Z');

export async function writeDelivery(release: Release, checkout: Checkout, directory: string): Promise<void> {
  const offset = SIGNED_AT - Date.now();
  const deployment = new Deployment(directory, Shell.shiftedBy(offset));
  await deployment.create(checkout);
  const recorded = {
    keys: await deployment.publish(checkout, 'keys', 'list'),
    licenses: await deployment.publish(checkout, 'license', 'show'),
    verify: await deployment.install(deployment.installer, 'verify'),
    generations: await deployment.install(deployment.installer, 'generations'),
  };
  writeFileSync(join(directory, 'output.json'), JSON.stringify(recorded).replaceAll(directory, '<deployment>'));
  if (isSince020(release)) {
    await writeBucket(checkout, deployment);
    await writeCeremony(checkout, deployment);
  }
  writeFileSync(join(directory, 'written-at'), new Date(Date.now() + offset).toISOString());
}

/** Moves the tree of a copy of the workspace to `bucket/`. */
async function writeBucket(checkout: Checkout, deployment: Deployment): Promise<void> {
  using bucket = await serveBucket(join(deployment.directory, 'bucket'));
  using copy = deployment.copy(bucket.env);
  await copy.publish(checkout, 'tree', 'move', '--to', BUCKET_TREE);
  copyTree(copy.workspace, join(deployment.directory, 'vendor-with-bucket'));
}

/** Starts a ceremony that yanks a plugin, and has the first of its two holders sign. */
async function writeCeremony(checkout: Checkout, deployment: Deployment): Promise<void> {
  using copy = deployment.copy();
  const file = join(deployment.directory, 'ceremony.json');
  const { version } = deployment.builds().find(({ name }) => name.endsWith('/mechanism-gossip'))!;
  const yank = ['yank', `gossip@${version}`, '--level', 'warn', '--reason', 'decided in a ceremony'];
  await copy.publish(checkout, 'keys', 'ceremony', 'start', file, '--', ...yank);
  const key = join(copy.workspace, 'keys/targets-1.pem');
  await copy.publish(checkout, 'keys', 'ceremony', 'sign', file, '--key', key, '--yes');
  copyTree(copy.workspace, join(deployment.directory, 'vendor-in-ceremony'));
}
