// Sets up a vendor with everything published, its registry, Verdaccio and standard npm clients in a temporary
// directory. `node test/clients/lab.ts` prints the locations and runs until its stdin closes; benchmarks start it that
// way because they may not import test code.
import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { CHECKOUT, startServer, type Finished } from '../../deployment/quickstart/programs.ts';
import { freePort } from '../../packages/runtime/network/src/primitives/free-port.ts';
import { removeTree } from '../e2e/harness/shared.ts';
import { publisherInProcess } from '../harness/in-process.ts';
import { runToCompletion } from '../harness/process.ts';
import { stockTools, type Tools } from './tools.ts';
import { privateAccess, startVerdaccio } from './verdaccio.ts';

export interface Served {
  readonly address: string;
  readonly pid: number;
  /** The bearer token that this registry accepts. */
  readonly tokenFile: string;
}

/** Paths and addresses only, so that it can be printed. */
export interface Lab {
  readonly folder: string;
  readonly tree: string;
  /** The vendor's hyper-install.mjs. */
  readonly installer: string;
  readonly licenses: Readonly<Record<'QM Venture' | 'Advanced' | 'PRO' | 'Basic', string>>;
  readonly registry: Served;
  /** Has the same packages plus `@hypersync/metadata`, and requires its own token. */
  readonly verdaccio: Served;
  readonly tools: Tools;
  readonly packages: readonly PublishedPackage[];
}

/** A plugin as the registry's packument lists it. */
export interface PublishedPackage {
  readonly name: string;
  readonly version: string;
  readonly integrity: string;
  /** Lowest tier that has it. */
  readonly tier: string;
}

export interface RunningLab extends Lab, Disposable {
  /** Mirrors everything to Verdaccio with hyper-publish. Rejects if that fails or does not exit. */
  fillVerdaccio(): Promise<void>;
}

/** @param published The folder of a vendor that has published everything, to copy instead of building one. */
export async function startLab(published?: string): Promise<RunningLab> {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-clients-'));
  const servers = new Set<number>();
  const end = (): void => {
    for (const pid of servers) stop(pid);
    servers.clear();
    removeTree(folder);
  };
  try {
    const lab = await build(folder, servers, published);
    const { address, tokenFile } = lab.verdaccio;
    const fillVerdaccio = (): Promise<void> =>
      publisherOf(folder)('publish', '--to-npm', address, '--tier', 'all', '--token-file', tokenFile);
    return { ...lab, fillVerdaccio, [Symbol.dispose]: end };
  } catch (error) {
    end();
    throw error;
  }
}

/** This only guards against hangs: `build` can take half a minute on a slow, busy machine. */
const PUBLISHER_MS = 180_000;

type Publisher = (...args: readonly string[]) => Promise<void>;

function workspaceFlags(folder: string): readonly string[] {
  return ['-w', join(folder, 'vendor'), '--passphrase-file', join(folder, 'pass')];
}

function publisherOf(folder: string): Publisher {
  return async (...args) => {
    const line = [join(CHECKOUT, 'packages/delivery/publisher/src/main.ts'), ...args, ...workspaceFlags(folder)];
    const { code, stdout, stderr } = await runToCompletion(process.execPath, line, { timeout: PUBLISHER_MS });
    const ending = code === null ? `did not end within ${PUBLISHER_MS / 1000} s` : `ended with ${code}`;
    if (code !== 0) throw new Error(`hyper-publish ${args.join(' ')} ${ending}:\n${stdout}${stderr}`);
  };
}

async function createVendor(folder: string, address: string): Promise<void> {
  writeFileSync(join(folder, 'pass'), `${randomBytes(24).toString('base64url')}\n`, { mode: 0o600 });
  const publish = publisherOf(folder);
  await publish('init', '--vendor', 'Clients (development keys)', '--registry', address);
  await publish('build');
  await publish('publish');
  await publish('installer', '--out', folder);
}

async function build(folder: string, servers: Set<number>, published: string | undefined): Promise<Lab> {
  const tools = stockTools();
  const address = `http://127.0.0.1:${await freePort()}`;
  const licenses = {
    'QM Venture': join(folder, 'qm-venture.jwt'),
    Advanced: join(folder, 'advanced.jwt'),
    PRO: join(folder, 'pro.jwt'),
    Basic: join(folder, 'basic.jwt'),
  };
  const verdaccio = startEmptyVerdaccio(tools, join(folder, 'verdaccio'), servers);
  if (published === undefined) await createVendor(folder, address);
  else cpSync(published, folder, { recursive: true });
  for (const [tier, file] of Object.entries(licenses)) {
    const line = [
      'license',
      'issue',
      '--customer',
      'Clients',
      '--tier',
      tier,
      '--out',
      file,
      ...workspaceFlags(folder),
    ];
    const { code, stderr } = await publisherInProcess(line, { clock: systemClock, env: {} });
    if (code !== 0) throw new Error(`hyper-publish license issue ended with ${code}:\n${stderr}`);
  }
  const tree = join(folder, 'vendor/tree');
  const serve = ['serve', '--tree', tree, '--port', new URL(address).port, '--origin', address, '--log-level', 'warn'];
  const server = await startServer(join(CHECKOUT, 'registry/src/main.ts'), serve, /^Serving /);
  servers.add(server.pid ?? 0);
  return {
    folder,
    tree,
    installer: join(folder, 'hyper-install/hyper-install.mjs'),
    licenses,
    registry: { address, pid: server.pid ?? 0, tokenFile: licenses.PRO },
    verdaccio: await verdaccio,
    tools,
    packages: pluginsIn(tree),
  };
}

interface Packument {
  readonly 'dist-tags': { readonly latest: string };
  readonly versions: Readonly<Record<string, { readonly dist: { readonly integrity: string } }>>;
}

/** The plugins of PRO, each with the lowest tier that has it. */
function pluginsIn(tree: string): readonly PublishedPackage[] {
  const packagesOf = (file: string): Readonly<Record<string, string>> =>
    (JSON.parse(readFileSync(join(tree, file), 'utf8')) as { packages: Record<string, string> }).packages;
  const pro = packagesOf('views/pro.json');
  return Object.entries(packagesOf('access.json'))
    .filter(([name]) => name.includes('/mechanism-') && Object.hasOwn(pro, name))
    .map(([name, tier]) => {
      const packument = JSON.parse(readFileSync(join(tree, 'packages', name, 'packument.json'), 'utf8')) as Packument;
      const version = packument['dist-tags'].latest;
      return { name, version, tier, integrity: packument.versions[version]?.dist.integrity ?? '' };
    });
}

/** Verdaccio's default tokens cost one bcrypt for each request, which would distort a comparison with it. */
const FOR_BENCHMARKS = {
  security: { api: { legacy: false, jwt: { sign: { expiresIn: '1d' } } } },
  web: { enable: false },
  log: { type: 'stdout', format: 'pretty', level: 'warn' },
};

async function startEmptyVerdaccio(tools: Tools, folder: string, servers: Set<number>): Promise<Served> {
  const user = { name: 'vendor', password: randomBytes(12).toString('hex') };
  const settings = { ...privateAccess(), ...(import.meta.main && FOR_BENCHMARKS) };
  const { address, pid, token } = await startVerdaccio(tools, folder, {
    user,
    settings,
    onStart: (id) => servers.add(id),
  });
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, token, { mode: 0o600 });
  return { address, pid, tokenFile };
}

/**
 * Creates a customer's project with its own home, caches and credentials. The client inherits no settings from this
 * machine, and all traffic except to 127.0.0.1 goes to a nonexistent proxy.
 */
export class Project {
  readonly folder: string;
  readonly #tools: Tools;

  constructor(
    lab: Lab,
    options: { packages: readonly PublishedPackage[]; address?: string; tokenFile: string | null; lockOf?: Project },
  ) {
    this.folder = mkdtempSync(join(lab.folder, 'project-'));
    this.#tools = lab.tools;
    const dependencies = Object.fromEntries(options.packages.map(({ name, version }) => [name, version]));
    this.write('package.json', JSON.stringify({ name: 'customer', version: '1.0.0', private: true, dependencies }));
    // Disable pnpm's minimum release age, as the documentation recommends.
    this.write('pnpm-workspace.yaml', "minimumReleaseAgeExclude: ['@hypersync/*']\n");
    this.useRegistry(options.address ?? lab.registry.address, options.tokenFile);
    for (const lock of ['package-lock.json', 'pnpm-lock.yaml']) {
      try {
        if (options.lockOf !== undefined) this.write(lock, options.lockOf.read(lock));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
      }
    }
  }

  useRegistry(address: string, tokenFile: string | null): void {
    const token =
      tokenFile === null ? '' : `//${new URL(address).host}/:_authToken=${readFileSync(tokenFile, 'utf8').trim()}\n`;
    this.write('.npmrc', `registry=${address}/\n${token}fetch-retries=0\n`);
  }

  npm(...args: readonly string[]): Promise<Finished> {
    return this.#run([...this.#tools.npm, ...args, '--no-audit', '--no-fund']);
  }

  pnpm(...args: readonly string[]): Promise<Finished> {
    return this.#run([...this.#tools.pnpm, ...args]);
  }

  read(path: string): string {
    return readFileSync(join(this.folder, path), 'utf8');
  }

  write(path: string, text: string): void {
    writeFileSync(join(this.folder, path), text);
  }

  /** Names in `node_modules/@hypersync`. */
  installed(): readonly string[] {
    try {
      return readdirSync(join(this.folder, 'node_modules/@hypersync')).map((name) => `@hypersync/${name}`);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
      throw error;
    }
  }

  async #run([program = '', ...args]: readonly string[]): Promise<Finished> {
    const env = clientEnvironment(this.folder);
    const { code, stdout, stderr } = await runToCompletion(program, args, { cwd: this.folder, env, stdio: 'pipe' });
    return { status: code ?? 1, stdout, stderr };
  }
}

const NOWHERE = 'http://127.0.0.1:9';

/** An environment with home, caches and stores under `folder`, and no internet access. */
function clientEnvironment(folder: string): NodeJS.ProcessEnv {
  const home = join(folder, '.home');
  mkdirSync(home, { recursive: true });
  return {
    PATH: `${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
    HOME: home,
    XDG_CACHE_HOME: join(home, 'cache'),
    XDG_DATA_HOME: join(home, 'data'),
    XDG_STATE_HOME: join(home, 'state'),
    XDG_CONFIG_HOME: join(home, 'config'),
    PNPM_HOME: join(home, 'pnpm'),
    npm_config_cache: join(home, 'npm'),
    npm_config_userconfig: join(home, 'npmrc'),
    npm_config_globalconfig: join(home, 'global-npmrc'),
    npm_config_update_notifier: 'false',
    HTTP_PROXY: NOWHERE,
    HTTPS_PROXY: NOWHERE,
    NO_PROXY: '127.0.0.1',
    CI: 'true',
  };
}

function stop(pid: number): void {
  try {
    process.kill(pid, 'SIGTERM');
  } catch {
    // it has already exited
  }
}

if (import.meta.main) {
  using lab = await startLab();
  await lab.fillVerdaccio();
  const ended = once(process.stdin.resume(), 'close');
  const { fillVerdaccio: _fill, [Symbol.dispose]: _end, ...printed } = lab;
  process.stdout.write(`${JSON.stringify(printed satisfies Lab)}\n`);
  await ended;
}
