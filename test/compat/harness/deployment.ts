/** @file A vendor and a host as a release left them, and the same two after an upgrade to the working tree. */
import { copyFileSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { madeOnce, removeTree } from '../../e2e/harness/shared.ts';
import { copyTree, Vendor, type Run } from '../../e2e/harness/vendor.ts';
import { copyInstaller, copyRuntime } from './anchor.ts';
import { CURRENT, readJson, readPackage, type Checkout, type Package } from './checkout.ts';
import { fixture, Scratch } from './fixture.ts';
import { Shell, withFlags } from './programs.ts';
import { isSince030, RELEASES, type Release } from '../releases.ts';

/** The tier that contains every mechanism. */
export const TIER = 'qm-imperium';

export interface Build {
  readonly name: string;
  readonly version: string;
  readonly sha512: string;
}

/** A directory with a vendor workspace, its installer, a license, an offline bundle and one host's installation. */
export class Deployment implements Disposable {
  readonly directory: string;
  readonly workspace: string;
  readonly tree: string;
  readonly passphrase: string;
  readonly installer: string;
  readonly license: string;
  readonly bundle: string;
  readonly root: string;
  /** Runs programs at a time at which the deployment's metadata and license are valid. */
  readonly shell: Shell;

  constructor(directory: string, shell: Shell, installer = join(directory, 'hyper-install/hyper-install.mjs')) {
    this.directory = directory;
    this.workspace = join(directory, 'vendor');
    this.tree = join(directory, 'vendor/tree');
    this.passphrase = join(directory, 'passphrase');
    this.installer = installer;
    this.license = join(directory, 'license.jwt');
    this.bundle = join(directory, 'bundle.tgz');
    this.root = join(directory, 'host');
    this.shell = shell;
  }

  /** Fills an empty deployment with the programs of a checkout. */
  async create(checkout: Checkout): Promise<void> {
    writeFileSync(this.passphrase, 'a passphrase for throwaway test keys\n', { mode: 0o600 });
    // Every command overrides this registry address.
    await this.publish(checkout, 'init', '--vendor', 'Compatibility', '--registry', 'http://127.0.0.1:4873');
    await this.publish(checkout, 'build');
    await this.publish(checkout, 'publish');
    await this.publish(checkout, 'installer', '--out', this.directory);
    await this.publish(checkout, 'license', 'issue', '--customer', 'Customer', '--tier', TIER, '--out', this.license);
    await this.shell.withRegistry(checkout, this.tree, async (url) => {
      const flags = ['--tier', TIER, '--license', this.license, '--registry', url];
      await this.install(this.installer, ...flags);
      await this.install(this.installer, 'bundle', '--out', this.bundle, ...flags);
    });
  }

  /** Runs the `hyper-publish` of a checkout in this workspace. */
  publish(checkout: Checkout, ...args: readonly string[]): Promise<Run['json']> {
    const flags = ['--workspace', this.workspace, '--passphrase-file', this.passphrase];
    const line = withFlags(args, flags);
    // The bundler and the compiler would keep their memory in the test's process.
    if (checkout === CURRENT && !['build', 'installer'].includes(args[0] ?? '')) {
      return this.shell.outputInProcess('hyper-publish', ...line);
    }
    return this.shell.output(checkout.program('hyper-publish'), ...line);
  }

  /** Runs an installer on this deployment's installation. */
  install(installer: string, ...args: readonly string[]): Promise<Run['json']> {
    return this.shell.output(installer, ...args, '--root', this.root);
  }

  /** Stores what the released programs printed, and the time from which the tests' clock goes on. */
  recordOutput(recorded: object): void {
    writeFileSync(
      join(this.directory, 'output.json'),
      JSON.stringify(recorded).replaceAll(this.directory, '<deployment>'),
    );
    writeFileSync(join(this.directory, 'written-at'), this.shell.now.toISOString());
  }

  /** Returns what the released programs printed about the deployment. */
  recordedOutput(): Run['json'] {
    const text = readFileSync(join(this.directory, 'output.json'), 'utf8');
    return JSON.parse(text.replaceAll('<deployment>', this.directory));
  }

  builds(): readonly Build[] {
    const files = globSync('builds/*.json', { cwd: this.workspace }).sort();
    return files.map((file) => {
      const { name, version, sha512 } = readJson(this.workspace, file) as Build;
      return { name, version, sha512 };
    });
  }

  /** The builds of the runtime and the plugins, without the libraries of the SDK. */
  hostBuilds(): readonly Build[] {
    return this.builds().filter(isForHosts);
  }

  sdkBuilds(): readonly Build[] {
    return this.builds().filter((build) => !isForHosts(build));
  }

  /** Takes over those builds of another workspace whose file names match a glob pattern. */
  copyBuilds({ workspace }: Pick<Deployment, 'workspace'>, pattern: string): void {
    for (const file of globSync(`builds/${pattern}`, { cwd: workspace })) {
      copyFileSync(join(workspace, file), join(this.workspace, file));
    }
  }

  /**
   * Returns a copy that a test may change. Declare it with `using`. It runs the original's installer, because Node's
   * compile cache is keyed by path.
   */
  copy(env: Readonly<Record<string, string>> = {}): Deployment {
    return new Deployment(new Scratch(this.directory).path, this.shell.with(env), this.installer);
  }

  [Symbol.dispose](): void {
    removeTree(this.directory);
  }
}

function isForHosts({ name }: Pick<Package, 'name'>): boolean {
  return /\/(runtime|mechanism-.+)$/.test(name);
}

export function installedPackages(root: string): readonly Package[] {
  const directories = ['runtime', ...globSync('plugins/*', { cwd: join(root, 'current') })];
  return directories.map((directory) => readPackage(join(root, 'current', directory)));
}

export function versionsByName(packages: readonly Pick<Package, 'name' | 'version'>[]): Record<string, string> {
  return Object.fromEntries(packages.map(({ name, version }) => [name, version]));
}

/** The version of each published package according to the working tree. */
export function currentVersions(): Record<string, string> {
  const packages = CURRENT.packages().map(({ name, version }) => ({ name: name.replace('/cli', '/runtime'), version }));
  return versionsByName(packages.filter(isForHosts));
}

/**
 * The fixture of a release, with a clock that starts at the time at which it was written. It is shared between tests,
 * as are the deployments below, so do not change them.
 */
export async function releasedDeployment(
  release: Release,
  name: 'delivery' | 'rollout' | 'lines' = 'delivery',
): Promise<Deployment> {
  const directory = await fixture(release, name);
  // All test processes must use the same offset, or one would see metadata from its future.
  const clock = await madeOnce(`clock-${release.version}-${name}`, async (folder) => {
    const writtenAt = Date.parse(readFileSync(join(directory, 'written-at'), 'utf8'));
    writeFileSync(join(folder, 'offset'), String(writtenAt - Date.now()));
  });
  const offsetMs = readJson(clock, 'offset') as number;
  return new Deployment(directory, Shell.shiftedBy(offsetMs, '../../harness/short-self-test.mjs'));
}

/** Copies the vendor, the host and the installer of a release's `delivery` archive into the directory of another. */
export async function continueDeployment(release: Release, directory: string): Promise<Deployment> {
  const base = await releasedDeployment(release);
  for (const name of ['vendor', 'host', 'hyper-install']) copyTree(join(base.directory, name), join(directory, name));
  const it = new Deployment(directory, base.shell);
  writeFileSync(it.passphrase, readFileSync(base.passphrase), { mode: 0o600 });
  return it;
}

/** A copy of the released deployment whose builds are those of the working tree. Nothing new is published yet. */
export async function rebuiltDeployment(release: Release): Promise<Deployment> {
  return derive(`rebuilt-${release.version}`, await releasedDeployment(release), async (it) => {
    rmSync(join(it.workspace, 'builds'), { recursive: true });
    // Until its version is raised, the runtime must have the released bytes, which only a real build gives.
    if (release.version === currentVersions()['@hypersync/runtime']) {
      await it.publish(CURRENT, 'build');
      return;
    }
    const vendor = await Vendor.create();
    await using _vendor = { [Symbol.asyncDispose]: () => vendor.close() };
    // Only the runtime depends on the workspace, whose root of trust it embeds.
    const workspace = vendor.path('vendor');
    copyRuntime(workspace, it.workspace);
    it.copyBuilds({ workspace }, isSince030(release) ? '!(runtime-*)' : 'mechanism-*');
  });
}

/**
 * A copy of the released deployment in which the current publisher has published the working tree and built its
 * installer, and that installer has upgraded the host. The installer was built first, so it accepts both releases.
 */
export async function upgradedDeployment(release: Release): Promise<Deployment> {
  return derive(`upgraded-${release.version}`, await releasedDeployment(release), async (it) => {
    rmSync(join(it.directory, 'hyper-install'), { recursive: true });
    const newest = RELEASES.at(-1)!;
    if (release.version === newest.version) await it.publish(CURRENT, 'installer', '--out', it.directory);
    else copyInstaller(dirname((await upgradedDeployment(newest)).installer), it.workspace, it.directory);
    copyTree(join((await rebuiltDeployment(release)).workspace, 'builds'), join(it.workspace, 'builds'));
    await it.publish(CURRENT, 'publish');
    await it.shell.withRegistry(CURRENT, it.tree, (url) => it.install(it.installer, 'upgrade', '--registry', url));
  });
}

/** Returns the root of an installation of the working tree. */
export async function currentInstallation(): Promise<string> {
  return (await upgradedDeployment(RELEASES.at(-1)!)).root;
}

async function derive(name: string, base: Deployment, change: (it: Deployment) => Promise<void>): Promise<Deployment> {
  const directory = await madeOnce(name, (folder) => {
    copyTree(base.directory, folder);
    return change(new Deployment(folder, base.shell));
  });
  return new Deployment(directory, base.shell);
}
