import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installedOnDemand, TOOL_CACHE } from '../../packages/benchmark/src/on-demand.ts';

/** The absolute paths of third-party programs. `command` says whether each runs directly or with `process.execPath`. */
export interface Tools {
  readonly npm: readonly string[];
  readonly pnpm: readonly string[];
  readonly verdaccio: readonly string[];
}

const folder = fileURLToPath(new URL('tools/', import.meta.url));

/** Pinned, and installed once, outside the product's dependencies. */
export function stockTools(): Tools {
  const home = installedOnDemand(TOOL_CACHE, readFileSync(join(folder, 'package.json')));
  const modules = join(home, 'node_modules');
  return {
    npm: [process.execPath, join(modules, 'npm/bin/npm-cli.js')],
    pnpm: [join(modules, '.bin/pnpm')],
    verdaccio: [process.execPath, join(modules, 'verdaccio/bin/verdaccio')],
  };
}

/** Returns the directory whose node_modules has the npm package etcd3. */
export function etcdClientHome(): string {
  return installedOnDemand(TOOL_CACHE, readFileSync(join(folder, 'etcd/package.json')));
}
