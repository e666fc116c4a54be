import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { mustRun, withLab, type Lab } from './lab.ts';
import { inTurn, pairedRatio, type Contender, type Timings } from './paired.ts';
import { median, type BenchmarkRow } from './result.ts';

const ROUNDS = 5;
const OURS = 'hyper-install';
const PNPM = 'pnpm install --frozen-lockfile';
/**
 * pnpm's native binary, as a global installation runs it. With install scripts disabled, the package uses a Node
 * wrapper instead.
 */
const PNPM_BINARY = 'pnpm install, native binary';
const NPM = 'npm ci';
const FLOOR = 'curl + sha512sum + tar';

/**
 * Measures an installation on a new host with empty caches. `hyper-install` also fetches and verifies signed metadata,
 * signature bundles and the runtime, and syncs every file, whereas the peers install only the nine plugins. The
 * installer reports the time of its self-test, which is subtracted for the comparison.
 */
export function installRows(): Promise<readonly BenchmarkRow[]> {
  return withLab(measure);
}

async function measure(lab: Lab): Promise<readonly BenchmarkRow[]> {
  const selfTests: number[] = [];
  const timings = await inTurn([ours(lab, selfTests), ...pnpm(lab), npm(lab), floor(lab)], ROUNDS);
  // The first round warms up.
  const selfTest = selfTests.slice(1);
  const whole = timings.get(OURS) ?? [];
  const alone = whole.map((value, round) => value - (selfTest[round] ?? Number.NaN));
  const peerOf = (name: string, own: Timings): NonNullable<BenchmarkRow['peer']> => {
    const peer = timings.get(name) ?? [];
    return { name, value: median(peer), ratio: pairedRatio(own, peer) };
  };
  const clients = [PNPM, PNPM_BINARY, NPM, FLOOR].filter((name) => timings.has(name));
  return [
    row('PRO on a new host, with self-test', whole, null),
    row('self-test of that installation', selfTest, null),
    ...clients.map((name) => row('PRO on a new host, without self-test', alone, peerOf(name, alone))),
  ];
}

function row(what: string, ours: Timings, peer: BenchmarkRow['peer']): BenchmarkRow {
  return { group: 'install', what, unit: 'ms', ours: median(ours), peer, budget: null };
}

function ours(lab: Lab, selfTests: number[]): Contender {
  const root = join(lab.folder, 'host');
  const command = [process.execPath, lab.installer, '--tier', 'PRO', '--license', lab.licenses.PRO, '--root', root];
  return {
    name: OURS,
    prepare: () => rmSync(root, { recursive: true, force: true }),
    run: () => {
      const done = JSON.parse(mustRun([...command, '--output', 'json'])) as { selfTest: { milliseconds: number } };
      selfTests.push(done.selfTest.milliseconds);
    },
  };
}

/**
 * Creates a project for npm or pnpm that installs the same nine plugins from the same server, with the license as its
 * token.
 */
function project(lab: Lab, name: string): { folder: string; home: string; env: NodeJS.ProcessEnv } {
  const folder = join(lab.folder, name);
  const home = join(folder, '.home');
  mkdirSync(home, { recursive: true });
  const dependencies = Object.fromEntries(lab.packages.map(({ name, version }) => [name, version]));
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: 'customer', version: '1.0.0', dependencies }));
  writeFileSync(join(folder, 'pnpm-workspace.yaml'), "minimumReleaseAgeExclude: ['@hypersync/*']\n");
  const { address } = lab.registry;
  const token = `//${new URL(address).host}/:_authToken=${readFileSync(lab.licenses.PRO, 'utf8').trim()}`;
  writeFileSync(join(folder, '.npmrc'), `registry=${address}/\n${token}\n`);
  const env = {
    PATH: `${dirname(process.execPath)}:${process.env['PATH'] ?? ''}`,
    HOME: home,
    XDG_CACHE_HOME: join(home, 'cache'),
    XDG_DATA_HOME: join(home, 'data'),
    XDG_STATE_HOME: join(home, 'state'),
    XDG_CONFIG_HOME: join(home, 'config'),
    npm_config_cache: join(home, 'npm'),
    npm_config_userconfig: join(home, 'npmrc'),
    npm_config_update_notifier: 'false',
    CI: 'true',
  };
  return { folder, home, env };
}

/** Creates the lock file once. Before each round, the contender removes the installed packages and every cache. */
function stockClient(
  lab: Lab,
  name: string,
  commands: { readonly lock: readonly string[]; readonly install: readonly string[] },
): Contender {
  const { folder, home, env } = project(lab, name.replaceAll(/[ ,]+/g, '-'));
  const options = { cwd: folder, env };
  const modules = join(folder, 'node_modules');
  mustRun(commands.lock, options);
  return {
    name,
    prepare: () => {
      for (const path of [modules, home]) rmSync(path, { recursive: true, force: true });
      mkdirSync(home);
    },
    run: () => {
      mustRun(commands.install, options);
      const found = readdirSync(join(modules, '@hypersync')).length;
      if (found !== lab.packages.length) throw new Error(`${name} installed ${found} packages`);
    },
  };
}

function pnpm(lab: Lab): readonly Contender[] {
  const [wrapper = ''] = lab.tools.pnpm;
  const binary = join(dirname(wrapper), `../@pnpm/exe.${process.platform}-${process.arch}/pnpm`);
  const client = (name: string, command: readonly string[]): Contender =>
    stockClient(lab, name, {
      lock: [...command, 'install', '--lockfile-only'],
      install: [...command, 'install', '--frozen-lockfile'],
    });
  return [client(PNPM, lab.tools.pnpm), ...(existsSync(binary) ? [client(PNPM_BINARY, [binary])] : [])];
}

function npm(lab: Lab): Contender {
  const command = lab.tools.npm;
  return stockClient(lab, NPM, {
    lock: [...command, 'install', '--package-lock-only', '--no-audit', '--no-fund'],
    install: [...command, 'ci', '--no-audit', '--no-fund'],
  });
}

/** The lower bound: download in parallel, check digests and unpack, without fsync. */
function floor(lab: Lab): Contender {
  const folder = join(lab.folder, 'floor');
  mkdirSync(folder);
  const files = lab.packages.map(({ name, version, integrity }) => {
    const base = name.split('/')[1] ?? name;
    return {
      base,
      file: `${base}-${version}.tgz`,
      url: `${lab.registry.address}/${name}/-/${base}-${version}.tgz`,
      integrity,
    };
  });
  const header = `header = "authorization: Bearer ${readFileSync(lab.licenses.PRO, 'utf8').trim()}"\n`;
  const urls = files.map(({ url, file }) => `url = "${url}"\noutput = "out/${file}"\n`).join('');
  writeFileSync(join(folder, 'curl.conf'), `${header}${urls}`);
  const hex = (integrity: string): string => Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex');
  writeFileSync(join(folder, 'sums'), files.map(({ file, integrity }) => `${hex(integrity)}  ${file}\n`).join(''));
  const unpack = files.map(({ base, file }) => `mkdir ${base} && tar xzf ${file} -C ${base}\n`).join('');
  const script = `set -eu\nmkdir out\ncurl -sS --fail --parallel --config curl.conf\ncd out\nsha512sum -c --quiet ../sums\n${unpack}`;
  writeFileSync(join(folder, 'floor.sh'), script);
  return {
    name: FLOOR,
    prepare: () => rmSync(join(folder, 'out'), { recursive: true, force: true }),
    run: () => void mustRun(['/bin/sh', 'floor.sh'], { cwd: folder }),
  };
}
