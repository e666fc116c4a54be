import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse, posix, relative, sep } from 'node:path';
import { promisify } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import { readSourcePackage } from './bundle.ts';
import { findPackages } from './layout.ts';

/** Patterns for named imports and exports, `export *` and inline `import()` types, as tsc emits them. */
const NAMES = /^(import|export)( type)? \{([^}]*)\} from ['"]([^'"]+)['"];$/gm;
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
}): Map<string, string> {
  const { checkout, folder, compiled, libraries, packageName } = request;
  const source = new Declared(compiled, packageName, findPackages(checkout));
  const entries = Object.entries(libraries).map(([name, path]) => [name, moduleAt(path, checkout, folder)] as const);
  const needed = new Map<string, string>();
  const waiting = entries.map(([, entry]) => entry);
  for (let module = waiting.pop(); module !== undefined; module = waiting.pop()) {
    if (needed.has(module)) continue;
    const { text, uses } = source.linked(module);
    needed.set(module, text);
    waiting.push(...uses);
  }
  const modules = [...needed].sort(([a], [b]) => (a < b ? -1 : 1));
  const types = modules.map(([module, text]) => `declare module '${source.ambient(module)}' {\n${text}}\n`);
  const own = entries.map(
    ([name, entry]) =>
      [`${name}.d.ts`, `/// <reference path="./types.d.ts" />\nexport * from '${source.ambient(entry)}';\n`] as const,
  );
  return new Map([['types.d.ts', types.join('')], ...own]);
}

/** Compiled declarations by module name, which is the path relative to the checkout, without the extension. */
class Declared {
  readonly #texts: ReadonlyMap<string, string>;
  readonly #packageName: string;
  readonly #packagePaths: ReadonlyMap<string, string>;

  constructor(texts: ReadonlyMap<string, string>, packageName: string, packagePaths: ReadonlyMap<string, string>) {
    this.#texts = texts;
    this.#packageName = packageName;
    this.#packagePaths = packagePaths;
  }

  ambient(module: string): string {
    return `${this.#packageName}/${module}`;
  }

  /** Rewrites a module's declarations as the body of an ambient module, and lists the modules that it uses. */
  linked(module: string): { readonly text: string; readonly uses: readonly string[] } {
    const uses: string[] = [];
    const use = (target: string): string => {
      uses.push(target);
      return this.ambient(target);
    };
    const text = this.#textOf(module)
      .replaceAll(NAMES, (whole, verb: string, _type, names: string, specifier: string) => {
        if (isBuiltin(specifier)) return whole;
        return namesIn(names)
          .map(({ theirs, ours }) => {
            const home = this.#declarationOf(this.#resolve(module, specifier), theirs);
            return `${verb} { ${home.name} as ${ours} } from '${use(home.module)}';`;
          })
          .join('\n');
      })
      .replaceAll(ALL, (_whole, specifier: string) => `export * from '${use(this.#resolve(module, specifier))}';`)
      .replaceAll(IN_PLACE, (whole, specifier: string) =>
        isBuiltin(specifier) ? whole : `import('${use(this.#resolve(module, specifier))}')`,
      )
      // `declare` is not allowed inside an ambient module.
      .replaceAll(/^(export )?(default )?declare /gm, '$1$2');
    return { text, uses };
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
    const text = this.#texts.get(module);
    if (text === undefined) throw refusal(`the module ${module} has no declarations`);
    return text;
  }
}

function namesIn(list: string): { readonly theirs: string; readonly ours: string }[] {
  const names = list.split(',').map((name) => name.trim().replace(/^type /, ''));
  return names
    .filter((name) => name !== '')
    .map((name) => {
      const [theirs = '', ours = theirs] = name.split(' as ');
      return { theirs, ours };
    });
}

const moduleName = (path: string): string =>
  path
    .split(sep)
    .join('/')
    .replace(/(\.d)?\.ts$/, '');

/** Names the module at an absolute path. Modules in `folder` get a fixed prefix in place of that folder's location. */
function moduleAt(path: string, checkout: string, folder: string | undefined): string {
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
    await promisify(execFile)(process.execPath, [compiler, '-p', project]).catch(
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
