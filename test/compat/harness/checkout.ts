/** @file Source trees that the suite compares: the working tree, and a released commit built from git history. */
import { execFile } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { madeOnce } from '../../e2e/harness/shared.ts';
import type { Release } from '../releases.ts';

const execute = promisify(execFile);

/** A `package.json` and the directory that contains it. */
export interface Package {
  readonly directory: string;
  readonly name: string;
  readonly version: string;
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, string | { readonly types: string }>>;
}

export function readJson(...path: readonly string[]): unknown {
  return JSON.parse(readFileSync(join(...path), 'utf8'));
}

export function readPackage(directory: string): Package {
  return { ...(readJson(directory, 'package.json') as Package), directory };
}

/** A source tree with its dependencies installed. */
export class Checkout {
  readonly root: string;

  constructor(root: string) {
    this.root = root;
  }

  /** Returns the paths, relative to the root, that match a glob pattern. */
  find(pattern: string): readonly string[] {
    return globSync(pattern, { cwd: this.root, exclude: ['**/node_modules/**'] }).sort();
  }

  packages(): readonly Package[] {
    const { workspaces } = readJson(this.root, 'package.json') as { workspaces: readonly string[] };
    const manifests = workspaces.flatMap((pattern) => this.find(`${pattern}/package.json`));
    return manifests.map((path) => readPackage(join(this.root, dirname(path))));
  }

  /** Finds a package by name, because the layout of `packages/` differs between releases. */
  packageDirectory(name: string): string {
    const found = this.packages().find((one) => one.name === name);
    if (found === undefined) throw new Error(`${this.root} has no package "${name}".`);
    return found.directory;
  }

  /** Maps the name of each command-line program to the path of its entry script. */
  programs(): ReadonlyMap<string, string> {
    const entries = this.packages().flatMap(({ directory, bin = {} }) =>
      Object.entries(bin).map(([name, script]) => [name, join(directory, script)] as const),
    );
    return new Map(entries);
  }

  program(name: string): string {
    const script = this.programs().get(name);
    if (script === undefined) throw new Error(`${this.root} has no program "${name}".`);
    return script;
  }
}

export const CURRENT = new Checkout(fileURLToPath(new URL('../../..', import.meta.url)));

/** Extracts a released commit and installs the dependencies of its own lock file, once per test run. */
export async function checkOut({ version, commit }: Release): Promise<Checkout> {
  const root = await madeOnce(`source-${version}`, async (directory) => {
    const archive = join(directory, 'source.tar');
    await execute('git', ['archive', '--output', archive, commit], { cwd: CURRENT.root }).catch((cause: unknown) => {
      throw new Error(`Cannot read commit ${commit}. In a shallow clone, run "git fetch --unshallow".`, { cause });
    });
    await execute('tar', ['-xf', archive], { cwd: directory });
    rmSync(archive);
    await installDependencies(directory);
    // Git does not hold the generated sources of every release.
    const generator = join(directory, 'deployment/generate.ts');
    if (existsSync(generator)) await execute(process.execPath, [generator], { cwd: directory });
  });
  return new Checkout(root);
}

/** The entries of a lock file by path. A workspace's entry is a link to the folder `resolved`. */
type Locked = Record<string, { integrity?: string; optional?: boolean; link?: boolean; resolved?: string }>;

/** Hard-links the packages that both lock files pin to the same bytes. npm runs only if the checkout needs others. */
async function installDependencies(checkout: string): Promise<void> {
  const released = Object.entries((readJson(checkout, 'package-lock.json') as { packages: Locked }).packages);
  const installed = (readJson(CURRENT.root, 'node_modules/.package-lock.json') as { packages: Locked }).packages;
  const pinned = released.filter(([, { integrity }]) => integrity !== undefined);
  const isShared = ([path, { integrity }]: (typeof pinned)[number]): boolean =>
    integrity === installed[path]?.integrity;
  const shared = pinned
    .filter(isShared)
    .map(([path]) => path)
    .filter((path) => path.lastIndexOf('node_modules/') === 0);
  const cwd = await installedBeside(checkout);
  if (shared.length > 0) await execute('cp', ['-al', '--parents', ...shared, ...commandsOf(shared), checkout], { cwd });

  for (const [path, { resolved }] of released.filter(([, { link }]) => link === true)) {
    mkdirSync(join(checkout, dirname(path)), { recursive: true });
    symlinkSync(relative(dirname(path), resolved!), join(checkout, path));
  }
  // An optional package that the working tree lacks is for another platform.
  if (pinned.every((entry) => isShared(entry) || (entry[1].optional === true && !(entry[0] in installed)))) return;
  const flags = ['--no-save', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await execute('npm', ['install', ...flags], { cwd: checkout });
}

/** Returns a folder with the working tree's `node_modules` on the file system of `checkout`, as hard links need. */
async function installedBeside(checkout: string): Promise<string> {
  if (statSync(checkout).dev === statSync(join(CURRENT.root, 'node_modules')).dev) return CURRENT.root;
  return madeOnce('installed-packages', async (folder) => {
    mkdirSync(join(folder, 'node_modules'));
    const names = readdirSync(join(CURRENT.root, 'node_modules')).filter((name) => name !== '.cache');
    await execute('cp', ['-a', ...names, join(folder, 'node_modules')], { cwd: join(CURRENT.root, 'node_modules') });
  });
}

/** Returns the links in `node_modules/.bin` that lead into these packages. npm reinstalls a package that lacks one. */
function commandsOf(packages: readonly string[]): readonly string[] {
  const folder = 'node_modules/.bin';
  const links = readdirSync(join(CURRENT.root, folder)).map((name) => join(folder, name));
  return links.filter((link) => {
    const target = join(folder, readlinkSync(join(CURRENT.root, link)));
    return packages.some((path) => target.startsWith(`${path}/`));
  });
}
