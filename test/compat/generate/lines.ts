/**
 * @file Continues the vendor and the host of the `delivery` archive. The vendor keeps release 1 in its own channel,
 * fixes it, and requires a step on `stable`. It also renews a license and grants a trial. The host takes the hotfix.
 */
import { join } from 'node:path';
import { LINES } from '../content.ts';
import { checkOut } from '../harness/checkout.ts';
import { continueDeployment } from '../harness/deployment.ts';
import { excludeShared, fixture } from '../harness/fixture.ts';
import type { Run } from '../../e2e/harness/vendor.ts';
import type { Release } from '../releases.ts';

export async function writeLines(release: Release, directory: string): Promise<void> {
  const checkout = await checkOut(release);
  const it = await continueDeployment(release, directory);
  const vendor = (...args: string[]): Promise<Run['json']> => it.publish(checkout, ...args);
  const publish = async ({ name, gossip }: Record<'name' | 'gossip', string>, ...flags: string[]): Promise<void> => {
    await vendor('build', 'gossip', '--version', gossip);
    await vendor('publish', `gossip@${gossip}`, '--name', name, ...flags);
  };
  await vendor('channel', 'set', 'lts', '1');
  await publish(LINES.step, '--required');
  await publish(LINES.hotfix, '--channel', 'lts');
  await publish(LINES.newest);
  await it.shell.withRegistry(checkout, it.tree, (url) =>
    it.install(it.installer, 'upgrade', '--channel', 'lts', '--registry', url),
  );

  const license = (verb: string, file: string, ...flags: string[]): Promise<Run['json']> =>
    vendor('license', verb, '--customer', 'Globex', '--out', join(directory, file), ...flags);
  const first = await license('issue', 'first.jwt', '--tier', 'pro');
  await license('renew', 'renewed.jwt');
  await license('issue', 'trial.jwt', '--tier', 'advanced', '--valid-for', '30d', '--trial');
  await vendor('license', 'revoke', first.serial);

  it.recordOutput({
    releases: await vendor('release', 'list'),
    channels: await vendor('channel', 'list'),
    diff: await vendor('release', 'diff', LINES.hotfix.name, LINES.newest.name),
    licenses: await vendor('license', 'list'),
  });
  excludeShared(directory, await fixture(release, 'delivery'));
}
