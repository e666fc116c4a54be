import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, posix, relative, sep } from 'node:path';
import { promisify } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';

/** `import` and `export` with names from another module, as the compiler writes them, and types that are imported in place. */
const NAMES = /^(import|export)( type)? \{([^}]*)\} from ['"]([^'"]+)['"];$/gm;
const ALL = /^export \* from ['"]([^'"]+)['"];$/gm;
const IN_PLACE = /\bimport\(['"]([^'"]+)['"]\)/g;

/**
 * Types of libraries, out of their source: `<name>.d.ts` for each, and `types.d.ts`, where every module that they need is an ambient one. Modules that
 * only pass on what others export are passed by, or each library would have the types of everything. Throws HS-1708 for a type of a package that
 * whoever installs the library does not have.
 */
export function declarationsOf(request: {
  readonly checkout: string;
  /** Of at least these libraries. */
  readonly compiled: CompiledTypes;
  /** Name of the library to the absolute path of its entry. */
  readonly libraries: Readonly<Record<string, string>>;
  /** npm name of the package that they travel in. */
  readonly packageName: string;
}): Map<string, string> {
  const { checkout, compiled, libraries, packageName } = request;
  const source = new Declared(compiled, packageName);
  const entries = Object.entries(libraries).map(
    ([name, path]) => [name, moduleName(relative(checkout, path))] as const,
  );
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

/** Declarations by module; a module is named by its path from the checkout, without ending. */
class Declared {
  readonly #texts: ReadonlyMap<string, string>;
  readonly #packageName: string;

  constructor(texts: ReadonlyMap<string, string>, packageName: string) {
    this.#texts = texts;
    this.#packageName = packageName;
  }

  ambient(module: string): string {
    return `${this.#packageName}/${module}`;
  }

  /** The text of a module as the body of an ambient one, and which others it needs. */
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
            const home = this.#homeOf(this.#resolve(module, specifier), theirs);
            return `${verb} { ${home.name} as ${ours} } from '${use(home.module)}';`;
          })
          .join('\n');
      })
      .replaceAll(ALL, (_whole, specifier: string) => `export * from '${use(this.#resolve(module, specifier))}';`)
      .replaceAll(IN_PLACE, (whole, specifier: string) =>
        isBuiltin(specifier) ? whole : `import('${use(this.#resolve(module, specifier))}')`,
      )
      // whatever is in an ambient module is declared
      .replaceAll(/^(export )?(default )?declare /gm, '$1$2');
    return { text, uses };
  }

  /** Where a name comes from that a module may only pass on. */
  #homeOf(module: string, name: string): { readonly module: string; readonly name: string } {
    for (const [, verb, , names = '', specifier = ''] of this.#textOf(module).matchAll(NAMES)) {
      const passed = verb === 'export' ? namesIn(names).find(({ ours }) => ours === name) : undefined;
      if (passed !== undefined) return this.#homeOf(this.#resolve(module, specifier), passed.theirs);
    }
    return { module, name };
  }

  #resolve(module: string, specifier: string): string {
    const own = /^@hypersync\/([^/]+)$/.exec(specifier);
    if (own !== null) return `packages/${own[1]}/src/index`;
    if (specifier.startsWith('.')) return moduleName(posix.join(posix.dirname(module), specifier));
    throw refusal(`${module} has a type of ${specifier}, which whoever installs it does not have`);
  }

  #textOf(module: string): string {
    const text = this.#texts.get(module);
    if (text === undefined) throw refusal(`there is no ${module}`);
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

/** The compiler's declarations, by module. */
export type CompiledTypes = ReadonlyMap<string, string>;

/** Of these files and of all that they import. Throws HS-1708. */
export async function compileTypes(checkout: string, files: readonly string[]): Promise<CompiledTypes> {
  if (files.length === 0) return new Map();
  const stage = mkdtempSync(join(tmpdir(), 'hyper-publish-'));
  try {
    const compilerOptions = {
      noEmit: false,
      declaration: true,
      emitDeclarationOnly: true,
      // `npm run check` does, and this is twice as fast
      noCheck: true,
      rootDir: checkout,
      outDir: join(stage, 'out'),
      typeRoots: [join(checkout, 'node_modules/@types')],
      // else they are packages that somebody installed, of which nothing is written
      paths: { '@hypersync/*': [join(checkout, 'packages/*/src/index.ts')] },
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
    return new Map(made.map((path) => [moduleName(path), readFileSync(join(stage, 'out', path), 'utf8')]));
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

function refusal(message: string): HyperSyncError {
  return new HyperSyncError(codes.packageNotSelfContained, `Cannot write down the types of a library: ${message}.`);
}
