import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { loadCatalog } from '@hypersync/manifest';
import { readSourcePackage, type SourcePackage } from '../build/bundle.ts';
import { ownCheckout } from '../own-checkout.ts';
import type { SdkOrigin } from './origin.ts';
import { jsonText, TOOL_SCRIPTS, toolFiles, TOOLS } from './tool-settings.ts';

/** The argument of {@link createMechanism}. */
export interface NewMechanism {
  /** The mechanism's ID, which has passed `checkMechanismName`. */
  readonly name: string;
  /** The folder to create. It may exist if it is empty. */
  readonly directory: string;
  readonly sdk: SdkOrigin;
  /** Starts from the replicated map instead of the atomic register. */
  readonly keyed?: boolean;
}

interface OwnManifest extends SourcePackage {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/** The files that a new mechanism starts with, relative to the root of a checkout or of the npm package. */
const TEMPLATE = 'packages/sdk/template';
/** The ID of the mechanism in those files. */
const TEMPLATE_ID = 'my-mechanism';
/** Leaves room for a version and an extension in the file names of an archive. */
const MAX_NAME_LENGTH = 48;
/** Commands such as `yank` accept a mechanism's ID and these short names of other packages in the same place. */
const RESERVED_NAMES = ['runtime', 'sdk', 'base', 'client', 'consensus-kit', 'governance', 'interface', 'testkit'];

/** Throws HS-1770 if the name cannot be the ID of a vendor's own mechanism. */
export function checkMechanismName(name: string): void {
  if (name.length < 2 || name.length > MAX_NAME_LENGTH || !/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(name)) {
    throw new HyperSyncError(codes.invalidMechanismName, `${JSON.stringify(name.slice(0, 64))} is not a valid ID.`);
  }
  const { mechanisms } = loadCatalog(join(ownCheckout(), 'manifests'));
  if (RESERVED_NAMES.includes(name) || mechanisms.some(({ id }) => id === name)) {
    throw new HyperSyncError(codes.invalidMechanismName, `HyperSync already has a package named ${name}.`, {
      hint: `Choose another name, such as my-${name}.`,
    });
  }
}

/**
 * Writes the folder of a new mechanism. If a write fails, it removes what it has created.
 * @throws HS-1771 if the path is in use, or the error of the failed write.
 */
export function createMechanism(request: NewMechanism): {
  readonly directory: string;
  readonly files: readonly string[];
} {
  const directory = resolve(request.directory);
  const files = new Map([...templateFiles(request), ...projectFiles(request)]);
  const created: string[] = [];
  try {
    checkUnused(directory);
    for (const [name, text] of files) {
      const path = join(directory, name);
      const folder = mkdirSync(dirname(path), { recursive: true });
      if (folder !== undefined) created.push(folder);
      // Creating the file exclusively proves that it is ours to remove.
      writeFileSync(path, '', { flag: 'wx' });
      created.push(path);
      writeFileSync(path, text);
    }
  } catch (thrown) {
    for (const path of created) rmSync(path, { recursive: true, force: true });
    throw thrown instanceof HyperSyncError ? thrown : cannotWrite(directory, thrown);
  }
  return { directory, files: [...files.keys()].sort() };
}

function checkUnused(directory: string): void {
  if (!existsSync(directory) || (statSync(directory).isDirectory() && readdirSync(directory).length === 0)) return;
  throw new HyperSyncError(codes.mechanismFolderInUse, `${directory} already exists and is not an empty directory.`);
}

function templateFiles({ name, keyed = false }: NewMechanism): (readonly [string, string])[] {
  const folder = join(ownCheckout(), TEMPLATE, keyed ? 'keyed' : '');
  return ['README.md', 'mechanism.yaml', ...globSync('{src,test}/*.ts', { cwd: folder })].map((path) => [
    path,
    readFileSync(join(folder, path), 'utf8').replaceAll(TEMPLATE_ID, name),
  ]);
}

/**
 * Returns the settings of npm, Git and the other tools. They are generated here, because as files of the template they
 * would also apply to this repository.
 */
function projectFiles({ name, sdk }: NewMechanism): (readonly [string, string])[] {
  const own: OwnManifest = readSourcePackage(ownCheckout());
  const tools = TOOLS.map((tool) => [tool, own.dependencies?.[tool] ?? own.devDependencies?.[tool]] as const);
  const range = `^${sdk.version}`;
  const manifest = {
    name: `@hypersync/mechanism-${name}`,
    version: '0.1.0',
    private: true,
    license: 'UNLICENSED',
    type: 'module',
    engines: { node: `>=${OLDEST_NODE}` },
    scripts: { test: 'node --test "test/**/*.test.ts"', ...TOOL_SCRIPTS },
    dependencies: { '@hypersync/consensus-kit': range, '@hypersync/interface': range },
    devDependencies: { '@hypersync/testkit': range },
    // These are optional, so that the tests need only the vendor's registry. They include the Node.js that
    // hyper-publish runs on, which scripts use in place of the system's.
    optionalDependencies: { ...Object.fromEntries(tools), ...own.optionalDependencies },
  };
  return [
    ['package.json', jsonText(manifest)],
    ...toolFiles(),
    // An unescaped semicolon would start a comment.
    ['.npmrc', `@hypersync:registry=${sdk.registry.replaceAll(';', '\\;')}\n`],
    ['.gitignore', 'node_modules/\n'],
  ];
}
