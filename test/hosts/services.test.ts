import { toUtf8 } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hypersyncOn, startByHand, untilReady } from './harness/by-hand.ts';
import type { Host } from './harness/host.ts';
import { Site } from './harness/site.ts';
import { REGISTRY, SiteVendor } from './harness/vendor.ts';

const UNITS = '/usr/local/lib/systemd/system';
const NODE = 'hypersync@n1';
const UPDATER = 'hypersync-updater@n1';
const EXTRA = 'hypersync-extra.service';
const SCRIPTS = 'dist/deployment';

const withSetting = (setting: string) => (unit: string) => unit.replace('[Service]\n', `[Service]\n${setting}\n`);

// Each test continues with the host that the one before it has left.
describe('a host that was set up by hand with the units of release 0.3.0', () => {
  let site: Site;
  let vendor: SiteVendor;
  let host: Host;

  const nodeVariables = (): Promise<string> =>
    host.run(`tr '\\0' ' ' </proc/$(systemctl show --value --property MainPID ${NODE})/environ`);

  beforeAll(async () => {
    site = await Site.create();
    vendor = await SiteVendor.create(site);
    [host] = await site.boot(1);
    await vendor.install(host);
    await host.write('/etc/hypersync/updater.env', 'HYPERSYNC_RECALL_INTERVAL=2\n');
    await startByHand([host], { unitsOf: '0.3.0' });
  });

  afterAll(async () => {
    await vendor?.close();
    await site?.close();
  });

  it('is adopted while its node runs, and keeps its edits, drop-ins, masks and enablement', async () => {
    await host.write('/etc/systemd/system/hypersync@.service.d/mine.conf', '[Service]\nEnvironment=DROP_IN=yes\n');
    await host.run(`
      sed -i 's/^UMask=.*/&\\nEnvironment=EDIT=yes/' /etc/systemd/system/hypersync@.service
      systemctl mask hypersync-federation@.service`);
    const pid = await host.unit(NODE, 'MainPID');

    await host.run('/var/lib/hypersync/bin/hyper-install services install');
    expect(await host.unit(NODE, 'FragmentPath')).toBe(`${UNITS}/hypersync@.service`);
    expect(await host.unit(UPDATER, 'FragmentPath')).toBe(`${UNITS}/hypersync-updater@.service`);
    expect(await host.unit(NODE, 'MainPID')).toBe(pid);
    expect(await host.unit('hypersync-federation@agent', 'LoadState')).toBe('masked');
    expect(await host.json('hyper-install services --output json', { user: 'guest' })).toMatchObject({
      current: true,
      shadowed: [],
    });

    await host.reboot();
    await untilReady(host);
    expect(await nodeVariables()).toMatch(/^(?=.*DROP_IN=yes)(?=.*EDIT=yes)/);
  });

  it('has its updater run a remembered token command in the sandbox, with a home that it can write to', async () => {
    // The registry takes the license as the token. Only a service has an invocation ID.
    const command = `mkdir ~/.cache && echo "run by $INVOCATION_ID" | systemd-cat -t token && cat /var/lib/hypersync/license/license.jwt`;
    await host.run(`hyper-install upgrade --token-command '${command}'`);
    await host.until(`journalctl -t token | grep -E 'run by [0-9a-f]{32}'`);
  });

  it('gets its units back when the updater rolls back a release whose unit does not start', async () => {
    const before = await host.run(`cat ${UNITS}/*`);
    await vendor.publishChangedUnit('hypersync@.service', withSetting('ExecStartPre=/bin/false'));
    const upgrade = await host.attempt(`${hypersyncOn(host)} upgrade --release 2 --yes --allow-downtime --soak 1`);
    expect(upgrade.code).not.toBe(0);
    await host.until(`journalctl -u ${UPDATER} | grep 'release 2 has ended'`);
    await untilReady(host);
    expect(await host.run(`journalctl -u ${NODE} -o cat`)).toContain('Control process exited');
    expect(await host.run(`cat ${UNITS}/*`)).toBe(before);
  });

  it('follows deploy.sh and rollback.sh, each of which runs the self-test once and restarts the node', async () => {
    const unit = await host.read(`${UNITS}/hypersync@.service`);
    await vendor.publishRuntime((files) => {
      files.set('systemd/hypersync@.service', toUtf8(withSetting('Environment=RELEASE=3')(unit)));
      files.set(`systemd/${EXTRA}`, toUtf8('[Service]\nExecStart=/bin/sleep infinity\n'));
    });
    await host.run(`systemctl disable --now ${UPDATER}`);
    const deployed = await host.run(`${SCRIPTS}/deploy.sh --tier Basic --release 3 --yes 2>&1`);
    expect(deployed.match(/self-test passed/gi)).toHaveLength(1);
    expect(deployed).toContain(`${NODE}.service is ready`);
    expect(await nodeVariables()).toMatch(/^(?=.*DROP_IN=yes)(?=.*RELEASE=3)/);
    expect(await host.run(`systemctl is-enabled ${UPDATER}; systemctl is-active ${UPDATER}`)).toBe('enabled\nactive');
    await host.run(`systemctl start ${EXTRA}`);

    const rolledBack = await host.run(`${SCRIPTS}/rollback.sh 2>&1`);
    expect(rolledBack.match(/self-test passed/gi)).toHaveLength(1);
    expect(await nodeVariables()).not.toContain('RELEASE=3');
    expect([await host.unit(EXTRA, 'LoadState'), await host.unit(EXTRA, 'ActiveState')]).toEqual([
      'not-found',
      'inactive',
    ]);
  });

  it('keeps its node running if deploy.sh has nothing to do', async () => {
    const pid = await host.unit(NODE, 'MainPID');
    expect(await host.run(`${SCRIPTS}/deploy.sh --tier Basic --release 1 2>&1`)).toContain(`${NODE}.service is ready`);
    expect(await host.unit(NODE, 'MainPID')).toBe(pid);
  });

  it('makes deploy.sh stop at the first node that does not start, and validate.sh fail', async () => {
    // The scripts take the nodes in the order of their names.
    await host.write('/etc/hypersync/a/node.yaml', 'unknown: setting\n');
    await host.attempt('systemctl start hypersync@a');
    const deployed = await host.attempt(`${SCRIPTS}/deploy.sh --tier Basic --release 1`);
    expect(deployed).toMatchObject({ code: 69, stderr: expect.stringContaining('next: journalctl -u hypersync@a') });
    expect(deployed.stderr).not.toContain(NODE);
    const validated = await host.attempt(`${SCRIPTS}/validate.sh --installer true`);
    expect(validated).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('hypersync@a.service is not running'),
    });
    await host.run('systemctl reset-failed hypersync@a');
  });

  it('has its units corrected by the updater after a crash in the middle of a change', async () => {
    await host.run(`
      rm ${UNITS}/hypersync-federation@.service
      sed -i 's/"runtime": ".*"/"runtime": null/' /usr/local/lib/hypersync/services.json`);
    await host.until(`test -e ${UNITS}/hypersync-federation@.service`);
    await host.until('hyper-install services | grep "are installed"');
  });

  it('runs the new installer in its updater after self-update, without a restart', async () => {
    const pid = await host.unit(UPDATER, 'MainPID');
    const before = await host.read(`/proc/${pid}/cmdline`);
    await vendor.workspace.publish('installer', 'publish', '--platforms', 'none');
    await host.run('hyper-install self-update');
    const launched = await host.run(`grep -o 'installer/[^/]*/' /var/lib/hypersync/bin/hyper-install`);
    expect(before).not.toContain(launched);
    await host.until(`grep -F ${launched} /proc/${pid}/cmdline`);
  });

  it('learns of a quarantine while no upgrade is pending', async () => {
    const { plugins } = await host.json<{ plugins: { raft: { version: string } } }>(
      'cat /var/lib/hypersync/current/lock.json',
    );
    await vendor.workspace.publish(
      'yank',
      `raft@${plugins.raft.version}`,
      '--level',
      'quarantine',
      '--reason',
      'It is broken.',
    );
    expect(await host.until(`journalctl -u ${NODE} -o cat | grep 'It is broken'`)).toContain('quarantine');
  });

  it('is uninstalled only once its node has stopped, and keeps what is in /etc', async () => {
    expect(await host.attempt('hyper-install uninstall --yes')).toMatchObject({ code: 75 });
    expect(await host.unit(UPDATER, 'ActiveState')).toBe('active');
    await host.run(`systemctl stop ${NODE}; hyper-install uninstall --yes`);
    expect(await host.run(`find /usr/local -name '*hyper*'`)).toBe('');
    expect([await host.unit(UPDATER, 'LoadState'), await host.unit(UPDATER, 'ActiveState')]).toEqual([
      'not-found',
      'inactive',
    ]);
    expect(await host.read('/etc/systemd/system/hypersync@.service.d/mine.conf')).toContain('DROP_IN');
  });
});

it('install.sh installs into another root on a host with unusable temporary directories and a separate /usr/local', async () => {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site, { servesInstaller: true });
  const [host] = await site.boot(1);
  await vendor.trustOn(host);
  await host.run(`
    mount -t tmpfs -o noexec tmpfs /tmp
    mount -t tmpfs -o size=20m tmpfs /var/tmp
    mv /usr/local /srv/local; mkdir /usr/local
    echo '/srv/local /usr/local none bind 0 0' >>/etc/fstab
    mount /usr/local`);

  await host.run(`curl -fsSL ${REGISTRY}/install.sh | sudo sh -s -- --tier CORE --root /opt/hypersync`, {
    user: 'admin',
  });
  expect(await host.run(`find /tmp /var/tmp /root /home -name '*hyper*'`)).toBe('');
  await host.run(`
    /opt/hypersync/bin/hyper-install services install
    hypersync certs --nodes n1=${host.address}:7000 --mechanism gossip --out cluster
    cp -r cluster/n1 /etc/hypersync
    chown -R root:hypersync /etc/hypersync/n1
    chmod -R g+rX /etc/hypersync/n1
    systemctl enable ${NODE} ${UPDATER}`);
  await host.reboot();
  await untilReady(host);
  await host.until(`journalctl -u ${UPDATER} | grep 'Connected to the node'`);
});
