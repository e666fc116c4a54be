import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse, posix, relative, sep } from 'node:path';
import { promisify } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import { readSourcePackage } from './bundle.ts';
import { findPackages } from './layout.ts';

/** Patterns for named imports and exports, `import *`, `export *` and inline `import()` types, as tsc emits them. */
const NAMES = /^(import|export)( type)? \{([^}]*)\} from ['"]([^'"]+)['"];$/gm;
const NAMESPACE = /^(import(?: type)? \* as \w+) from ['"]([^'"]+)['"];$/gm;
const ALL = /^export \* from ['"]([^'"]+)['"];$/gm;
const IN_PLACE = /\bimport\(['"]([^'"]+)['"]\)/g;

/**
 * Generates the type declarations of a package's libraries: a `<name>.d.ts` for each, and a `types.d.ts` that declares
 * every module they need as an ambient module. Re-exports are resolved to their source, so that a library does not pull
 * in the types of a whole index file.
 * @throws HS-1708 if a type comes from a package that the library's users would not have.
 */
export function declarationsOf(request: {
  readonly checkout: string;
  /** The package's folder, if it is outside the checkout. */
  readonly folder?: string | undefined;
  /** Declarations that cover at least these libraries. */
  readonly compiled: CompiledTypes;
  /** The absolute entry path of each library, by name. */
  readonly libraries: Readonly<Record<string, string>>;
  /** The npm name of the package that contains the libraries. */
  readonly packageName: string;
  readonly portable?: boolean;
}): Map<string, string> {
  const { checkout, folder, compiled, libraries, packageName } = request;
  const ambient = (module: string): string => `${packageName}/${module}`;
  const source = new DeclarationLinker(compiled, findPackages(checkout), { specifierOf: ambient });
  const entries = Object.entries(libraries).map(([name, path]) => [name, moduleAt(path, checkout, folder)] as const);
  const types = source.linkedFrom(entries.map(([, entry]) => entry)).map(([module, text]) => {
    // `declare` is not allowed inside an ambient module.
    const body = text.replaceAll(/^(export )?(default )?declare /gm, '$1$2');
    return `declare module '${ambient(module)}' {\n${body}}\n`;
  });
  const own = entries.map(
    ([name, entry]) =>
      [`${name}.d.ts`, `/// <reference path="./types.d.ts" />\nexport * from '${ambient(entry)}';\n`] as const,
  );
  if (request.portable !== true) return new Map([['types.d.ts', types.join('')], ...own]);
  // The types of Node.js 20 lack this module, and the client library does not use it.
  const portable = types.join('').replaceAll(/^import .* from ['"]node:sqlite['"]/gm, '// @ts-ignore\n$&');
  return new Map([['types.d.ts', portable], ...own]);
}

/**
 * Generates the type declarations of an SDK package: a `<name>.d.ts` for each entry, and a file in `types/` for every
 * module that they need. Types of the `external` packages are imported, so that all packages share one declaration.
 * @throws HS-1708 if a type comes from any other package that is not in the checkout.
 */
export function declarationFilesOf(request: {
  readonly checkout: string;
  readonly compiled: CompiledTypes;
  /** The absolute path of each entry, by name. */
  readonly entries: Readonly<Record<string, string>>;
  /** The specifiers of the package's dependencies. */
  readonly external: ReadonlySet<string>;
}): Map<string, string> {
  const { checkout, compiled, external } = request;
  const source = new DeclarationLinker(compiled, findPackages(checkout), {
    specifierOf: (module, importer) => `./${posix.relative(posix.dirname(importer), module)}.js`,
    external,
    keepsTypeModifiers: true,
  });
  const entries = Object.entries(request.entries).map(([name, path]) => [name, moduleAt(path, checkout)] as const);
  const modules = source.linkedFrom(entries.map(([, entry]) => entry));
  return new Map([
    ...modules.map(([module, text]) => [`types/${module}.d.ts`, withoutNodeTypes(text)] as const),
    ...entries.map(([name, entry]) => [`${name}.d.ts`, `export * from './types/${entry}.js';\n`] as const),
  ]);
}

/**
 * Lets declarations compile in a project without `@types/node`. There, the types of Node.js modules become `any`. Only
 * internal functions use them, which share a module with a public type.
 */
function withoutNodeTypes(text: string): string {
  const library = /Disposable\b|Symbol\.(asyncD|d)ispose\b/.test(text)
    ? '/// <reference lib="esnext.disposable" />\n'
    : '';
  return library + text.replaceAll(/^import .* from ['"]node:/gm, '// @ts-ignore\n$&');
}

/** The rules by which one module's declarations refer to other modules. */
interface Linking {
  readonly specifierOf: (module: string, importer: string) => string;
  /** Specifiers that are kept, and whose modules are left out. */
  readonly external?: ReadonlySet<string>;
  /**
   * Whether to keep the modifier in `export type`. Plugins and the runtime drop the modifier, as their published
   * versions have done.
   */
  readonly keepsTypeModifiers?: boolean;
}

/**
 * Rewrites the specifiers in compiled declarations. A module's name is its path relative to the checkout, without the
 * extension.
 */
class DeclarationLinker {
  readonly #texts: ReadonlyMap<string, string>;
  readonly #packagePaths: ReadonlyMap<string, string>;
  readonly #linking: Linking;

  constructor(texts: ReadonlyMap<string, string>, packagePaths: ReadonlyMap<string, string>, linking: Linking) {
    this.#texts = texts;
    this.#packagePaths = packagePaths;
    this.#linking = linking;
  }

  /** Returns the rewritten declarations of these modules and of all that they use, sorted by module. */
  linkedFrom(entries: readonly string[]): (readonly [string, string])[] {
    const needed = new Map<string, string>();
    const waiting = [...entries];
    for (let module = waiting.pop(); module !== undefined; module = waiting.pop()) {
      if (needed.has(module)) continue;
      const { text, uses } = this.#linked(module);
      needed.set(module, text);
      waiting.push(...uses);
    }
    return [...needed].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  /** Rewrites the specifiers in a module's declarations, and lists the modules that it uses. */
  #linked(module: string): { readonly text: string; readonly uses: readonly string[] } {
    const uses: string[] = [];
    const use = (target: string): string => {
      if (this.#isExternal(target)) return target;
      uses.push(target);
      return this.#linking.specifierOf(target, module);
    };
    const text = this.#textOf(module)
      .replaceAll(NAMES, (whole, verb: string, type: string | undefined, names: string, specifier: string) => {
        if (isBuiltin(specifier)) return whole;
        return namesIn(names)
          .map(({ theirs, ours, isType }) => {
            const home = this.#declarationOf(this.#resolve(module, specifier), theirs);
            const modifier = this.#linking.keepsTypeModifiers === true && (isType || type !== undefined) ? ' type' : '';
            return `${verb}${modifier} { ${home.name} as ${ours} } from '${use(home.module)}';`;
          })
          .join('\n');
      })
      .replaceAll(NAMESPACE, (whole, clause: string, specifier: string) =>
        isBuiltin(specifier) ? whole : `${clause} from '${use(this.#resolve(module, specifier))}';`,
      )
      .replaceAll(ALL, (_whole, specifier: string) => `export * from '${use(this.#resolve(module, specifier))}';`)
      .replaceAll(IN_PLACE, (whole, specifier: string) =>
        isBuiltin(specifier) ? whole : `import('${use(this.#resolve(module, specifier))}')`,
      );
    return { text, uses };
  }

  #isExternal(specifier: string): boolean {
    return this.#linking.external?.has(specifier) === true;
  }

  /** Follows re-exports to the module that declares a name. */
  #declarationOf(module: string, name: string): { readonly module: string; readonly name: string } {
    for (const [, verb, , names = '', specifier = ''] of this.#textOf(module).matchAll(NAMES)) {
      const passed = verb === 'export' ? namesIn(names).find(({ ours }) => ours === name) : undefined;
      if (passed !== undefined) return this.#declarationOf(this.#resolve(module, specifier), passed.theirs);
    }
    const declares = new RegExp(String.raw`^export (declare |abstract )*\w+ ${name}\b`, 'm');
    for (const [, specifier = ''] of this.#textOf(module).matchAll(ALL)) {
      const home = this.#declarationOf(this.#resolve(module, specifier), name);
      if (declares.test(this.#textOf(home.module))) return home;
    }
    return { module, name };
  }

  #resolve(module: string, specifier: string): string {
    if (this.#isExternal(specifier)) return specifier;
    const [, name, entry] = /^@hypersync\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
    if (name !== undefined) {
      // A package's entry points are named after a file or a folder of its sources.
      const path = `${this.#packagePaths.get(name) ?? `packages/${name}`}/src${entry ?? ''}`;
      return this.#texts.has(path) ? path : `${path}/index`;
    }
    if (specifier.startsWith('.')) return moduleName(posix.join(posix.dirname(module), specifier));
    throw refusal(`${module} uses a type from ${specifier}, which users of the package will not have installed`);
  }

  #textOf(module: string): string {
    if (this.#isExternal(module)) return '';
    const text = this.#texts.get(module);
    if (text === undefined) throw refusal(`the module ${module} has no declarations`);
    return text;
  }
}

function namesIn(list: string): { readonly theirs: string; readonly ours: string; readonly isType: boolean }[] {
  const names = list.split(',').map((name) => name.trim());
  return names
    .filter((name) => name !== '')
    .map((name) => {
      const [theirs = '', ours = theirs] = name.replace(/^type /, '').split(' as ');
      return { theirs, ours, isType: name.startsWith('type ') };
    });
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
