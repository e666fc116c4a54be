/** @file Source trees that the suite compares: the working tree, and a released commit built from git history. */
import { execFile } from 'node:child_process';
import { globSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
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
    await linkInstalledPackages(directory);
    const flags = ['--no-save', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
    await execute('npm', ['install', ...flags], { cwd: directory });
  });
  return new Checkout(root);
}

/**
 * Hard-links the packages that both lock files pin to the same bytes, so that npm installs only the others. To another
 * file system, it copies them.
 */
async function linkInstalledPackages(checkout: string): Promise<void> {
  const flags = statSync(checkout).dev === statSync(join(CURRENT.root, 'node_modules')).dev ? '-al' : '-a';
  type Lock = { readonly packages: Readonly<Record<string, { readonly integrity?: string }>> };
  const released = (readJson(checkout, 'package-lock.json') as Lock).packages;
  const installed = (readJson(CURRENT.root, 'node_modules/.package-lock.json') as Lock).packages;
  const shared = Object.entries(released)
    .filter(([path, { integrity }]) => integrity !== undefined && integrity === installed[path]?.integrity)
    .map(([path]) => path)
    .filter((path) => path.lastIndexOf('node_modules/') === 0);
  if (shared.length === 0) return;
  await execute('cp', [flags, '--parents', ...shared, ...commandsOf(shared), checkout], { cwd: CURRENT.root });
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
