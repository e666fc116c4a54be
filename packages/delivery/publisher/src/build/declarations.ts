/** @file Compiles the type declarations of libraries with tsc, and rolls them up with rolldown-plugin-dts. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse, posix, relative, sep } from 'node:path';
import { promisify, stripVTControlCharacters } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Plugin } from 'rolldown';
import { readSourcePackage } from './bundle.ts';
import { findPackages } from './layout.ts';

/** The libraries of one package, whose declarations are rolled up together. */
export interface RollUpRequest {
  readonly checkout: string;
  /** The package's folder, if it is outside the checkout. */
  readonly folder?: string | undefined;
  /** Declarations that cover at least these entries. */
  readonly compiled: CompiledTypes;
  /** The absolute path of each entry, by name. */
  readonly entries: Readonly<Record<string, string>>;
  /** The specifiers of the package's dependencies, whose types are imported instead of copied. */
  readonly external?: ReadonlySet<string>;
  /** Whether the declarations describe CommonJS files, and so end in `.d.cts`. @default false */
  readonly commonjs?: boolean;
}

/** The bundler sees the declarations in this imaginary folder, so that no real path can affect its output. */
const ROOT = '/hypersync-types/';

/**
 * Returns a `<name>.d.ts` for each entry, and the files that several entries share. They declare only the entries'
 * exports and the types that those need.
 * @throws HS-1708 if a type comes from a package that the library's users would not have.
 */
export async function rollUpTypes(request: RollUpRequest): Promise<ReadonlyMap<string, string>> {
  const { checkout, folder, entries, external } = request;
  const [{ build }, { dts }] = await Promise.all([import('rolldown'), import('rolldown-plugin-dts')]);
  const inputs = Object.entries(entries).map(([name, path]) => [name, idOf(moduleAt(path, checkout, folder))] as const);
  const { output } = await build({
    cwd: '/',
    input: Object.fromEntries(inputs),
    tsconfig: false,
    logLevel: 'silent',
    // tsc omits a declaration that is marked as internal, but keeps the statements that re-export it.
    shimMissingExports: true,
    experimental: { attachDebugInfo: 'none' },
    // The plugin's generator never runs, because every input is a declaration file.
    plugins: [compiledModules(request), dts({ dtsOnly: true, generator: 'oxc', tsconfig: false })],
    write: false,
    output: { chunkFileNames: 'types-[hash].d.ts', minifyInternalExports: false },
  }).catch((cause: Error) => {
    throw refusal(stripVTControlCharacters(cause.message).slice(0, 2000));
  });
  const chunks = output.filter((item) => item.type === 'chunk');
  const names = new Set(chunks.map(({ fileName }) => fileName));
  for (const { fileName, imports } of chunks) {
    const foreign = imports.find((id) => !names.has(id) && !isBuiltin(id) && external?.has(id) !== true);
    if (foreign !== undefined)
      throw refusal(`${fileName} uses a type from ${foreign}, which users of the package will not have installed`);
  }
  const files = chunks.map(({ fileName, code }) => [fileName, withLibraries(code)] as const);
  return new Map(request.commonjs === true ? files.map(asCommonjs) : files);
}

function asCommonjs([name, text]: readonly [string, string]): readonly [string, string] {
  return [name.replace(/\.d\.ts$/, '.d.cts'), text.replaceAll(/(?<="\.\/[\w-]+)\.js"/g, '.cjs"')];
}

const idOf = (module: string): string => `${ROOT}${module}.d.ts`;

/** Serves the compiled declarations to the bundler, and leaves every other import in place. */
function compiledModules({ checkout, compiled, external }: RollUpRequest): Plugin {
  const packages = findPackages(checkout);
  const sources = entryPointsIn(checkout);
  const moduleOf = (id: string): string => moduleName(id.slice(ROOT.length));

  function resolve(specifier: string, importer: string): string | null {
    if (specifier.startsWith('.')) return moduleName(posix.join(posix.dirname(moduleOf(importer)), specifier));
    if (!specifier.startsWith('@hypersync/') || external?.has(specifier) === true) return null;
    const source = sources[specifier]?.[0];
    if (source !== undefined) return moduleAt(source, checkout);
    const name = specifier.slice('@hypersync/'.length);
    return `${packages.get(name) ?? `packages/${name}`}/src/index`;
  }

  return {
    name: 'compiled-declarations',
    resolveId: {
      order: 'pre',
      handler(specifier, importer) {
        if (specifier.startsWith(ROOT)) return specifier;
        const module = resolve(specifier, importer ?? ROOT);
        const isOurs = module !== null && compiled.has(module);
        return { id: isOurs ? idOf(module) : specifier, external: !isOurs, moduleSideEffects: false };
      },
    },
    load: (id) => compiled.get(moduleOf(id)),
  };
}

/** Lets declarations that use `Symbol.dispose` compile in a project whose `lib` setting lacks it. */
function withLibraries(text: string): string {
  const isDisposable = /Disposable\b|Symbol\.(asyncD|d)ispose\b/.test(text);
  return isDisposable ? `/// <reference lib="esnext.disposable" />\n${text}` : text;
}

const moduleName = (path: string): string =>
  path
    .split(sep)
    .join('/')
    .replace(/(\.d)?\.ts$/, '');

/** Names the module at an absolute path. Modules in `folder` get a fixed prefix in place of that folder's location. */
function moduleAt(path: string, checkout: string, folder?: string): string {
  const inCheckout = relative(checkout, path);
  if (folder === undefined || !path.startsWith(folder + sep)) return moduleName(inCheckout);
  // Either directory may contain the other, and the inner one owns the module.
  const isOurs = path.startsWith(checkout + sep) && checkout.length > folder.length;
  return moduleName(isOurs ? inCheckout : join('mechanism', relative(folder, path)));
}

/** The declarations that tsc emitted, by module name. */
export type CompiledTypes = ReadonlyMap<string, string>;

/**
 * Runs tsc to emit declarations for `files` and everything that they import. `folder` is the folder of the files, if
 * they are outside the checkout.
 * @throws HS-1708 if it fails.
 */
export async function compileTypes(
  checkout: string,
  files: readonly string[],
  folder?: string,
): Promise<CompiledTypes> {
  if (files.length === 0) return new Map();
  const rootDir = folder === undefined ? checkout : parse(folder).root;
  const stage = mkdtempSync(join(tmpdir(), 'hyper-publish-'));
  try {
    const compilerOptions = {
      noEmit: false,
      declaration: true,
      emitDeclarationOnly: true,
      // `npm run check` does the type checking, and skipping it here is much faster.
      noCheck: true,
      rootDir,
      outDir: join(stage, 'out'),
      typeRoots: [join(checkout, 'node_modules/@types')],
      // Otherwise tsc treats these as installed packages and emits nothing for them.
      paths: { '@hypersync/*': [join(checkout, 'packages/*/src/index.ts')], ...entryPointsIn(checkout) },
    };
    const project = join(stage, 'tsconfig.json');
    writeFileSync(
      project,
      JSON.stringify({ extends: join(checkout, 'tsconfig.json'), compilerOptions, include: [], files }),
    );
    const compiler = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin/tsc');
    // The compiler is a Go program that keeps most of what it allocates, so frequent collections only cost time.
    const env = { GOGC: '400', ...process.env };
    await promisify(execFile)(process.execPath, [compiler, '-p', project], { env }).catch(
      (failed: Error & { readonly stdout?: string }) => {
        throw refusal((failed.stdout ?? failed.message).slice(0, 2000));
      },
    );
    const made = readdirSync(join(stage, 'out'), { recursive: true, encoding: 'utf8' }).filter((path) =>
      path.endsWith('.d.ts'),
    );
    return new Map(
      made.map((path) => [
        moduleAt(join(rootDir, path), checkout, folder),
        readFileSync(join(stage, 'out', path), 'utf8'),
      ]),
    );
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

/** Maps the specifier of each package's entry points to its source. */
function entryPointsIn(checkout: string): Record<string, string[]> {
  return Object.fromEntries(
    [...findPackages(checkout)].flatMap(([name, directory]) =>
      Object.entries(readSourcePackage(join(checkout, directory)).exports ?? {}).map(([entry, path]) => [
        posix.join('@hypersync', name, entry),
        [join(checkout, directory, path)],
      ]),
    ),
  );
}

function refusal(message: string): HyperSyncError {
  return new HyperSyncError(
    codes.packageNotSelfContained,
    `Cannot generate the type declarations of a library: ${message}.`,
  );
}
