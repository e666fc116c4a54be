/** @file Cloud instances as systemd hosts, in the network of the manual's cluster. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Host } from '../../hosts/harness/host.ts';
import { BRIDGE_ADDRESS, type Site } from '../../hosts/harness/site.ts';

const PROXY = '/lib/systemd/systemd-socket-proxyd';
const BOOT_UNIT = 'hypersync-boot.service';

/** The mocks that an instance uses. They listen on the loopback address of the site's bridge. */
export interface Mocks {
  readonly metadataUrl: string;
  readonly ports: readonly string[];
}

/**
 * Gives the bridge an address in the cluster's network, and offers the mocks to the hosts. The modules and the
 * installer accept plain HTTP only on loopback, so each instance forwards the same ports of its own loopback to these.
 */
export async function connectBridge(site: Site, { ports }: Mocks): Promise<void> {
  const ip = site.onBridge('ip', ['address', 'add', '10.20.3.254/22', 'dev', 'br0']);
  if ((await ip.closed).code !== 0) throw new Error(`The bridge did not get its address. ${ip.output()}`);
  for (const port of ports) {
    const args = [`--listen=${BRIDGE_ADDRESS}:${port}`, PROXY, `127.0.0.1:${port}`];
    await site.onBridge('systemd-socket-activate', args).until('Listening on');
  }
}

/**
 * Boots a host and runs its user data once, as cloud-init does. The folder `volume` stands for the file system of the
 * data disk, so that no loop device is needed.
 */
export async function launch(site: Site, mocks: Mocks, userData: string, volume: string): Promise<Host> {
  mkdirSync(volume, { recursive: true });
  const [host] = await site.boot(1, { volume });
  await attachDevices(host, settingOf(userData, 'address'), settingOf(userData, 'disk'));
  await forwardToMocks(host, mocks);
  await host.write('user-data', userData);
  await host.run('sh user-data');
  return host;
}

/** Waits for the first run of the boot script since the host started, and returns its log. Rejects if it fails. */
export async function untilBooted(host: Host): Promise<string> {
  const { code } = await host.attempt(`
    show() { systemctl show --value --property "$1" ${BOOT_UNIT}; }
    while [ "$(show ExecMainExitTimestampMonotonic)" = 0 ] && [ "$SECONDS" -lt 400 ]; do sleep 1; done
    [ "$(show ExecMainExitTimestampMonotonic)" != 0 ] && [ "$(show Result) $(show NRestarts)" = 'success 0' ]`);
  const log = await host.run(`journalctl --sync; journalctl --boot --no-pager --unit 'hypersync*'`);
  if (code !== 0) throw new Error(`The boot script did not succeed on ${host.name}:\n${log}`);
  return log;
}

/** Connects a host to the mocks, or disconnects it. The choice outlasts a reboot. */
export async function setMocksReachable(host: Host, isReachable: boolean): Promise<void> {
  await host.run(`cd /etc/systemd/system
    systemctl ${isReachable ? 'enable' : 'disable'} --now mock-*.socket
    systemctl stop mock-*.service`);
}

function settingOf(userData: string, name: string): string {
  const [, value] = new RegExp(`^${name}='(.*)'$`, 'm').exec(userData) ?? [];
  if (value === undefined) throw new Error(`The user data has no setting "${name}".`);
  return value;
}

/** Gives a host its address and its data disk at every boot. The disk is a file, and mounting it mounts the volume. */
async function attachDevices(host: Host, address: string, disk: string): Promise<void> {
  const mount = `#!/bin/sh
    [ "$3" != '${disk}' ] || set -- --bind "$1" "$2" /volume "$4"
    exec /usr/bin/mount "$@"`;
  const unit = `[Unit]
    Before=network-online.target
    [Service]
    Type=oneshot
    RemainAfterExit=yes
    ExecStart=ip address add ${address}/22 dev eth0
    ExecStart=truncate --size 8M /volume/device
    ExecStart=mkdir -p ${dirname(disk)}
    ExecStart=ln -s /volume/device ${disk}
    [Install]
    WantedBy=network-online.target`;
  await host.write('/usr/local/sbin/mount', mount, { mode: 0o755 });
  await host.write('/etc/systemd/system/cloud-devices.service', unit);
  await host.run('systemctl enable --now cloud-devices');
}

async function forwardToMocks(host: Host, { metadataUrl, ports }: Mocks): Promise<void> {
  const write = (name: string, ...lines: string[]): Promise<void> =>
    host.write(`/etc/systemd/system/${name}`, lines.join('\n'));
  await write(`${BOOT_UNIT}.d/mock.conf`, '[Service]', `Environment=HYPERSYNC_METADATA_URL=${metadataUrl}`);
  for (const port of ports) {
    const listen = `ListenStream=127.0.0.1:${port}`;
    await write(`mock-${port}.socket`, '[Socket]', listen, '[Install]', 'WantedBy=sockets.target');
    await write(`mock-${port}.service`, '[Service]', `ExecStart=${PROXY} ${BRIDGE_ADDRESS}:${port}`);
  }
  await setMocksReachable(host, true);
}
