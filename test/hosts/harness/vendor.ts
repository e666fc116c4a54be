import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fromUtf8, systemClock, toUtf8 } from '@hypersync/base';
import { issueCertificates } from '@hypersync/network';
import { inc, rcompare } from 'semver';
import { packArtifact } from '../../../packages/delivery/publisher/src/build/artifact.ts';
import { readBuilds, storeBuild } from '../../../packages/delivery/publisher/src/builds.ts';
import { openWorkspace } from '../../../packages/delivery/publisher/src/workspace.ts';
import { madeOnce } from '../../e2e/harness/shared.ts';
import { copyTree, Vendor } from '../../e2e/harness/vendor.ts';
import { runToCompletion, type BackgroundProcess } from '../../harness/process.ts';
import type { Host } from './host.ts';
import { BRIDGE_ADDRESS, Site } from './site.ts';

const PORT = '8443';
export const REGISTRY = `https://${BRIDGE_ADDRESS}:${PORT}`;
/** The single-file installer on a host, after `SiteVendor.deliver`. */
export const INSTALLER = `/root/dist/hyper-install-linux-${process.arch}`;
const REGISTRY_PROGRAM = fileURLToPath(new URL('../../../registry/src/main.ts', import.meta.url));

/** The files of the runtime package, by their path in it. */
export type PackageFiles = Map<string, Uint8Array>;

/** A private copy of the shared vendor, whose registry serves the hosts of a site with TLS. */
export class SiteVendor implements AsyncDisposable {
  /** Runs the vendor's commands, as in `vendor.workspace.publish('recall', ...)`. */
  readonly workspace: Vendor;
  readonly #site: Pick<Site, 'onBridge'>;
  readonly #certificates: string;
  #registry: BackgroundProcess | null = null;

  private constructor(site: Pick<Site, 'onBridge'>, workspace: Vendor, certificates: string) {
    this.#site = site;
    this.workspace = workspace;
    this.#certificates = certificates;
  }

  /**
   * Creates the vendor with release 1 in the channel `stable`, and starts its registry. With `servesInstaller`, it has
   * also run `installer publish`, which is done once per run because it compresses Node.js.
   */
  static async create(site: Pick<Site, 'onBridge'>, { servesInstaller = false } = {}): Promise<SiteVendor> {
    const certificates = await madeOnce('hosts-certificates', writeCertificates);
    const workspace = servesInstaller
      ? Vendor.copyOf(await madeOnce('hosts-published-installer', publishInstaller))
      : await createWorkspace();
    const vendor = new SiteVendor(site, workspace, certificates);
    await vendor.startRegistry();
    return vendor;
  }

  async startRegistry(): Promise<void> {
    const tree = this.workspace.path('vendor', 'tree');
    const address = ['--host', BRIDGE_ADDRESS, '--port', PORT, '--origin', REGISTRY];
    const tls = ['--tls-cert', join(this.#certificates, 'tls.crt'), '--tls-key', join(this.#certificates, 'tls.key')];
    const args = [REGISTRY_PROGRAM, 'serve', '--tree', tree, ...address, ...tls, '--log-level', 'silent'];
    this.#registry = this.#site.onBridge(process.execPath, args);
    await this.#registry.firstLine();
  }

  async stopRegistry(): Promise<void> {
    await this.#registry?.stop();
    this.#registry = null;
  }

  /** Issues a license and returns its text. The flags are those of `hyper-publish license issue`. */
  async license(tier: string, ...flags: readonly string[]): Promise<string> {
    const file = join(mkdtempSync(this.workspace.path('license-')), 'license.jwt');
    const customer = flags.includes('--customer') ? [] : ['--customer', 'Customer'];
    await this.workspace.publish('license', 'issue', ...customer, '--tier', tier, '--out', file, ...flags);
    return readFileSync(file, 'utf8');
  }

  /** Makes curl and the installer on a bare host trust the registry's certificate, as they would trust a public one. */
  async trustOn(host: Host): Promise<void> {
    const authority = readFileSync(join(this.#certificates, 'ca.crt'));
    await host.write('/etc/hypersync/registry.crt', authority);
    await host.run('cat /etc/hypersync/registry.crt >>/etc/ssl/certs/ca-certificates.crt');
    // The hosts share this machine's cores, so their self-tests may be slow.
    await host.write('/etc/hypersync/install.yaml', 'ca: registry.crt\nself_test_timeout: 600\n');
  }

  /** Does `trustOn`, and copies `INSTALLER` and the vendor's deployment files to /root/dist. */
  async deliver(host: Host): Promise<void> {
    await this.trustOn(host);
    await host.put(join(await madeOnce('hosts-installer', writeInstaller), 'dist'), '/root');
  }

  /**
   * Does `deliver`, and gives the host an installation of release 1. The self-test takes most of the time, so each tier
   * is installed once per run, and hosts get a copy.
   */
  async install(host: Host, tier = 'basic'): Promise<void> {
    const folder = await madeOnce(`hosts-installation-${tier}`, (target) => writeInstallation(target, tier));
    await this.deliver(host);
    await host.run('tar -C /var/lib -x', { input: readFileSync(join(folder, 'installation.tar')) });
  }

  /** Publishes the next release, whose runtime is the newest one after `change`. Returns the runtime's version. */
  async publishRuntime(change: (files: PackageFiles) => void): Promise<string> {
    const workspace = openWorkspace({ directory: this.workspace.path('vendor'), clock: systemClock });
    const runtimes = readBuilds(workspace).filter(({ kind }) => kind === 'runtime');
    const newest = runtimes.toSorted((a, b) => rcompare(a.version, b.version))[0]!;
    const folder = mkdtempSync(this.workspace.path('runtime-'));
    writeFileSync(join(folder, 'runtime.tgz'), newest.tarball);
    await runToCompletion('tar', ['-xf', 'runtime.tgz'], { cwd: folder });

    const version = inc(newest.version, 'patch')!;
    const files: PackageFiles = new Map(
      newest.files.map(({ path }) => [path, readFileSync(join(folder, 'package', path))]),
    );
    files.set('package.json', toUtf8(JSON.stringify({ ...newest.manifest, version })));
    change(files);
    storeBuild(workspace, await packArtifact({ ...newest, version }, files));
    await this.workspace.publish('publish');
    return version;
  }

  /** Publishes the next release with a change to one unit file, such as `hypersync@.service`. */
  publishChangedUnit(unit: string, change: (text: string) => string): Promise<string> {
    return this.publishRuntime((files) => {
      const found = [...files].find(([path]) => basename(path) === unit);
      if (found === undefined) throw new Error(`The runtime package has no file ${unit}.`);
      files.set(found[0], toUtf8(change(fromUtf8(found[1]))));
    });
  }

  async close(): Promise<void> {
    await this.stopRegistry();
    await this.workspace.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Copies the shared vendor, and moves its registry to the bridge. */
async function createWorkspace(): Promise<Vendor> {
  const vendor = await Vendor.create();
  const file = vendor.path('vendor', 'vendor.json');
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), registry: REGISTRY }));
  return vendor;
}

async function writeCertificates(folder: string): Promise<void> {
  const { authority, nodes } = issueCertificates({ nodes: [{ id: 'registry', hosts: [BRIDGE_ADDRESS] }] });
  const { certificate, key } = nodes.get('registry')!;
  writeFileSync(join(folder, 'ca.crt'), authority.certificate);
  writeFileSync(join(folder, 'tls.crt'), certificate);
  writeFileSync(join(folder, 'tls.key'), key, { mode: 0o600 });
}

async function writeInstaller(folder: string): Promise<void> {
  const vendor = await createWorkspace();
  try {
    await vendor.publish('installer', '--platform', `linux-${process.arch}`, '--out', join(folder, 'dist'));
  } finally {
    await vendor.close();
  }
}

async function publishInstaller(folder: string): Promise<void> {
  const vendor = await createWorkspace();
  try {
    await vendor.publish('installer', 'publish');
    copyTree(vendor.folder, folder);
  } finally {
    await vendor.close();
  }
}

async function writeInstallation(folder: string, tier: string): Promise<void> {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site);
  const [host] = await site.boot(1);
  await vendor.deliver(host);
  const isFree = tier.toLowerCase() === 'core';
  if (!isFree) await host.write('license.jwt', await vendor.license(tier));
  const flags = `--tier ${tier} ${isFree ? '' : '--license license.jwt'} --release 1 --channel stable`;
  // This installation self-tests every plugin.
  await host.run(`env -u NODE_OPTIONS ${INSTALLER} ${flags}`);
  await host.run('tar -C /var/lib -cf installation.tar hypersync');
  await host.get('/root/installation.tar', folder);
}
