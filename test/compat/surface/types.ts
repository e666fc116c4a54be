/** @file Compares the exports of two sets of packages, and every member that is reachable from their types. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SyntaxKind, type ParameterDeclaration } from 'typescript/unstable/ast';
import { API, SignatureKind, SymbolFlags, type Project, type Symbol, type Type } from 'typescript/unstable/sync';
import { CURRENT, type Package } from '../harness/checkout.ts';

/** Generic types can expand without end, so the comparison stops at this depth. */
const MAX_DEPTH = 12;

/** String literal types that programs match on. Other literals, such as message texts, count as `string`. */
const IDENTIFIER = /^([a-z][\w.-]*|HS-\d+)$/;

/**
 * The compiler is a Go program. It keeps most of what it allocates, so frequent collections only cost time. It gets one
 * question at a time, for which further threads only spin.
 */
export const COMPILER_SETTINGS = { GOGC: '400', GOMAXPROCS: '1' };

/** A property, parameter, result or type argument. */
interface Member {
  readonly types: readonly Type[];
  readonly isRequired: boolean;
}

/** What a type, or all alternatives of a union together, consist of. */
interface Shape {
  /** Primitive types, literals and the names of library types. */
  readonly kinds: ReadonlySet<string>;
  /** Keyed by a path segment: `.name`, `(argument 1)`, `()`, `<0>` or `[]`. */
  readonly members: ReadonlyMap<string, Member>;
  /** Whether it is a class with `#private` fields. Programs can pass such objects on, but cannot implement them. */
  readonly isNominal: boolean;
}

/**
 * Lists the changes from `released` to `current` that can break a program: a removed export, member or union
 * alternative, a new required input, and a result that may now be null or undefined.
 */
export function breakingTypeChanges(released: readonly Package[], current: readonly Package[]): readonly string[] {
  return breakingTypeChangesOfEach([released], current).flat();
}

/** Like `breakingTypeChanges`, with one list for each release. It loads and inspects the current types only once. */
export function breakingTypeChangesOfEach(
  releases: readonly (readonly Package[])[],
  current: readonly Package[],
): readonly (readonly string[])[] {
  const released = releases.map(entryPoints);
  const after = entryPoints(current);
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-types-'));
  const config = join(directory, 'tsconfig.json');
  writeFileSync(config, tsconfig({ files: [...released, after].flatMap((entries) => [...entries.values()]) }));
  const api = startCompiler(directory);
  try {
    const comparison = new Comparison(api.updateSnapshot({ openProjects: [config] }).getProjects()[0]!);
    return released.map((before) => {
      for (const [specifier, file] of before) comparison.compareModules(specifier, file, after.get(specifier));
      return comparison.problems.splice(0);
    });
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

/** Returns a `tsconfig.json` with the repository's compiler options, for sources outside the repository. */
export function tsconfig(sources: { readonly files: readonly string[] }): string {
  // Without `deduplicatePackages: false`, the compiler treats two copies of one package name and version as the same.
  const compilerOptions = { typeRoots: [join(CURRENT.root, 'node_modules/@types')], deduplicatePackages: false };
  return JSON.stringify({ extends: join(CURRENT.root, 'tsconfig.json'), compilerOptions, include: [], ...sources });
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

/** Each question to the compiler is a round trip to its process, so the answers are cached and asked for in batches. */
class Comparison {
  readonly problems: string[] = [];
  readonly #project: Project;
  readonly #visited = new Set<string>();
  readonly #shapes = new Map<number, Shape>();
  readonly #alternatives = new Map<number, readonly Type[]>();

  constructor(project: Project) {
    this.#project = project;
  }

  compareModules(specifier: string, released: string, current: string | undefined): void {
    if (current === undefined) return void this.problems.push(`${specifier} was removed`);
    const [before, after] = [this.#exportsOf(released), this.#exportsOf(current)];
    for (const [name, type] of before) {
      const now = after.get(name);
      if (now === undefined) this.problems.push(`${specifier}: ${name} was removed`);
      else this.#compare([type], [now], [`${specifier}: ${name}`], false);
    }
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

  /** @param isPassedIn Whether the user's program supplies values of this type, rather than receiving them. */
  #compare(released: readonly Type[], current: readonly Type[], path: readonly string[], isPassedIn: boolean): void {
    const key = JSON.stringify([released.map(({ id }) => id), current.map(({ id }) => id), isPassedIn]);
    if (path.length > MAX_DEPTH || this.#visited.has(key)) return;
    this.#visited.add(key);
    const [before, after] = [this.#shapeOfUnion(released), this.#shapeOfUnion(current)];
    const isInput = isPassedIn && !before.isNominal;
    const report = (problem: string): void => void this.problems.push(path.join('') + problem);
    for (const kind of before.kinds) {
      const isNarrowedResult = !isInput && isNullish(kind);
      const isWidenedLiteral = kind.startsWith('"') && after.kinds.has('string');
      if (!after.kinds.has(kind) && !isNarrowedResult && !isWidenedLiteral) report(` no longer includes ${kind}`);
    }
    for (const kind of after.kinds) {
      if (!isInput && isNullish(kind) && !before.kinds.has(kind)) report(` may now be ${kind}`);
    }
    // If an input that took only primitives also takes an object now, no released program supplies that object.
    const wasPrimitive = isInput && before.members.size === 0 && [...before.kinds].some((kind) => !isNullish(kind));
    for (const [name, { isRequired }] of wasPrimitive ? [] : after.members) {
      const isSupplied = isInput !== isArgument(name);
      if (isSupplied && isRequired && !before.members.get(name)?.isRequired) report(`${name} is now required`);
    }
    for (const [name, { types }] of before.members) {
      const now = after.members.get(name);
      if (now === undefined) report(`${name} was removed`);
      else this.#compare(types, now.types, [...path, name], isInput !== isArgument(name));
    }
  }

  #shapeOfUnion(types: readonly Type[]): Shape {
    const alternatives = new Set(types.flatMap((type) => this.#alternativesOf(type)));
    const shapes = [...alternatives].map((type) => this.#shapeOf(type));
    const objects = shapes.map(({ members }) => members).filter(({ size }) => size > 0);
    const merge = (name: string): Member => ({
      types: [...new Set(objects.flatMap((members) => members.get(name)?.types ?? []))],
      isRequired: objects.every((members) => members.get(name)?.isRequired),
    });
    return {
      kinds: new Set(shapes.flatMap(({ kinds }) => [...kinds])),
      members: new Map(objects.flatMap((members) => [...members.keys()]).map((name) => [name, merge(name)])),
      isNominal: objects.length > 0 && shapes.every(({ members, isNominal }) => isNominal || members.size === 0),
    };
  }

  #alternativesOf(type: Type): readonly Type[] {
    if (!type.isUnionType()) return [type];
    const alternatives = this.#alternatives.get(type.id) ?? type.getTypes();
    this.#alternatives.set(type.id, alternatives);
    return alternatives;
  }

  #shapeOf(type: Type): Shape {
    const shape = this.#shapes.get(type.id) ?? this.#inspect(type);
    this.#shapes.set(type.id, shape);
    return shape;
  }

  #inspect(type: Type): Shape {
    const { checker } = this.#project;
    const named = (kind: string, typeArguments: readonly Type[] = []): Shape => ({
      kinds: new Set([kind]),
      members: new Map(typeArguments.map((argument, i) => [`<${i}>`, { types: [argument], isRequired: false }])),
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
    const members = new Map([...this.#properties(type, properties), ...this.#signatures(type)]);
    const isNominal = properties.some(({ name }) => name.includes('#'));
    return { kinds: new Set(), members, isNominal };
  }

  /** Whether this project declares the symbol, as opposed to the language or a dependency. */
  #isOwn(symbol: Symbol | undefined): boolean {
    return symbol?.declarations.some(({ path }) => !path.includes('/node_modules/')) ?? false;
  }

  *#properties(type: Type, properties: readonly Symbol[]): Iterable<[string, Member]> {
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

  *#signatures(type: Type): Iterable<[string, Member]> {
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

function isNullish(kind: string): boolean {
  return kind === 'null' || kind === 'undefined';
}

function isArgument(segment: string): boolean {
  return segment.startsWith('(argument');
}
