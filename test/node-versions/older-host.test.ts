import { readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CURRENT } from '../compat/harness/checkout.ts';
import { releasedDeployment, TIER, upgradedDeployment } from '../compat/harness/deployment.ts';
import { RELEASES } from '../compat/releases.ts';
import { nodeBinary } from './node-binaries.ts';

/** The last release for Node.js 24, and the Node.js that its single-file installer contains. */
const RELEASE = RELEASES.find(({ version }) => version === '0.5.0')!;
const OLDER_NODE = '24.21.0';

it(`a host on Node.js ${OLDER_NODE} refuses the release and its installer unchanged, until it gets a newer Node.js`, async () => {
  const upgraded = await upgradedDeployment(RELEASE);
  using vendor = upgraded.copy();
  await vendor.publish(CURRENT, 'installer', 'publish', '--platforms', 'none');
  using released = (await releasedDeployment(RELEASE)).copy();
  const { shell, installer, license, bundle } = released;
  const root = join(released.directory, 'older host');
  const source = ['--tier', TIER, '--license', license, '--offline', bundle];
  expect(await shell.run(nodeBinary(OLDER_NODE), installer, ...source, '--root', root)).toMatchObject({ code: 0 });
  const [hyperInstall, hypersync] = [join(root, 'bin/hyper-install'), join(root, 'bin/hypersync')];
  const state = () => [readlinkSync(join(root, 'current')), readFileSync(hyperInstall), readFileSync(hypersync)];
  const before = state();

  await shell.withRegistry(CURRENT, vendor.tree, async (url) => {
    for (const command of ['upgrade', 'self-update']) {
      const { code, stderr } = await shell.run(hyperInstall, command, '--registry', url);
      expect(code).not.toBe(0);
      expect(stderr).toMatch(/HS-1601[^]*requires Node\.js (>=)?26\.0.*24\.21\.0/);
      expect(state()).toEqual(before);
    }
    expect(await shell.run(hyperInstall, 'verify')).toMatchObject({ code: 0 });
    expect(await shell.run(hypersync, 'list')).toMatchObject({ code: 0, stderr: '' });

    await shell.output(upgraded.installer, 'validate', '--root', root);
    expect(await shell.run(hyperInstall, 'upgrade', '--registry', url)).toMatchObject({ code: 0 });
    expect(await shell.run(hypersync, 'list')).toMatchObject({ code: 0, stderr: '' });
  });
});
