/** @file Takes the commands of the tutorial "First hosts", as they are printed, through real hosts. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { blocksOf } from '../e2e/harness/manual.ts';
import { printedCommands } from '../harness/printed-commands.ts';
import type { Host } from './harness/host.ts';
import { Site } from './harness/site.ts';
import { REGISTRY, SiteVendor } from './harness/vendor.ts';
import { CUSTOMER, subscriptionSteps } from './subscription.ts';

const PAGE = 'packages/docs/tutorials/first-hosts.md';
const ADMIN = { user: 'admin' };
const INVITATION = '/home/admin/invitation.txt';

interface Status {
  readonly installed: { readonly tier: string };
  readonly running: {
    readonly mechanism: { readonly id: string };
    readonly members: readonly { readonly id: string }[];
  };
}

/** Runs a code block of the page as a user who may use sudo. */
function follow(host: Host, heading: string, block = 0): Promise<string> {
  return host.run(blocksOf(PAGE, heading)[block]!.replaceAll('https://registry.example', REGISTRY), ADMIN);
}

/** Waits until each of these members is ready and sees that all others are up. */
async function untilHealthy(hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) await host.until(`hypersync status --wait 60 | grep 'tolerates 1 more failure'`);
}

it("the README shows the tutorial's commands", () => {
  const [shown] = blocksOf('README.md', 'Production hosts');
  for (const heading of ['Found the cluster', 'Join it']) expect(shown).toContain(blocksOf(PAGE, heading)[0]!.trim());
});

describe.each([
  { mechanism: 'raft', tier: 'pro', size: 3, founding: 'Found the cluster', continues: false },
  { mechanism: 'simple-bft', tier: 'core', size: 4, founding: 'Without a license', continues: true },
])('the tutorial with $mechanism under $tier', ({ mechanism, tier, size, founding, continues }) => {
  let site: Site;
  let vendor: SiteVendor;
  let hosts: readonly Host[];
  let first: Host;
  let last: Host;
  let hasFailed = false;

  beforeAll(async () => {
    site = await Site.create();
    vendor = await SiteVendor.create(site, { servesInstaller: true });
    hosts = await site.boot(size);
    [first, last] = [hosts[0]!, hosts.at(-1)!];
    await Promise.all(hosts.map((host) => vendor.trustOn(host)));
    if (tier === 'core') return;
    await first.write('license.jwt', await vendor.license(tier, ...CUSTOMER, '--trial', '--valid-for', '45d'), ADMIN);
    await first.write('/etc/hypersync/updater.env', 'HYPERSYNC_RECALL_INTERVAL=3\n');
  });
  beforeEach(({ skip, onTestFailed }) => {
    skip(hasFailed, 'an earlier step of the tutorial has failed');
    onTestFailed(() => void (hasFailed = true));
  });
  afterAll(async () => {
    await vendor?.close();
    await site?.close();
  });

  it('makes a cluster of bare hosts with one command on each', async () => {
    const start = performance.now();
    await follow(first, founding);
    const invitation = await first.run(`cat ${INVITATION}`, ADMIN);
    await Promise.all(
      hosts.slice(1).map(async (host) => {
        await host.write(INVITATION, invitation, ADMIN);
        await follow(host, 'Join it');
      }),
    );
    await untilHealthy([first, last]);
    const seconds = Math.round((performance.now() - start) / 1000);
    console.log(`${size} bare hosts became a ready ${tier.toUpperCase()} cluster in ${seconds} s.`);

    const { installed, running } = await last.json<Status>('hypersync status --output json');
    expect([installed.tier, running.mechanism.id]).toEqual([tier, mechanism]);
    expect(running.members.map(({ id }) => id).toSorted()).toEqual(hosts.map(({ name }) => name));
    expect(await follow(last, 'Use it')).toMatch(/\nblue$/);
    expect((await last.attempt('hypersync read color', { user: 'guest' })).code).not.toBe(0);
  });

  // The later steps are the same for both clusters, and the Byzantine one needs more of its members for each.
  if (!continues) {
    describe('as a subscription', () => subscriptionSteps(() => ({ site, vendor, hosts })));

    const advice = (host: Host, words: string) =>
      host.until(`{ hypersync status 2>&1 || true; } | grep '${words}'`).then((text) => printedCommands(text, words));

    it('retires a removed member by the printed step', async () => {
      await first.run(`hypersync members remove ${last.name}`);
      const [retire] = await advice(last, 'To destroy');
      expect(await last.run(retire, ADMIN)).toMatch(/^Node "h3" has left[^\n]*$/);
    });

    it('serves again and grows by the printed steps after one of two members is lost', async () => {
      await hosts[1]!.cutPower();
      const [recover] = await advice(first, 'lost for good');
      const recovered = await first.run(recover, ADMIN);
      expect(recovered).toContain('"h2". Their keys will be revoked.');
      await first.run('hypersync status --wait 60');
      const [invite, join] = printedCommands(recovered, 'For a new host');
      await last.write(INVITATION, await first.run(`${invite}; cat ${INVITATION}`, ADMIN), ADMIN);
      await last.run(join!, ADMIN);
      expect(await last.run('hypersync get color')).toBe('blue');
    });

    it('is rebuilt by the printed steps after every member has lost its data', async () => {
      await first.run('sudo hypersync snapshot save FILE', ADMIN);
      for (const host of [first, last]) await host.run(`systemctl stop hypersync@${host.name}; hypersync wipe --force`);
      for (const host of [first, last]) await host.run(`systemctl start hypersync@${host.name}`);
      const [saveIssuer, leave, init, join, restore] = await advice(first, 'keys that are left');
      await first.run(saveIssuer, ADMIN);
      for (const host of [first, last]) expect(await host.run(leave!, ADMIN)).not.toContain('members remove');
      await first.run(init!, ADMIN);
      await last.write(INVITATION, await first.read(INVITATION), ADMIN);
      await last.run(join!, ADMIN);
      await first.run(`sudo hypersync status --wait 60; ${restore}`, ADMIN);
      expect(await last.run('hypersync get color')).toBe('blue');
    });
    return;
  }

  it('comes back by itself after a power cut that takes its quorum', async () => {
    // The timer looks for this change soon after the boot, which spares the test a wait of five minutes.
    await follow(last, 'Back it up');
    await Promise.all([first.cutPower(), last.cutPower()]);
    await Promise.all([first.start(), last.start()]);
    await untilHealthy([first, last]);
    expect(await last.run('hypersync read color')).toBe('blue');
  });

  it('serves a renewed certificate without a restart', async () => {
    const served = `curl --silent --insecure --output /dev/null --write-out '%{certs}' https://127.0.0.1:8000/readyz | grep -m 1 'Serial Number'`;
    const node = `hypersync@${last.name}`;
    const [serial, pid] = [await last.run(served), await last.unit(node, 'MainPID')];
    await follow(last, 'Renew a certificate');
    await expect.poll(() => last.run(served), { interval: 500, timeout: 90_000 }).not.toBe(serial);
    expect(await last.unit(node, 'MainPID')).toBe(pid);
    await untilHealthy([last]);
  });

  it('restores a backup that the timer has taken', async () => {
    await last.until('ls /srv/backups/*/*/*.snapshot');
    await last.until(`hypersync status | grep 'The last backup in /srv/backups is'`);
    await first.until(`hypersync status | grep 'The last backup in /var/lib/hypersync-backups/h1 is'`);
    await first.run('hypersync propose color red; hypersync propose mistake yes');
    await follow(last, 'Back it up', 1);
    expect(await first.run('hypersync read color')).toBe('blue');
    expect((await first.attempt('hypersync read mistake')).stdout).not.toContain('yes');
  });

  it('upgrades every host, and restarts its node under the unit of the new release', async () => {
    const version = await vendor.publishChangedUnit('hypersync@.service', (text) =>
      text.replace('\n[Service]\n', '\n[Service]\nEnvironment=UNIT_OF=release-2\n'),
    );
    await first.run(`${blocksOf(PAGE, 'Upgrade it')[0]!.trim()} --soak 1s`, ADMIN);
    await untilHealthy([last]);
    for (const host of hosts) {
      expect(await host.json('cat /var/lib/hypersync/current/runtime/package.json')).toMatchObject({ version });
      const pid = await host.unit(`hypersync@${host.name}`, 'MainPID');
      expect((await host.read(`/proc/${pid}/environ`)).split('\0')).toContain('UNIT_OF=release-2');
      expect(await host.run('systemctl --failed --no-legend')).toBe('');
    }
    expect(await last.run('hypersync read color')).toBe('blue');
  });
});
