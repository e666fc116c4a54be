/** @file Sets up members as the manual of release 0.3.0 did, with `hypersync certs` and copied units. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removeTree } from '../../e2e/harness/shared.ts';
import { RELEASES } from '../../compat/releases.ts';
import { runToCompletion } from '../../harness/process.ts';
import type { Host } from './host.ts';

const PROGRAM = '/var/lib/hypersync/bin/hypersync';

export interface HandMadeOptions {
  /** The default is `raft`. */
  readonly mechanism?: string;
  /** The release whose unit files are copied, such as `0.3.0`. The default is the vendor's current files. */
  readonly unitsOf?: string;
}

/** The name of a host's hand-made node: `n1` on `h1`. Its unit is `hypersync@n1`. */
export function nodeOf(host: Host): string {
  return host.name.replace('h', 'n');
}

/** Returns the start of a command line that runs `hypersync` against a host's hand-made node. */
export function hypersyncOn(host: Host): string {
  return `CONSENSUS_CONFIG=/etc/hypersync/${nodeOf(host)}/node.yaml ${PROGRAM}`;
}

/** Resolves when a host's hand-made node is ready. */
export async function untilReady(host: Host): Promise<void> {
  const ca = `/etc/hypersync/${nodeOf(host)}/ca.crt`;
  await host.until(`curl --fail --silent --show-error --max-time 5 --cacert ${ca} https://127.0.0.1:8000/readyz`);
}

/** Gives each host the files of its node and the units, and starts nothing. The hosts need `SiteVendor.install`. */
export async function configureByHand(hosts: readonly Host[], options: HandMadeOptions = {}): Promise<void> {
  const first = hosts[0]!;
  const nodes = hosts.map((host) => `${nodeOf(host)}=${host.address}:7000`).join(',');
  const mechanism = options.mechanism ?? 'raft';
  await first.run(`${PROGRAM} certs --nodes ${nodes} --mechanism ${mechanism} --clients app=admin --out cluster`);

  const folder = mkdtempSync(join(tmpdir(), 'hypersync-certs-'));
  try {
    await first.get('/root/cluster', folder);
    for (const host of hosts) await host.put(join(folder, 'cluster', nodeOf(host)), '/etc/hypersync');
  } finally {
    removeTree(folder);
  }
  await Promise.all(hosts.map((host) => copyUnits(host, options.unitsOf)));
}

/** Does `configureByHand`, enables each node and its updater, and waits until the nodes are ready. */
export async function startByHand(hosts: readonly Host[], options: HandMadeOptions = {}): Promise<void> {
  await configureByHand(hosts, options);
  const enable = (host: Host): Promise<string> =>
    host.run(`systemctl enable --now --no-block hypersync@${nodeOf(host)} hypersync-updater@${nodeOf(host)}`);
  await Promise.all(hosts.map(enable));
  await Promise.all(hosts.map(untilReady));
}

async function copyUnits(host: Host, release: string | undefined): Promise<void> {
  const targets = {
    'hypersync@.service': '/etc/systemd/system/hypersync@.service',
    'hypersync-updater@.service': '/etc/systemd/system/hypersync-updater@.service',
    'sysusers.conf': '/etc/sysusers.d/hypersync.conf',
  };
  for (const [name, target] of Object.entries(targets)) {
    const path = `deployment/systemd/${name}`;
    await host.write(target, await (release === undefined ? host.read(`dist/${path}`) : readReleased(release, path)));
  }
  await host.run(`
    systemd-sysusers
    systemctl daemon-reload
    chown -R root:hypersync /etc/hypersync/${nodeOf(host)}
    chmod -R u=rwX,g=rX,o= /etc/hypersync/${nodeOf(host)}`);
}

async function readReleased(release: string, path: string): Promise<string> {
  const commit = RELEASES.find(({ version }) => version === release)?.commit;
  if (commit === undefined) throw new Error(`There is no release ${release}.`);
  const { code, stdout, stderr } = await runToCompletion('git', ['show', `${commit}:${path}`], {
    cwd: import.meta.dirname,
  });
  if (code !== 0) throw new Error(stderr);
  return stdout;
}
