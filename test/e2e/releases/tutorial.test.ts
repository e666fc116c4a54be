import { copyFileSync, globSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { systemClock } from '@hypersync/base';
import { expect, onTestFinished, test } from 'vitest';
import { ownCheckout } from '../../../packages/delivery/publisher/src/own-checkout.ts';
import { publisherInProcess } from '../../harness/in-process.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { SHORT_SELF_TEST } from '../harness/node-flags.ts';
import { Vendor } from '../harness/vendor.ts';

/** `hyper-publish` sends its arguments to descriptor 3, and runs the script that comes back. */
const PROLOGUE = String.raw`
set -e
ip link set lo up
hyper-registry() { exec node "$CHECKOUT/registry/src/main.ts" "$@"; }
hyper-publish() {
  (IFS=$'\t'; echo "$*" >&3)
  read -r -d '' answer <&3
  eval "$answer"
}
`;

/** The tutorials name fixed ports, and leave their servers running. */
const OWN_NAMESPACES = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

const quoted = (text: string): string => `'${text.replaceAll("'", String.raw`'\''`)}'`;

/** Runs the shell's `hyper-publish` commands in this process, because starting one costs more than its work. */
async function answerPublisher(shell: Duplex): Promise<void> {
  const surroundings = { clock: systemClock, env: { HYPERSYNC_WORKSPACE: 'vendor' } };
  for await (const line of createInterface({ input: shell })) {
    const { code, stdout, stderr } = await publisherInProcess(line.split('\t'), surroundings);
    shell.write(`printf %s ${quoted(stderr)} >&2; printf %s ${quoted(stdout)}; return ${code}\0`);
  }
}

/** Runs the commands of a tutorial, and returns the output of each block. */
async function follow(file: string) {
  // The vendor is brought to the end of the first tutorial, with a registry address of its own.
  const vendor = await Vendor.create();
  const directory = process.cwd();
  process.chdir(vendor.folder);
  onTestFinished(() => {
    process.chdir(directory);
    return vendor.close();
  });
  const registry = 'http://127.0.0.1:4873';
  // Replacing the address that is built into the installer saves building another.
  // The name of the builder begins with it too, and must stay.
  const address = new RegExp(`${vendor.address}(?!/)`, 'g');
  for (const path of ['vendor/vendor.json', ...globSync('hyper-install/*.mjs')])
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll(address, registry));
  await vendor.publish('publish');
  symlinkSync('.', vendor.path('dist'));
  copyFileSync(vendor.path('pass'), vendor.path('passphrase'));

  const page = readFileSync(join(ownCheckout(), 'packages/docs/tutorials', file), 'utf8');
  const blocks = [...page.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block]) => block);
  const script = PROLOGUE + blocks.join('echo "=== next step"\n');
  const env = {
    ...SHORT_SELF_TEST,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    CHECKOUT: ownCheckout(),
    // A mechanism's tests start hyper-publish as a program.
    PATH: `${dirname(process.execPath)}:${join(ownCheckout(), 'node_modules/.bin')}:${process.env['PATH']}`,
    HOME: vendor.path('home'),
    npm_config_registry: `${registry}/no-public-packages/`,
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
  };
  const command = [...OWN_NAMESPACES, 'bash', '-c', script];
  await using shell = new BackgroundProcess('unshare', command, { env, stdio: ['ignore', 'pipe', 'pipe', 'pipe'] });
  const [{ code }] = await Promise.all([shell.closed, answerPublisher(shell.child.stdio[3] as Duplex)]);
  const [stdout, stderr] = [shell.output('stdout'), shell.output('stderr')];
  expect(code, `${stdout.slice(-2000)}${stderr.slice(-2000)}`).toBe(0);
  return { vendor, blocks: stdout.split('=== next step'), stderr };
}

test(
  'the tutorial takes a new mechanism through a beta and a halted rollout to every customer',
  { timeout: 600_000 },
  async () => {
    const { vendor, blocks, stderr } = await follow('staged-release.md');
    const [, created, beta, halted, corrected] = blocks;
    expect(created).toMatch(/keeps its guarantee under faults[^]*runs in the sandbox as several members/);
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

test(
  'the tutorial upgrades a cluster under load to a version with a new message and a renamed setting',
  { timeout: 600_000 },
  async () => {
    const { vendor, blocks } = await follow('second-version.md');
    const [tested, , upgraded, raised] = blocks.slice(3);
    expect(tested).toMatch(/imports a scan[^]*runs in the sandbox/);
    expect(tested).toMatch(/✔ runs beside the previous build/);
    expect(upgraded).toMatch(/broadcastMs +200 +chosen by the operator/);
    expect(raised).toContain('The cluster is now at format 2 of my-map.');
    expect(raised).toMatch(/"answered":[1-9]/);
    expect(raised).toMatch(/^[1-9]\d* writes were acknowledged, and 0 of them are missing/m);
    expect(readFileSync(vendor.path('n2/current/plugins/my-map/capabilities/formats-1-2'), 'utf8')).toBe('\n');
  },
);
