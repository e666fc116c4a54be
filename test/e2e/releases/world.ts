/** @file A real vendor and registry with small packages, and hosts on which the real installer runs in process. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TierId } from '@hypersync/manifest';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createRegistryServer, type RegistryServer } from '@hypersync/registry';
import { openRegistry, type Registry } from '@hypersync/registry-client';
import type { FakeVendor } from '@hypersync/testkit';
import { Host, type Run } from '../../../installer/test/fixture.ts';
import { currentAnchor, issueWorkspaceLicense } from '../../../packages/delivery/publisher/src/index.ts';
import { runCli, runSigning } from '../../../packages/delivery/publisher/test/run-cli.ts';
import { vendorThat, type VendorBox } from '../../../packages/delivery/publisher/test/test-vendor.ts';
import { toyPlugin } from '../../../packages/delivery/publisher/test/toy-plugin.ts';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';

export const RAFT = '@hypersync/mechanism-raft';
export const GOSSIP = '@hypersync/mechanism-gossip';
export const LEDGER = '@hypersync/mechanism-ledger';

/** A host of one customer. */
export class Customer extends Host {
  /** Stands between the installer and the registry. */
  mirror: (registry: Registry) => Registry = (registry) => registry;

  constructor(world: World, license: string | null) {
    super({ anchor: world.anchor } as FakeVendor);
    this.overrides = {
      clock: world.vendor.clock,
      env: {
        HYPERSYNC_REGISTRY: world.url,
        HYPERSYNC_REGISTRY_KIND: 'hypersync',
        ...(license !== null && { HYPERSYNC_LICENSE: license }),
      },
      openRegistry: async (options, unpack) => this.mirror(await openRegistry(options, unpack)),
    };
  }

  /** Runs a command that must succeed, and checks its result against its schema. */
  async ok(...argv: string[]): Promise<Run['json']> {
    const run = await this.json(...argv);
    if (run.code !== 0) throw new Error(`hyper-install ${argv.join(' ')}: ${run.stdout}${run.stderr}`);
    checkOutput(run.json);
    return run.json;
  }

  /** Upgrades, and returns the number of the release that the host then has. */
  async upgrade(...argv: string[]): Promise<number> {
    return (await this.ok('upgrade', '--yes', ...argv)).release;
  }

  async errorOf(...argv: string[]): Promise<string | undefined> {
    return (await this.json(...argv)).json.error?.code;
  }

  async versionOf(name: string): Promise<string | undefined> {
    const { packages } = (await this.json('status')).json as { packages: { name: string; version: string }[] };
    return packages.find((installed) => installed.name === name)?.version;
  }
}

export class World implements AsyncDisposable {
  /** The settings that any version of the vendor's own mechanism has had. */
  readonly #ledgerSettings = new Set<string>();
  readonly vendor: VendorBox;
  readonly url: string;
  /** The anchor of an installer that was built after the first release. */
  readonly anchor;
  readonly #server: RegistryServer;

  private constructor(vendor: VendorBox, server: RegistryServer, url: string) {
    this.vendor = vendor;
    this.url = url;
    this.anchor = currentAnchor(vendor.workspace);
    this.#server = server;
  }

  /** Starts with release 1 of all tiers, in which every plugin has version 1.0.0. */
  static async create(): Promise<World> {
    const vendor = await vendorThat('published every tier');
    const port = await freePort();
    const origin = `http://127.0.0.1:${port}`;
    const server = await createRegistryServer({ tree: vendor.workspace.paths.tree, clock: vendor.clock, origin });
    return new World(vendor, server, await server.listen({ host: '127.0.0.1', port }));
  }

  /** Runs a command of `hyper-publish` that must succeed. It returns the result, and the text of the plan. */
  async run(...args: string[]): Promise<Run['json']> {
    const run = await runSigning(this.vendor, ...args, '--output', 'json');
    if (run.code !== 0) throw new Error(`hyper-publish ${args.join(' ')}: ${run.stdout}${run.stderr}`);
    return { ...run.json(), text: run.stderr };
  }

  /** Runs a command of `hyper-publish`, and returns its error as `code: message`. */
  async errorOf(...args: string[]): Promise<string> {
    const { stdout } = await runSigning(this.vendor, ...args, '--output', 'json');
    const { error } = JSON.parse(stdout);
    return error === undefined ? 'no error' : `${error.code}: ${error.message}`;
  }

  /** Builds one version of a mechanism, and publishes it. */
  async release(id: string, version: string, ...flags: string[]): Promise<Run['json']> {
    await this.vendor.build(version, [id]);
    return this.run('publish', ...flags);
  }

  /** Builds the vendor's own mechanism, which accepts exactly the settings in `defaults`. */
  async buildLedger(version: string, firstTier: string, defaults: object = {}): Promise<void> {
    for (const key of Object.keys(defaults)) this.#ledgerSettings.add(key);
    const dropped = [...this.#ledgerSettings].filter((key) => !(key in defaults));
    const formerSettings = Object.fromEntries(dropped.map((key) => [key, null]));
    const folder = join(this.vendor.box, 'ledger');
    mkdirSync(join(folder, 'src'), { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: LEDGER, version, type: 'module' }));
    writeFileSync(
      join(folder, 'src/index.ts'),
      `${toyPlugin('ledger')}
      const known = ${JSON.stringify(Object.keys(defaults))};
      descriptor.formerSettings = ${JSON.stringify(formerSettings)};
      plugin.validateConfig = (config) =>
        Object.keys(config).filter((key) => !known.includes(key)).map((key) => ({ key, allowed: '', reason: 'is unknown' }));`,
    );
    const capabilities = {
      faults: 'crash',
      tolerates: 'under-half',
      timing: 'partially-synchronous',
      finality: 'immediate',
      leader: true,
      linearizable: true,
      weights: false,
    };
    const profile = {
      cpuCores: 1,
      memoryBytes: 2 ** 29,
      diskBytes: 2 ** 31,
      networkMbps: 10,
      latencyMs: 100,
      minNodes: 3,
      maxNodes: 25,
    };
    const facts = { id: 'ledger', title: 'Ledger', guarantee: 'total-order', weight: 'moderate', firstTier };
    writeFileSync(
      join(folder, 'mechanism.yaml'),
      JSON.stringify({ schemaVersion: 1, kind: 'catalog-entry', ...facts, capabilities, profile, defaults }),
    );
    await this.vendor.build(undefined, [folder]);
  }

  /** Edits the vendor's own `tier-mapping.json`, and exports it first if necessary. */
  async editTiers(edit: (mapping: Run['json']) => unknown): Promise<void> {
    await runCli(this.vendor, ['tiers', 'export']);
    const path = join(this.vendor.workspace.directory, 'manifests/tier-mapping.json');
    const mapping = JSON.parse(readFileSync(path, 'utf8'));
    edit(mapping);
    writeFileSync(path, JSON.stringify(mapping));
  }

  file(name: string, content: string | Uint8Array): string {
    const path = join(this.vendor.box, name);
    writeFileSync(path, content);
    return path;
  }

  async license(customer: string, tier: TierId = 'pro'): Promise<string> {
    const { workspace, passphrase } = this.vendor;
    return (await issueWorkspaceLicense(workspace, passphrase, { customer, tier, days: 365 })).token.reveal();
  }

  /** Returns a host without an installation. */
  host(license: string | null = null): Customer {
    return new Customer(this, license);
  }

  /** Returns a host that has installed CORE, or PRO if it has a license. */
  async installed(license: string | null = null, ...flags: string[]): Promise<Customer> {
    const host = this.host(license);
    await host.ok('--tier', license === null ? 'core' : 'pro', ...flags);
    return host;
  }

  /** Returns the HTTP status of a download. */
  async download(name: string, version: string, license: string | null = null): Promise<number> {
    const headers = license === null ? {} : { authorization: `Bearer ${license}` };
    const response = await fetch(`${this.url}/${name}/-/${name.split('/')[1]}-${version}.tgz`, { headers });
    await response.arrayBuffer();
    return response.status;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server.close();
    this.vendor.remove();
  }
}
