import { builtinModules, isBuiltin } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { codes, HyperSyncError, LIMITS, readUserText, type JsonObject } from '@hypersync/base';
import type { CodeSplittingOptions, InputOptions, OutputOptions, Plugin, RolldownOutput } from 'rolldown';
import { rewriteBuiltinImports, rewriteBuiltinRequires } from './builtin-imports.ts';
import { importPlace } from './source-place.ts';

/** The output of one bundler run: code by file name, and the absolute paths of the source modules. */
export interface Bundle {
  readonly files: ReadonlyMap<string, string>;
  readonly modules: readonly string[];
  /** The source maps as JSON, with absolute paths, by file name. They are made only on request. */
  readonly maps: ReadonlyMap<string, string>;
  /** The names that each entry point exports, by output name. */
  readonly exports: ReadonlyMap<string, readonly string[]>;
}

/** The entry points and options of one bundler run. */
export interface BundleRequest {
  /**
   * The root of the checkout. Paths in the output are relative to it, so that the working directory cannot affect it.
   */
  readonly checkout: string;
  /** Absolute entry paths by output name (without `.mjs`). An entry may be a virtual module from `replace`. */
  readonly entries: Readonly<Record<string, string>>;
  /** Replacement source text by absolute module path. This is how the trust anchor is compiled in. */
  readonly replace: ReadonlyMap<string, string>;
  /** A `plugin` may have no imports. A `program` may import Node.js built-ins and its own chunks. */
  readonly kind: 'plugin' | 'program';
  /** Whether to split code into chunks instead of writing one file per entry. Defaults to true for programs. */
  readonly chunks?: boolean;
  /**
   * Disables minification of a program, because Node.js prints the whole source line of an uncaught error.
   * @default false
   */
  readonly readable?: boolean;
  /** Whether a program's files are CommonJS, with the extension `.cjs`. @default false */
  readonly commonjs?: boolean;
  /**
   * Absolute paths of lazily loaded modules that each get one chunk with all their imports, except those in an earlier
   * module's chunk. Otherwise the bundler creates dozens of small shared chunks, and each file slows down startup.
   * A list of modules gets one chunk too. A chunk loads whole, so list first what several later modules have in common.
   */
  readonly together?: readonly (string | readonly string[])[];
  /**
   * Whether the entries are outside the checkout. Their HyperSync imports then come from the checkout, and the output
   * names no paths, so that it does not depend on where either is.
   * @default false
   */
  readonly outside?: boolean;
  /** The specifiers that a program imports at run time instead of bundling them. */
  readonly external?: ReadonlySet<string>;
  /** The specifiers that the output has in place of some of those in `external`. */
  readonly renamed?: ReadonlyMap<string, string>;
  /** Whether to make source maps, which does not change the code. @default false */
  readonly maps?: boolean;
}

/** Optional dependencies that are left out. Loading one fails as it would if it were not installed. */
const OMITTED_MODULES = new Set(['kerberos']);

/**
 * Dependencies of libraries that HyperSync never uses. They are replaced with stubs that throw. `by` matches the
 * importer, and `name` is the export to stub, or null if the module itself is a function.
 *
 * @tufjs/models uses minimatch for delegation paths, which `@hypersync/trust` compares literally instead.
 */
const UNUSED: Readonly<Record<string, { readonly by: RegExp; readonly name: string | null }>> = {
  minimatch: { by: /[\\/]@tufjs[\\/]models[\\/]/, name: 'minimatch' },
  // Used only for executable subcommands, and slow to load.
  'node:child_process': { by: /[\\/]commander[\\/]/, name: 'default' },
  // Used only for services that are loaded from .proto files.
  '@grpc/proto-loader': { by: /[\\/]@grpc[\\/]grpc-js[\\/]/, name: 'loadSync' },
  // Used only for route schemas and injected requests. `@hypersync/api` validates requests itself.
  '@fastify/ajv-compiler': { by: /[\\/]fastify[\\/]/, name: null },
  '@fastify/fast-json-stringify-compiler': { by: /[\\/]fastify[\\/]/, name: null },
  'light-my-request': { by: /[\\/]fastify[\\/]/, name: null },
};

const LEFT_OUT = '\0left-out:';

function isUnused(id: string, importer: string): boolean {
  return UNUSED[id]?.by.test(importer) === true;
}

function stubSource(id: string): string | null {
  const name = UNUSED[id]?.name;
  if (name === undefined) return null;
  const refuses = `() => { throw new TypeError(${JSON.stringify(`${id} is not part of this bundle`)}); }`;
  // Fastify calls the module once to create a compiler, and never calls the compiler.
  if (name === null) return `module.exports = () => ${refuses};`;
  return name === 'default'
    ? `export default new Proxy({}, { get: ${refuses} });`
    : `export const ${name} = ${refuses};`;
}

const OUTSIDE_OPTIONS: InputOptions = {
  experimental: { attachDebugInfo: 'none' },
  // Without these, the neutral platform finds only libraries that have an `exports` field.
  resolve: { mainFields: ['module', 'main'] },
};

/** Resolves the HyperSync packages that a plugin may import in the checkout, wherever the importer is. */
function importsFrom(checkout: string): Plugin {
  return {
    name: 'hypersync-imports',
    resolveId(id) {
      const isOurs = /^@hypersync\/(base|interface|consensus-kit|governance)(\/|$)/.test(id);
      return isOurs ? this.resolve(id, join(checkout, 'package.json')) : null;
    },
  };
}

/**
 * Bundles entry points with rolldown. The output is reproducible and independent of the working directory.
 * @throws HS-1708 for an unresolved or forbidden import, about which rolldown only warns.
 */
export async function bundle(request: BundleRequest): Promise<Bundle> {
  const { rolldown } = await import('rolldown');
  const unresolved: string[] = [];
  const build = await rolldown({
    cwd: request.checkout,
    input: { ...request.entries },
    platform: request.kind === 'plugin' ? 'neutral' : 'node',
    tsconfig: false,
    ...(request.outside === true && OUTSIDE_OPTIONS),
    external: anyOf(externalIds(request).filter((id) => !(id in UNUSED))),
    onLog: (_level, log) => {
      if (log.code === 'UNRESOLVED_IMPORT') unresolved.push(importText([log.id ?? ''], log.exporter ?? ''));
    },
    plugins: [
      request.outside === true && importsFrom(request.checkout),
      {
        name: 'leave-out',
        resolveId: {
          filter: { id: anyOf(Object.keys(UNUSED)) },
          handler(id, importer = '') {
            if (isUnused(id, importer)) return `${LEFT_OUT}${id}`;
            return isBuiltin(id) ? { id, external: true } : null;
          },
        },
        load: { filter: { id: new RegExp(`^${LEFT_OUT}`) }, handler: (id) => stubSource(id.slice(LEFT_OUT.length)) },
      },
      {
        name: 'replace',
        resolveId: { filter: { id: anyOf(request.replace.keys()) }, handler: (id) => id },
        load: { filter: { id: anyOf(request.replace.keys()) }, handler: (id) => request.replace.get(id) },
        renderChunk: (code, chunk) => rewriteBuiltins(chunk.fileName, code, request),
      },
    ],
  });
  try {
    const generating = build.generate({
      ...(request.commonjs === true ? COMMONJS_OPTIONS : ESM_OPTIONS),
      codeSplitting: codeSplitting(request),
      ...(request.renamed && { paths: Object.fromEntries(request.renamed) }),
      // Startup time is dominated by parsing, so minify, but keep function names for stack traces. Emit only ASCII,
      // because V8 retains the source and uses two bytes per character if any character is outside Latin-1.
      ...(request.kind === 'program' && {
        minify:
          request.readable === true
            ? false
            : { compress: true, mangle: { keepNames: true }, codegen: { asciiOnly: true } },
      }),
      // The licenses of bundled libraries require their notices to be kept.
      comments: { legal: true },
      ...(request.maps === true && SOURCE_MAP_OPTIONS),
    });
    const { output } = await generating.catch((cause: Error) => {
      throw new HyperSyncError(codes.bundlingFailed, stripVTControlCharacters(cause.message), {
        cause,
        hint: 'Correct the source file that the message names, and build again.',
      });
    });
    if (unresolved.length > 0) throw notInstalled(unresolved);
    return await bundleOf(output, request);
  } finally {
    await build.close();
  }
}

const ESM_OPTIONS: OutputOptions = { format: 'esm', entryFileNames: '[name].mjs', chunkFileNames: 'chunk-[hash].mjs' };

const COMMONJS_OPTIONS: OutputOptions = {
  format: 'cjs',
  entryFileNames: '[name].cjs',
  chunkFileNames: 'chunk-[hash].cjs',
  strict: true,
  // Jest refuses `import()` unless Node.js runs with a flag.
  dynamicImportInCjs: false,
};

function rewriteBuiltins(name: string, code: string, request: BundleRequest): Promise<string> | string | null {
  if (request.kind === 'plugin') return null;
  return request.commonjs === true ? rewriteBuiltinRequires(code) : rewriteBuiltinImports(name, code);
}

const SOURCE_MAP_OPTIONS: OutputOptions = {
  sourcemap: 'hidden',
  sourcemapPathTransform: (source, mapPath) => resolve(dirname(mapPath), source),
};

async function bundleOf(output: RolldownOutput['output'], request: BundleRequest): Promise<Bundle> {
  const files = new Map<string, string>();
  const maps = new Map<string, string>();
  const exports = new Map<string, readonly string[]>();
  const modules = new Set<string>();
  for (const item of output) {
    if (request.maps === true && item.fileName.endsWith('.map')) continue;
    if (item.type !== 'chunk') throw refusal(`rolldown made the asset ${item.fileName}; only code is expected.`);
    files.set(item.fileName, item.code);
    if (item.isEntry) exports.set(item.name, item.exports);
    if (item.map) maps.set(item.fileName, item.map.toString());
    for (const id of item.moduleIds) modules.add(id);
  }
  const sorted = new Map([...files].sort(([a], [b]) => (a < b ? -1 : 1)));
  const made = { files: sorted, modules: [...modules].sort(), maps, exports };
  const problems: string[] = [];
  for (const [name, text] of files) problems.push(...(await remainingImports(name, text, made, request)));
  if (problems.length > 0) throw refusal(problems.slice(0, 5).join('; '));
  return made;
}

function importText(modules: readonly string[], specifier: string): string {
  const place = importPlace(modules, specifier);
  return place === null ? specifier : `${specifier} (at ${place})`;
}

function notInstalled(imports: readonly string[]): HyperSyncError {
  return new HyperSyncError(
    codes.packageNotSelfContained,
    `Cannot bundle, because these imports are not installed: ${imports.slice(0, 5).join('; ')}.`,
    {
      hint: 'Install the package with npm install in the folder that imports it, or correct its name, and build again.',
    },
  );
}

/** Returns a pattern for exactly these texts. It spares the bundler a call into JavaScript for every import. */
function anyOf(texts: Iterable<string>): RegExp {
  return new RegExp(`^(?:${[...texts].map((text) => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|')})$`);
}

function externalIds({ external = new Set() }: BundleRequest): readonly string[] {
  return [...builtinModules, ...builtinModules.map((id) => `node:${id}`), ...OMITTED_MODULES, ...external];
}

function codeSplitting({ chunks, kind, together = [] }: BundleRequest): boolean | CodeSplittingOptions {
  if (!(chunks ?? kind === 'program')) return false;
  const groups = together.map((paths, index) => ({
    name: 'chunk',
    test: anyOf([paths].flat()),
    priority: together.length - index,
  }));
  return groups.length === 0 ? true : { groups };
}

/** Parses the output and lists its forbidden imports, instead of trusting the bundler's own report. */
async function remainingImports(
  name: string,
  text: string,
  { files, modules }: Bundle,
  request: BundleRequest,
): Promise<string[]> {
  const { parseSync } = await import('rolldown/utils');
  const { module, errors } = parseSync(name, text, { lang: 'js', sourceType: 'module' });
  if (errors.length > 0) return [`${name} does not parse: ${errors[0]?.message}`];
  const dynamic = module.dynamicImports.map((entry) => text.slice(entry.moduleRequest.start, entry.moduleRequest.end));
  const imported = module.staticImports.map((entry) => entry.moduleRequest.value);
  const reexported = module.staticExports.flatMap((entry) => entry.entries.map((item) => item.moduleRequest?.value));
  if (request.kind === 'plugin') {
    const found = [...imported, ...reexported.filter((value) => value !== undefined), ...dynamic];
    if (module.importMetas.length > 0) found.push('import.meta');
    return found.map((specifier) => `${name} still imports ${importText(modules, specifier.replaceAll('"', ''))}`);
  }
  const literal = dynamic.flatMap((source) => /^['"](.+)['"]$/.exec(source)?.[1] ?? []);
  const external = new Set(externalIds(request));
  return [...imported, ...literal]
    .filter((specifier) => !external.has(specifier))
    .filter((specifier) => !(specifier.startsWith('./') && files.has(specifier.slice(2))))
    .map((specifier) => `${name} still imports ${specifier}`);
}

function refusal(message: string): HyperSyncError {
  return new HyperSyncError(codes.packageNotSelfContained, `Cannot bundle: ${message}`);
}

/** The fields of a source package.json that builds use. */
export interface SourcePackage {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly license?: string;
  readonly private?: boolean;
  readonly engines?: JsonObject;
  readonly exports?: Readonly<Record<string, string>>;
  readonly bin?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: JsonObject;
}

/**
 * Reads the package.json in a directory.
 * @throws HS-1713 if it is unreadable or malformed.
 */
export function readSourcePackage(directory: string): SourcePackage {
  const path = join(directory, 'package.json');
  try {
    return JSON.parse(readUserText(path, LIMITS.manifestBytes)) as SourcePackage;
  } catch (cause) {
    throw new HyperSyncError(codes.invalidPackageSource, `Cannot read ${path}: ${(cause as Error).message}`, { cause });
  }
}

/** Lists the subpaths, such as `.` or `./client`, that a package offers to `require` too. */
export function commonjsEntriesOf(source: SourcePackage): readonly string[] {
  return (source as { readonly hypersync?: { readonly commonjs?: readonly string[] } }).hypersync?.commonjs ?? [];
}
