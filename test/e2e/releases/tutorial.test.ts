import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ownCheckout } from '../../../packages/delivery/publisher/src/own-checkout.ts';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { run, Vendor } from '../harness/vendor.ts';

/** Runs the commands of a tutorial, and returns the output of each block. */
async function follow(file: string) {
  // The vendor is brought to the end of the first tutorial, with a registry address of its own.
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const port = String(await freePort());
  const registry = `http://127.0.0.1:${port}`;
  const facts = vendor.path('vendor/vendor.json');
  writeFileSync(facts, JSON.stringify({ ...JSON.parse(readFileSync(facts, 'utf8')), registry }));
  await vendor.publish('publish');
  await vendor.publish('installer', '--out', vendor.path('dist'));
  copyFileSync(vendor.path('pass'), vendor.path('passphrase'));
  mkdirSync(vendor.path('bin'));
  const programs = { 'hyper-publish': 'packages/delivery/publisher', 'hyper-registry': 'registry' };
  for (const [name, folder] of Object.entries(programs))
    writeFileSync(
      vendor.path('bin', name),
      `#!/bin/sh\nexec node "${join(ownCheckout(), folder, 'src/main.ts')}" "$@"\n`,
      { mode: 0o755 },
    );

  const page = readFileSync(join(ownCheckout(), 'packages/docs/tutorials', file), 'utf8');
  const blocks = [...page.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  const script = [
    'set -e; cd "$0"; trap \'kill $(jobs -p)\' EXIT',
    blocks.join('echo "=== next step"\n').replace('4873', port),
  ];
  const { code, stdout, stderr } = await run('bash', ['-c', script.join('\n'), vendor.folder], {
    PATH: `${vendor.path('bin')}:${dirname(process.execPath)}:${process.env['PATH']}`,
    HOME: vendor.path('home'),
    npm_config_registry: `${registry}/no-public-packages/`,
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  });
  expect(code, `${stdout.slice(-2000)}${stderr.slice(-2000)}`).toBe(0);
  return { vendor, blocks: stdout.split('=== next step'), stderr };
}

test(
  'the tutorial takes a new mechanism through a beta and a halted rollout to every customer',
  { timeout: 600_000 },
  async () => {
    const { vendor, blocks, stderr } = await follow('staged-release.md');
    const [, created, beta, halted, corrected] = blocks;
    expect(created).toContain('keeps its guarantee under faults');
    expect(beta).toMatch(/Installed Basic release 2[^]*follows the channel beta[^]*Basic release 1/);
    expect(stderr).toContain('Release notes:\n  Adds the mechanism my-register.');
    expect(halted).toMatch(/was halted.*Initech, Umbrella/);
    expect(corrected).toContain('Channel stable: release 3 (2027.2)\n');
    for (const customer of ['Hooli', 'Initech', 'Umbrella']) {
      const { json } = await vendor.install(customer, 'status');
      expect(json).toMatchObject({ ok: true, release: 3 });
      expect(json.packages).toContainEqual({ name: '@hypersync/mechanism-my-register', version: '1.0.1' });
    }
  },
);

test('the tutorial ships a security fix to an old line during a rollout', { timeout: 600_000 }, async () => {
  const { vendor, blocks, stderr } = await follow('security-fix.md');
  expect(blocks[2]).toMatch(/to release 4 \(lts.1\)\n +CORE, .*\n +\S+gossip \S+ -> 1.0.99\n$/);
  expect(stderr).toContain('  hyper-publish publish gossip@2.0.1 --channel beta --passphrase-file passphrase\n');
  expect(blocks.at(-1)).toContain('Channel stable: release 6 (2028.2+2028.1.1)\n');
  const versionsAt = (customer: string) =>
    ['gossip', 'crdt'].map(
      (id) => JSON.parse(readFileSync(vendor.path(customer, 'current/plugins', id, 'package.json'), 'utf8')).version,
    );
  expect(['Hooli', 'Initech', 'Umbrella'].map(versionsAt)).toEqual([
    ['1.0.99', expect.stringMatching(/^1\./)],
    ['2.0.1', expect.stringMatching(/^1\./)],
    ['2.0.1', '2.0.0'],
  ]);
});
