import { compareDots } from './dots.ts';
import type { Entry } from './entry.ts';
import { MAP, SET, TAGS, type LeafTag, type Address, type TypeTag } from './address.ts';
import type { Sequence } from './sequence/sequence.ts';

/** Entries of a set by element. */
export type SetView = ReadonlyMap<string, readonly Entry[]>;

const NOTHING: readonly Entry[] = [];
const NO_ELEMENTS: SetView = new Map();

/** Weight of an entry and of a sequence element, in addition to the payload. */
const ENTRY_WEIGHT = 1_024;
const ELEMENT_WEIGHT = 64;

/** A top-level name or a map field. Holds one object per type, and the nested fields. */
export class ObjectNode {
  readonly #parent: ObjectNode | null;
  readonly #field: string;
  readonly #registers = new Map<LeafTag, readonly Entry[]>();
  #elements: Map<string, readonly Entry[]> | null = null;
  #sequences: Map<LeafTag, Sequence> | null = null;
  #children: Map<string, ObjectNode> | null = null;
  #weight = 0;
  #live = 0;

  constructor(parent: ObjectNode | null, field: string) {
    this.#parent = parent;
    this.#field = field;
  }

  /** Approximate cost in bytes of encoding this node and its descendants; 0 if they are empty. */
  get weight(): number {
    return this.#weight;
  }

  /** Whether this node holds an object of the type. */
  has(type: TypeTag): boolean {
    if (type === MAP) return !this.fields().next().done;
    if (type === SET) return this.#elements !== null;
    return this.entries(type).length > 0 || (this.sequence(type)?.length ?? 0) > 0;
  }

  /** Returns the entries of a counter or register, sorted by dot. */
  entries(type: TypeTag): readonly Entry[] {
    return this.#registers.get(type as LeafTag) ?? NOTHING;
  }

  elements(): SetView {
    return this.#elements ?? NO_ELEMENTS;
  }

  sequence(type: TypeTag): Sequence | null {
    return this.#sequences?.get(type as LeafTag) ?? null;
  }

  /** Yields the nonempty fields. */
  *fields(): Generator<readonly [string, ObjectNode]> {
    for (const pair of this.#children ?? []) if (pair[1].#live > 0) yield pair;
  }

  child(field: string): ObjectNode | null {
    return this.#children?.get(field) ?? null;
  }

  /** Returns the child for a field, creating it if necessary. */
  ensureChild(field: string): ObjectNode {
    this.#children ??= new Map();
    let child = this.#children.get(field);
    if (child === undefined) this.#children.set(field, (child = new ObjectNode(this, field)));
    return child;
  }

  add(entry: Entry): void {
    if (entry.type === SET) {
      this.#elements ??= new Map();
      this.#elements.set(entry.field, withEntry(this.#elements.get(entry.field), entry));
    } else this.#registers.set(entry.type, withEntry(this.#registers.get(entry.type), entry));
    this.grow(1, ENTRY_WEIGHT + entry.payload.length);
  }

  remove(entry: Entry): void {
    const isOther = (other: Entry): boolean => other !== entry;
    if (entry.type === SET) {
      const elements = this.#elements!;
      const rest = elements.get(entry.field)!.filter(isOther);
      if (rest.length > 0) elements.set(entry.field, rest);
      else if (elements.size > 1) elements.delete(entry.field);
      else this.#elements = null;
    } else {
      const rest = this.#registers.get(entry.type)!.filter(isOther);
      if (rest.length > 0) this.#registers.set(entry.type, rest);
      else this.#registers.delete(entry.type);
    }
    this.grow(-1, -ENTRY_WEIGHT - entry.payload.length);
    this.#prune();
  }

  hold(type: LeafTag, sequence: Sequence): void {
    this.#sequences ??= new Map();
    this.#sequences.set(type, sequence);
  }

  /** Removes a sequence that has neither elements nor tombstones. */
  drop(type: LeafTag): void {
    this.#sequences?.delete(type);
    if (this.#sequences?.size === 0) this.#sequences = null;
    this.#prune();
  }

  /** Accounts for a change in a sequence's visible elements and bytes. Both may be negative. */
  lengthen(elements: number, bytes: number): void {
    this.grow(elements, elements * ELEMENT_WEIGHT + bytes);
  }

  grow(live: number, weight: number): void {
    this.#live += live;
    this.#weight += weight;
    this.#parent?.grow(live, weight);
  }

  #prune(): void {
    if (this.#parent === null || !this.#isEmpty()) return;
    const siblings = this.#parent.#children!;
    siblings.delete(this.#field);
    if (siblings.size === 0) this.#parent.#children = null;
    this.#parent.#prune();
  }

  #isEmpty(): boolean {
    return this.#registers.size === 0 && this.#elements === null && this.#sequences === null && this.#children === null;
  }

  /** Yields all entries and nonempty sequences of this node and its descendants. */
  *everything(): Generator<Entry | Sequence> {
    for (const entries of this.#registers.values()) yield* entries;
    for (const entries of this.#elements?.values() ?? []) yield* entries;
    for (const sequence of this.#sequences?.values() ?? []) if (sequence.length > 0) yield sequence;
    for (const child of this.#children?.values() ?? []) yield* child.everything();
  }

  /** Returns the types of the objects in this node. */
  types(): TypeTag[] {
    return TAGS.filter((tag) => this.has(tag));
  }
}

/** The index of all objects, by name and field path. */
export class ObjectTree {
  readonly #root = new ObjectNode(null, '');

  /** Returns the node at a path, or null if there is none. */
  find(name: string, path: readonly string[] = []): ObjectNode | null {
    let node = this.#root.child(name);
    for (const field of path) node = node?.child(field) ?? null;
    return node;
  }

  nodeFor({ name, path }: Address): ObjectNode {
    let node = this.#root.ensureChild(name);
    for (const field of path) node = node.ensureChild(field);
    return node;
  }

  names(): string[] {
    return [...this.#root.fields()].map(([name]) => name);
  }
}

function withEntry(entries: readonly Entry[] | undefined, entry: Entry): readonly Entry[] {
  if (entries === undefined) return [entry];
  return compareDots(entries.at(-1)!, entry) < 0 ? [...entries, entry] : [...entries, entry].sort(compareDots);
}
