import { existsSync, globSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { DEPLOYMENT_FILES } from '../../packages/delivery/publisher/src/installer/deployment-files.ts';
import { manualPlaces } from '../../packages/delivery/publisher/src/manual/pages.ts';
import { siteFiles } from '../../packages/delivery/publisher/src/manual/site.ts';

type Manifest = Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;

/**
 * Lists the files of a checkout that `hyper-publish` reads to build the packages, the installer and the manual. They
 * include the locked version of every bundled library at its place in `node_modules`, because both affect the output.
 */
export function buildInputs(checkout: string): string[] {
  const root = realpathSync(checkout);
  const mechanisms = globSync('packages/mechanisms/*/package.json', { cwd: root }).map((path) => dirname(path));
  const folders = ['installer', 'packages/cli', 'node_modules/@types/node', ...mechanisms];
  const packages = new Set(folders.map((folder) => join(root, folder)));
  const links = new Set<string>();
  // The iteration also visits the packages that it adds.
  for (const folder of packages) {
    for (const path of dependenciesOf(folder, root)) {
      const target = realpathSync(path);
      if (target !== path) links.add(path);
      packages.add(target);
    }
  }
  const files = [...packages].flatMap((folder) => filesOf(folder, relative(root, folder).startsWith('node_modules')));
  const inputs = new Set([
    ...manualPlaces(root).keys(),
    ...siteFiles(root),
    ...globSync(['LICENSE', 'package.json', 'tsconfig.json'], { cwd: root }),
    ...globSync(DEPLOYMENT_FILES, { cwd: join(root, 'deployment') }).map((path) => join('deployment', path)),
    ...[...files, ...links].map((path) => relative(root, path)),
  ]);
  return [...inputs].sort();
}

/** Lists the directories of a package's dependencies. Optional ones are bundled too if they are installed. */
function dependenciesOf(folder: string, root: string): string[] {
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
  const { dependencies = {}, optionalDependencies = {}, peerDependencies } = manifest;
  return Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }).flatMap((name) => {
    const path = locate(name, folder, root);
    if (path !== null) return [path];
    if (name in optionalDependencies || !(name in dependencies)) return [];
    throw new Error(`${folder} depends on ${name}, which is not installed. Run "npm run setup".`);
  });
}

/** Finds a dependency's directory within `root` as Node.js does, but without following its link. */
function locate(name: string, from: string, root: string): string | null {
  for (let folder = from; folder.startsWith(root); folder = dirname(folder)) {
    const path = join(folder, 'node_modules', name);
    if (existsSync(path)) return path;
  }
  return null;
}

/** Lists a package's files without nested packages and source maps. For our own packages, it also omits the tests. */
function filesOf(folder: string, isLibrary: boolean): string[] {
  const hasSources = !isLibrary && existsSync(join(folder, 'src'));
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.map'))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => {
      const [top = ''] = relative(folder, path).split(sep);
      return hasSources ? ['package.json', 'README.md', 'src', 'generated'].includes(top) : top !== 'node_modules';
    });
}
