/** @file Asks the compiler for the exports of packages, and for every member that is reachable from their types. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SyntaxKind, type ParameterDeclaration } from 'typescript/unstable/ast';
import { API, SignatureKind, SymbolFlags, type Project, type Symbol, type Type } from 'typescript/unstable/sync';
import { CURRENT, type Package } from '../harness/checkout.ts';

/** Generic types can expand without end, so a graph ends at this depth. */
export const MAX_DEPTH = 12;

/** String literal types that programs match on. Other literals, such as message texts, count as `string`. */
const IDENTIFIER = /^([a-z][\w.-]*|HS-\d+)$/;

/**
 * The compiler is a Go program. It keeps most of what it allocates, so frequent collections only cost time. It gets one
 * question at a time, for which further threads only spin.
 */
const COMPILER_SETTINGS = { GOGC: '400', GOMAXPROCS: '1' };

/** A property, parameter, result or type argument. */
export interface Member<T = number> {
  readonly types: readonly T[];
  readonly isRequired: boolean;
}

/** What a type consists of, if it is not a union. */
interface Shape<T = number> {
  /** A primitive type, a literal or the name of a library type. It is null for the project's own object types. */
  readonly kind: string | null;
  /** Each has a path segment as its name: `.name`, `(argument 1)`, `()`, `<0>` or `[]`. */
  readonly members: readonly (readonly [string, Member<T>])[];
  /** Whether it is a class with `#private` fields. Programs can pass such objects on, but cannot implement them. */
  readonly isNominal: boolean;
}

/** The types of a set of packages as JSON. A number identifies a type within its graph. */
export interface TypeGraph {
  /** The type of each export, by import specifier and name. */
  readonly modules: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** The alternatives of a union, or the shape of any other type. */
  readonly types: Readonly<Record<number, Shape | { readonly alternatives: readonly number[] }>>;
}

export function typeGraphOf(packages: readonly Package[]): TypeGraph {
  return typeGraphsOf([packages])[0]!;
}

/** Returns the graph of each set of packages, and starts the compiler only once. */
export function typeGraphsOf(sets: readonly (readonly Package[])[]): readonly TypeGraph[] {
  const entries = sets.map(entryPoints);
  const files = entries.flatMap((one) => [...one.values()]);
  return withProject(files, (project) => entries.map((one) => new Inspection(project).graphOf(one)));
}

/** Compiles these files, and returns their errors. It does not check the files that they import. */
export function compilerErrorsIn(files: readonly string[]): readonly string[] {
  return withProject(files, ({ program }) => {
    const ofProject = [...program.getConfigFileParsingDiagnostics(), ...program.getProgramDiagnostics()];
    const ofFile = (file: string) => [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
    ];
    return [...ofProject, ...files.flatMap(ofFile)].map(({ fileName, text }) => `${fileName}: ${text}`);
  });
}

/** Opens sources outside the repository with the repository's compiler options. */
export function withProject<T>(files: readonly string[], use: (project: Project) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-types-'));
  const config = join(directory, 'tsconfig.json');
  // Without `deduplicatePackages: false`, the compiler treats two copies of one package name and version as the same.
  const compilerOptions = { typeRoots: [join(CURRENT.root, 'node_modules/@types')], deduplicatePackages: false };
  const base = join(CURRENT.root, 'tsconfig.json');
  writeFileSync(config, JSON.stringify({ extends: base, compilerOptions, include: [], files }));
  const api = startCompiler(directory);
  try {
    return use(api.updateSnapshot({ openProjects: [config] }).getProjects()[0]!);
  } finally {
    api.close();
    rmSync(directory, { recursive: true });
  }
}

/** Starts the compiler with `COMPILER_SETTINGS`. It has no option for its environment, and inherits this process's. */
function startCompiler(cwd: string): API {
  const { env } = process;
  process.env = { ...env, ...COMPILER_SETTINGS };
  try {
    return new API({ cwd });
  } finally {
    process.env = env;
  }
}

/** Maps each import specifier to its TypeScript source or declaration file. */
function entryPoints(packages: readonly Package[]): ReadonlyMap<string, string> {
  const entries = packages.flatMap(({ name, directory, exports = {} }) =>
    Object.entries(exports).map(
      ([subpath, target]) =>
        [name + subpath.slice(1), join(directory, typeof target === 'string' ? target : target.types)] as const,
    ),
  );
  return new Map(entries.filter(([, file]) => file.endsWith('.ts')));
}

/** Each question to the compiler is a round trip to its process, so each type is inspected once, and in batches. */
class Inspection {
  readonly #project: Project;
  readonly #types: Record<number, TypeGraph['types'][number]> = {};
  /** The types that the graph refers to at the next depth. */
  readonly #reached: Type[] = [];

  constructor(project: Project) {
    this.#project = project;
  }

  /** @param entries The file of each import specifier. */
  graphOf(entries: ReadonlyMap<string, string>): TypeGraph {
    const exportsOf = (file: string): Record<string, number> =>
      Object.fromEntries([...this.#exportsOf(file)].map(([name, type]) => [name, this.#reach(type)]));
    const modules = Object.fromEntries([...entries].map(([specifier, file]) => [specifier, exportsOf(file)]));
    for (let depth = 1; depth <= MAX_DEPTH; depth++) {
      for (const type of this.#reached.splice(0)) this.#add(type);
    }
    return { modules, types: this.#types };
  }

  #reach(type: Type): number {
    this.#reached.push(type);
    return type.id;
  }

  #add(type: Type): void {
    if (type.id in this.#types) return;
    if (type.isUnionType()) {
      const alternatives = type.getTypes();
      this.#types[type.id] = { alternatives: alternatives.map(({ id }) => id) };
      for (const alternative of alternatives) this.#add(alternative);
      return;
    }
    const shape = this.#shapeOf(type);
    const members = shape.members.map(
      ([name, { types, isRequired }]) => [name, { types: types.map((one) => this.#reach(one)), isRequired }] as const,
    );
    this.#types[type.id] = { ...shape, members };
  }

  /** Keyed by `name` for a value and by `type name` for a type. A class has both entries. */
  #exportsOf(file: string): ReadonlyMap<string, Type> {
    const { checker, program } = this.#project;
    const found = new Map<string, Type>();
    const module = checker.getSymbolAtLocation(program.getSourceFile(file)!)!;
    // The module's own type omits classes that are exported with `export type`, which programs cannot construct.
    const values = checker.getPropertiesOfType(checker.getTypeOfSymbol(module)!);
    for (const [value, type] of this.#withTypes(values)) found.set(value.name, type);
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      if (symbol.flags & SymbolFlags.Type) found.set(`type ${exported.name}`, checker.getDeclaredTypeOfSymbol(symbol));
    }
    return found;
  }

  #withTypes(symbols: readonly Symbol[]): readonly (readonly [Symbol, Type])[] {
    const types = symbols.length === 0 ? [] : this.#project.checker.getTypeOfSymbol(symbols);
    return symbols.map((symbol, i) => [symbol, types[i]!]);
  }

  #shapeOf(type: Type): Shape<Type> {
    const { checker } = this.#project;
    const named = (kind: string, typeArguments: readonly Type[] = []): Shape<Type> => ({
      kind,
      members: typeArguments.map((argument, i) => [`<${i}>`, { types: [argument], isRequired: false }]),
      isNominal: false,
    });
    if (type.isLiteralType()) {
      const { value } = type;
      return named(typeof value === 'string' && IDENTIFIER.test(value) ? `"${value}"` : typeof value);
    }
    if (type.isIntrinsicType()) return named(type.intrinsicName);
    const primitive = type.isIntersectionType() ? type.getTypes().find((part) => part.isIntrinsicType()) : undefined;
    if (primitive !== undefined) return this.#shapeOf(primitive);
    if (!type.isObjectType() && !type.isIntersectionType()) return named('a generic type');
    if (type.isTypeReference() && checker.isArrayLikeType(type) && !this.#isOwn(type.getSymbol())) {
      return named('an array', checker.getTypeArguments(type));
    }
    const symbol = type.getSymbol();
    if (symbol !== undefined && symbol.flags & (SymbolFlags.Class | SymbolFlags.Interface) && !this.#isOwn(symbol)) {
      return named(symbol.name, type.isTypeReference() ? checker.getTypeArguments(type) : []);
    }
    const properties = checker.getPropertiesOfType(type);
    const members = [...this.#properties(type, properties), ...this.#signatures(type)];
    const isNominal = properties.some(({ name }) => name.includes('#'));
    return { kind: null, members, isNominal };
  }

  /** Whether this project declares the symbol, as opposed to the language or a dependency. */
  #isOwn(symbol: Symbol | undefined): boolean {
    return symbol?.declarations.some(({ path }) => !path.includes('/node_modules/')) ?? false;
  }

  *#properties(type: Type, properties: readonly Symbol[]): Iterable<[string, Member<Type>]> {
    const { checker } = this.#project;
    // The compiler gives `#private` fields and symbol-keyed members mangled names that differ between declarations.
    const named = properties.filter(({ name }) => !/[#@]/.test(name) && name !== 'prototype');
    for (const [property, propertyType] of this.#withTypes(named)) {
      const isRequired = (property.flags & SymbolFlags.Optional) === 0;
      yield [`.${property.name}`, { types: [propertyType], isRequired }];
    }
    const indexed = checker.getIndexInfosOfType(type).map(({ valueType }) => valueType);
    if (indexed.length > 0) yield ['[]', { types: indexed, isRequired: false }];
  }

  *#signatures(type: Type): Iterable<[string, Member<Type>]> {
    const { checker } = this.#project;
    const kinds = [SignatureKind.Call, SignatureKind.Construct];
    const overloads = kinds.flatMap((kind) => checker.getSignaturesOfType(type, kind));
    if (overloads.length === 0) return;
    yield ['()', { types: overloads.map((one) => checker.getReturnTypeOfSignature(one)!), isRequired: false }];
    const lists = overloads.map((overload) => overload.getParameters());
    const typeOf = new Map(this.#withTypes(lists.flat()));
    for (let i = 0; lists.some((list) => i < list.length); i++) {
      const types = lists.flatMap((list) => list.slice(i, i + 1)).map((one) => typeOf.get(one)!);
      yield [`(argument ${i + 1})`, { types, isRequired: lists.every((list) => this.#isRequired(list[i])) }];
    }
  }

  #isRequired(parameter: Symbol | undefined): boolean {
    const node = parameter?.valueDeclaration?.resolve(this.#project);
    if (node?.kind !== SyntaxKind.Parameter) return false;
    const { questionToken, initializer, dotDotDotToken } = node as ParameterDeclaration;
    return (questionToken ?? initializer ?? dotDotDotToken) === undefined;
  }
}
