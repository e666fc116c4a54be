import { join } from 'node:path';
import type { JsonObject } from '@hypersync/base';
import { bundle, readSourcePackage, type BundleRequest } from './bundle.ts';
import { compileTypes, declarationsOf, type CompiledTypes } from './declarations.ts';

/** What programs of others may import from a published package: all that its source exports beside `.`, with types. */
export interface Libraries {
  readonly files: ReadonlyMap<string, string>;
  /** The source modules that went in, absolute paths. */
  readonly modules: readonly string[];
  /** For its package.json; null for none. */
  readonly exports: JsonObject | null;
}

/** For the libraries of all these source packages at once: most of a compiler's run goes into what they have in common. */
export function typesOfLibraries(checkout: string, directories: readonly string[]): Promise<CompiledTypes> {
  return compileTypes(
    checkout,
    directories.flatMap((directory) => Object.values(entriesIn(directory))),
  );
}

/** Name of each library to the absolute path of its entry. */
function entriesIn(directory: string): Readonly<Record<string, string>> {
  const offered = Object.entries(readSourcePackage(directory).exports ?? {}).filter(([name]) => name !== '.');
  return Object.fromEntries(offered.map(([name, path]) => [name.replace('./', ''), join(directory, path)]));
}

export async function buildLibraries(
  request: Pick<BundleRequest, 'checkout' | 'kind' | 'replace'> & {
    readonly directory: string;
    readonly types?: CompiledTypes;
    /** npm name that it is published under. */
    readonly packageName: string;
  },
): Promise<Libraries> {
  const { checkout, kind, replace, directory, packageName } = request;
  const entries = entriesIn(directory);
  const names = Object.keys(entries);
  if (names.length === 0) return { files: new Map(), modules: [], exports: null };
  // A plugin's are one file each, as the plugin is; a program's share what they have in common.
  const groups = kind === 'plugin' ? names.map((name) => ({ [name]: entries[name]! })) : [entries];
  const [compiled, ...made] = await Promise.all([
    request.types ?? typesOfLibraries(checkout, [directory]),
    ...groups.map((group) => bundle({ checkout, entries: group, replace, kind, readable: true })),
  ]);
  const types = declarationsOf({ checkout, compiled, libraries: entries, packageName });
  return {
    files: new Map([...made.flatMap(({ files }) => [...files]), ...types]),
    modules: made.flatMap(({ modules }) => modules),
    exports: Object.fromEntries(
      names.map((name) => [`./${name}`, { types: `./${name}.d.ts`, default: `./${name}.mjs` }]),
    ),
  };
}
