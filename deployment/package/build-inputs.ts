import { existsSync, globSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, sep } from 'node:path';
import { DEPLOYMENT_FILES } from '../../packages/publisher/src/installer/deployment-files.ts';

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
}

/**
 * Lists the files of a checkout that `hyper-publish` reads to build the plugins, the runtime and the installer. They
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
    const { dependencies = {} } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
    for (const name of Object.keys(dependencies)) {
      const path = locate(name, folder);
      const target = realpathSync(path);
      if (target !== path) links.add(path);
      packages.add(target);
    }
  }
  const files = [...packages].flatMap((folder) => filesOf(folder, relative(root, folder).startsWith('node_modules')));
  return [
    ...globSync(['LICENSE', 'package.json', 'tsconfig.json'], { cwd: root }),
    ...globSync(DEPLOYMENT_FILES, { cwd: join(root, 'deployment') }).map((path) => join('deployment', path)),
    ...[...files, ...links].map((path) => relative(root, path)),
  ].sort();
}

/** Finds a dependency's directory as Node.js does, but without following its link. */
function locate(name: string, from: string): string {
  for (let folder = from; folder !== dirname(folder); folder = dirname(folder)) {
    const path = join(folder, 'node_modules', name);
    if (existsSync(path)) return path;
  }
  throw new Error(`${from} depends on ${name}, which is not installed. Run "npm run setup".`);
}

/** Lists a package's files without nested packages and source maps. For our own packages, it also omits the tests. */
function filesOf(folder: string, isLibrary: boolean): string[] {
  const hasSources = !isLibrary && existsSync(join(folder, 'src'));
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.map'))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => {
      const [top = ''] = relative(folder, path).split(sep);
      return hasSources ? ['package.json', 'README.md', 'src'].includes(top) : top !== 'node_modules';
    });
}
