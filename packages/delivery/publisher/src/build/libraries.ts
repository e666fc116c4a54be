import { join } from 'node:path';
import type { JsonObject } from '@hypersync/base';
import { bundle, commonjsEntriesOf, readSourcePackage, type BundleRequest } from './bundle.ts';
import { compileTypes, rollUpTypes, type CompiledTypes } from './declarations.ts';

/** The importable libraries of a published package: every source export other than `.`, with type declarations. */
export interface Libraries {
  readonly files: ReadonlyMap<string, string>;
  /** The absolute paths of the bundled source modules. */
  readonly modules: readonly string[];
  /** The `exports` field for package.json, or null if there are no libraries. */
  readonly exports: JsonObject | null;
}

/**
 * Compiles the declarations for the libraries of several packages in one tsc run, because they share most of their
 * code. `others` are the absolute paths of further modules for the same run.
 */
export function typesOfLibraries(
  checkout: string,
  directories: readonly string[],
  others: readonly string[] = [],
): Promise<CompiledTypes> {
  return compileTypes(checkout, [
    ...directories.flatMap((directory) => Object.values(entriesIn(directory))),
    ...others,
  ]);
}

/** Returns the absolute entry path of each library, by name. */
function entriesIn(directory: string): Readonly<Record<string, string>> {
  const offered = Object.entries(readSourcePackage(directory).exports ?? {}).filter(([name]) => name !== '.');
  return Object.fromEntries(offered.map(([name, path]) => [name.replace('./', ''), join(directory, path)]));
}

/** Bundles the libraries of a plugin or of the runtime, and generates their type declarations. */
export async function buildLibraries(
  request: Pick<BundleRequest, 'checkout' | 'kind' | 'replace' | 'outside'> & {
    readonly directory: string;
    readonly types?: CompiledTypes;
  },
): Promise<Libraries> {
  const { checkout, kind, replace, directory, outside = false } = request;
  const entries = entriesIn(directory);
  const names = Object.keys(entries);
  if (names.length === 0) return { files: new Map(), modules: [], exports: null };
  // A plugin's libraries are single files, like the plugin. A program's libraries share chunks.
  const groups = kind === 'plugin' ? names.map((name) => ({ [name]: entries[name]! })) : [entries];
  const folder = outside ? directory : undefined;
  const source = readSourcePackage(directory);
  const required = Object.fromEntries(
    Object.entries(entries).filter(([name]) => commonjsEntriesOf(source).includes(`./${name}`)),
  );
  const hasRequired = Object.keys(required).length > 0;
  const [compiled, ...made] = await Promise.all([
    request.types ?? compileTypes(checkout, Object.values(entries), folder),
    ...groups.map((group) => bundle({ checkout, entries: group, replace, kind, outside, readable: true })),
    ...(hasRequired ? [bundle({ checkout, entries: required, replace, kind, readable: true, commonjs: true })] : []),
  ]);
  const types = await rollUpTypes({ checkout, folder, compiled, entries });
  const requiredTypes = hasRequired
    ? await rollUpTypes({ checkout, folder, compiled, entries: required, commonjs: true })
    : [];
  return {
    files: new Map([...made.flatMap(({ files }) => [...files]), ...types, ...requiredTypes]),
    modules: made.flatMap(({ modules }) => modules),
    exports: Object.fromEntries(names.map((name) => [`./${name}`, targetsOf(name, name in required)])),
  };
}

/**
 * The libraries share their classes as ES modules. `module-sync` and `module` give `require` those same modules in
 * Node.js and in bundlers, so the CommonJS copy is loaded only where they cannot be, as under Jest.
 */
function targetsOf(name: string, isRequired: boolean): JsonObject {
  const esm = `./${name}.mjs`;
  const require = { types: `./${name}.d.cts`, 'module-sync': esm, module: esm, default: `./${name}.cjs` };
  return { ...(isRequired && { require }), types: `./${name}.d.ts`, default: esm };
}
