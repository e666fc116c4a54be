/** @file Compares the exports of two sets of packages, and every member that is reachable from their types. */
import { MAX_DEPTH, type Member, type TypeGraph } from './type-graph.ts';

/** What all alternatives of a union consist of together. */
interface Union {
  readonly kinds: ReadonlySet<string>;
  readonly members: ReadonlyMap<string, Member>;
  readonly isNominal: boolean;
}

type UnionOf = (types: readonly number[]) => Union;

/**
 * Lists the changes from `released` to `current` that can break a program: a removed export, member or union
 * alternative, a new required input, and a result that may now be null or undefined.
 */
export function breakingTypeChanges(released: TypeGraph, current: TypeGraph): readonly string[] {
  const comparison = new Comparison(released, current);
  for (const specifier of Object.keys(released.modules)) comparison.compareModule(specifier);
  return comparison.problems;
}

class Comparison {
  readonly problems: string[] = [];
  readonly #released: TypeGraph;
  readonly #current: TypeGraph;
  readonly #releasedUnion: UnionOf;
  readonly #currentUnion: UnionOf;
  readonly #visited = new Set<string>();

  constructor(released: TypeGraph, current: TypeGraph) {
    this.#released = released;
    this.#current = current;
    this.#releasedUnion = unionsOf(released);
    this.#currentUnion = unionsOf(current);
  }

  compareModule(specifier: string): void {
    const after = this.#current.modules[specifier];
    if (after === undefined) return void this.problems.push(`${specifier} was removed`);
    for (const [name, type] of Object.entries(this.#released.modules[specifier]!)) {
      if (Object.hasOwn(after, name)) this.#compare([type], [after[name]!], [`${specifier}: ${name}`], false);
      else this.problems.push(`${specifier}: ${name} was removed`);
    }
  }

  /** @param isPassedIn Whether the user's program supplies values of this type, rather than receiving them. */
  #compare(
    released: readonly number[],
    current: readonly number[],
    path: readonly string[],
    isPassedIn: boolean,
    isOptionalArgument = false,
  ): void {
    const key = JSON.stringify([released, current, isPassedIn, isOptionalArgument]);
    if (path.length > MAX_DEPTH || this.#visited.has(key)) return;
    this.#visited.add(key);
    const [before, after] = [this.#releasedUnion(released), this.#currentUnion(current)];
    const isInput = isPassedIn && !before.isNominal;
    const report = (problem: string): void => void this.problems.push(path.join('') + problem);
    for (const kind of before.kinds) {
      // The type of an argument with a default value lacks undefined, although a caller may pass that.
      if (isOptionalArgument && kind === 'undefined') continue;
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
      const isOptional = isArgument(name) && now?.isRequired === false;
      if (now === undefined) report(`${name} was removed`);
      else this.#compare(types, now.types, [...path, name], isInput !== isArgument(name), isOptional);
    }
  }
}

/** Returns a function that computes each union of a graph once. */
function unionsOf(graph: TypeGraph): UnionOf {
  const unions = new Map<string, Union>();
  return (ids) => {
    const union = unions.get(ids.join()) ?? unionOf(graph, ids);
    unions.set(ids.join(), union);
    return union;
  };
}

function unionOf(graph: TypeGraph, ids: readonly number[]): Union {
  const alternativesOf = (id: number): readonly number[] => {
    const type = graph.types[id]!;
    return 'alternatives' in type ? type.alternatives : [id];
  };
  const shapes = [...new Set(ids.flatMap(alternativesOf))].map((id) => graph.types[id]!).filter((one) => 'kind' in one);
  const objects = shapes.map(({ members }) => new Map(members)).filter(({ size }) => size > 0);
  const names = new Set(objects.flatMap((members) => [...members.keys()]));
  const merge = (name: string): Member => ({
    types: [...new Set(objects.flatMap((members) => members.get(name)?.types ?? []))],
    isRequired: objects.every((members) => members.get(name)?.isRequired),
  });
  return {
    kinds: new Set(shapes.flatMap(({ kind }) => kind ?? [])),
    members: new Map([...names].map((name) => [name, merge(name)])),
    isNominal: objects.length > 0 && shapes.every(({ members, isNominal }) => isNominal || members.length === 0),
  };
}

function isNullish(kind: string): boolean {
  return kind === 'null' || kind === 'undefined';
}

function isArgument(segment: string): boolean {
  return segment.startsWith('(argument');
}
