import { afterAll, beforeAll, expect, it } from 'vitest';
import { hypersyncOn, startByHand, untilReady } from './harness/by-hand.ts';
import type { Host } from './harness/host.ts';
import { Site } from './harness/site.ts';
import { SiteVendor } from './harness/vendor.ts';

const UNIT = 'hypersync@n1';
const DATA = '/var/lib/hypersync-nodes/n1';
const opened = new AsyncDisposableStack();
let vendor: SiteVendor;
let host: Host;

beforeAll(async () => {
  const site = opened.use(await Site.create());
  vendor = opened.use(await SiteVendor.create(site));
  [host] = await site.boot(1);
  await vendor.install(host);
  await startByHand([host]);
  await host.run(`${hypersyncOn(host)} propose greeting hello`);
});
afterAll(() => opened.disposeAsync());

const untilStatus = (text: string): Promise<string> =>
  host.until(`systemctl show --value -p StatusText ${UNIT} | grep -F '${text}'`, 60);

it('a node waits for its installation, its mount and its address, without holding up the boot', async () => {
  await host.run(`
    systemctl stop ${UNIT}
    mv ${DATA} /srv/data; mv /var/lib/hypersync /srv/installation; mkdir /var/lib/hypersync
    echo '/srv/data ${DATA} none bind,noauto' >>/etc/fstab
    ip address delete 10.0.0.1/24 dev eth0
    systemctl start --no-block ${UNIT}`);
  await untilStatus('Waiting for the installation');
  await host.run(`mount --bind /srv/installation /var/lib/hypersync; systemctl start ${UNIT}`);
  await untilStatus(`Waiting for a mount (HS-2921): ${DATA}`);
  expect(await host.run(`ls -A ${DATA}`)).toBe('');

  await host.run(`mount ${DATA}`);
  await untilStatus('Waiting for its address');
  await host.run('ip address add 10.0.0.1/24 dev eth0');
  await untilStatus('epoch 1; leader "n1"; quorum');
  expect(await host.run(`${hypersyncOn(host)} read greeting`)).toBe('hello');
  expect(await host.run(`journalctl -p err -u ${UNIT} | grep -c 'Waiting for its address'`)).toBe('1');
});

it('a node waits for the mount of its last start, although /etc/fstab does not name it', async () => {
  await host.run(`systemctl stop ${UNIT}; umount ${DATA}; : >/etc/fstab; systemctl start --no-block ${UNIT}`);
  await untilStatus(`was on the mount ${DATA}`);
  await host.run(`mount --bind /srv/data ${DATA}`);
  await untilReady(host);
});

it('a node adopts a renewed license, which other users cannot read', async () => {
  await host.write('renewed.jwt', await vendor.license('basic', '--valid-for', '700d'), { mode: 0o600 });
  await host.run('/var/lib/hypersync/bin/hyper-install license renewed.jwt');
  expect(await host.run('stat -c "%a %G" /var/lib/hypersync/license/license.jwt')).toBe('640 hypersync');
  await host.until(`journalctl -u ${UNIT} | grep 'uses a new license'`, 30);
});

it("root's commands use the service's data, and leave only files of its user", async () => {
  await host.run(`
    umask 077
    ${hypersyncOn(host)} audit hold --name case --reason court
    systemctl stop ${UNIT}
    ${hypersyncOn(host)} serve >trial.log 2>&1 &
    ${hypersyncOn(host)} status --wait 60 && ${hypersyncOn(host)} read greeting --fail-if-missing
    kill $!; wait`);
  expect(await host.run(`find ${DATA} /var/lib/hypersync-clusters/n1 ! -user hypersync`)).toBe('');
  expect(await host.run(`ls ${DATA}/audit /etc/hypersync/n1`)).toMatch(/^(?![^]*^data$)[^]*holds\.jsonl/m);
  await host.run(`systemctl start ${UNIT}`);
});

it('the node arms the watchdog, and systemd restarts it when it hangs', async () => {
  expect(await host.unit(UNIT, 'WatchdogUSec')).toBe('1min');
  await host.write(`/etc/systemd/system/${UNIT}.service.d/watchdog.conf`, '[Service]\nWatchdogSec=8\n');
  await host.run(
    `systemctl daemon-reload; systemctl restart ${UNIT}; kill -STOP $(systemctl show --value -p MainPID ${UNIT})`,
  );
  await host.until(`journalctl -u ${UNIT} | grep 'Watchdog timeout'`, 30);
  await untilReady(host);
});

it('a support bundle has the state and the journal of the node and its updater', async () => {
  const { units } = await host.json<{ units: unknown }>(
    `${hypersyncOn(host)} support-bundle --out bundle >&2; cat bundle`,
  );
  expect(units).toMatchObject({
    [`${UNIT}.service`]: {
      state: { ActiveState: expect.stringMatching(/^activ/) },
      journal: expect.arrayContaining([expect.stringContaining('err Waiting for its address')]),
    },
    'hypersync-updater@n1.service': { journal: expect.arrayContaining([expect.stringContaining('the updater')]) },
  });
});

const GOOD_LINES = ['# A comment \\', "export ONE='hush $a'", '', ' TWO = "hush \\"b\\""\r', 'THREE=hüsh=%n', 'FOUR='];
const BAD_LINES = ['hush', 'set BAD=hush', 'BAD-NAME=hush', 'BAD="hush', "BAD='hush", 'BAD=hush\\'];

it('the forge waits for valid variables, which it never logs, and for its configuration and its address', async () => {
  const unit = 'hypersync-federation@forge';
  const file = '/etc/hypersync/federation.env';
  const untilSaid = (text: string): Promise<string> => host.until(`systemctl status -n0 ${unit} | grep '${text}'`, 60);
  await host.run(`
    cp dist/deployment/systemd/hypersync-federation@.service /etc/systemd/system
    install -m 0600 /dev/null ${file}
    echo "export DOMINION_SEAL=$(od -vAn -N32 -tx1 /dev/urandom | tr -d ' \\n')" >>${file}
    cat >>${file} <<'END'
${[...GOOD_LINES, ...BAD_LINES].join('\n')}
END
    printf 'BAD=hush\\377\\n' >>${file}
    systemctl daemon-reload; systemctl start --no-block ${unit}`);
  const journal = `journalctl -u ${unit} -o cat`;
  const firstBad = GOOD_LINES.length + 2;
  const lastBad = firstBad + BAD_LINES.length;
  await host.until(`${journal} | grep 'Line ${lastBad} of ${file}'`);
  const named = [...(await host.run(journal)).matchAll(/^Line (\d+) of/gm)].map(([, line]) => Number(line));
  expect([Math.min(...named), new Set(named).size]).toEqual([firstBad, BAD_LINES.length + 1]);
  expect(await host.unit(unit, 'MainPID')).toBe('0');

  await host.run(`sed -i '${firstBad},$d' ${file}`);
  await untilSaid('Waiting for a file');
  const variables = await host.read(`/proc/${await host.unit(unit, 'MainPID')}/environ`);
  expect(variables.split('\0')).toEqual(
    expect.arrayContaining(['ONE=hush $a', 'TWO=hush "b"', 'THREE=hüsh=%n', 'FOUR=']),
  );
  expect(await host.run('journalctl --all -o cat')).not.toContain('hush');
  expect(await host.run(`stat -c '%U %a' /run/${unit}.service.federation.env`)).toBe('root 600');
  await host.run(`
    printf 'consensus: { forge: { listen: "10.0.0.77:7879" } }' >/etc/hypersync/new; mv /etc/hypersync/{new,bridge.runtime.yaml}`);
  await untilSaid('Waiting for its address');
  await host.run('ip address add 10.0.0.77/24 dev eth0');
  await untilSaid('The forge is serving');
});
