import { SortedKeys } from '@hypersync/consensus-kit';
import { compareDots } from './dots.ts';
import { isReset, type Entry } from './entry.ts';
import { isSequence, MAP, SET, TAGS, TEXT, type Address, type TypeTag } from './address.ts';
import type { Sequence } from './sequence/sequence.ts';

/** Entries sorted by dot. There is usually one, which then needs no array. */
type Entries = Entry | readonly Entry[];

/** What a node holds besides counters and registers. */
interface Containers {
  elements: Map<string, Entries> | null;
  children: Map<string, ObjectNode> | null;
  text: Sequence | null;
  list: Sequence | null;
}

const NOTHING: readonly Entry[] = [];

/** Weight of an entry and of a sequence element, in addition to the payload. */
const ENTRY_WEIGHT = 1_024;
const ELEMENT_WEIGHT = 64;

/** A top-level name or a map field. Holds one object per type, and the nested fields. Only `ObjectTree` changes it. */
export class ObjectNode {
  /** The entries of counters and registers. */
  scalars: Entries = NOTHING;
  containers: Containers | null = null;
  /** Approximate cost in bytes of encoding this node and its descendants; 0 if they have no value. */
  weight = 0;

  /** Whether this node holds an object of the type. */
  has(type: TypeTag): boolean {
    if (type === MAP) return this.containers !== null && !this.fields().next().done;
    if (type === SET) return (this.containers?.elements?.size ?? 0) > 0;
    if (isSequence(type)) return (this.sequence(type)?.length ?? 0) > 0;
    return listOf(this.scalars).some((entry) => entry.type === type && !isReset(entry));
  }

  /** Returns the types of the objects in this node. */
  types(): TypeTag[] {
    if (this.weight === 0) return [];
    if (this.containers === null && isSingle(this.scalars)) return [this.scalars.type];
    return TAGS.filter((tag) => this.has(tag));
  }

  /** Returns the entries of a counter, including its resets, or of a register. They are sorted by dot. */
  entries(type: TypeTag): readonly Entry[] {
    return listOf(this.scalars).filter((entry) => entry.type === type);
  }

  /** Returns the elements of the set in UTF-16 order. */
  elements(): string[] {
    return [...(this.containers?.elements?.keys() ?? [])].sort();
  }

  /** Returns the live adds of a set element. */
  addsOf(element: string): readonly Entry[] {
    return listOf(this.containers?.elements?.get(element));
  }

  sequence(type: TypeTag): Sequence | null {
    return this.containers?.[slotOf(type)] ?? null;
  }

  /** Yields the nonempty fields. */
  *fields(): Generator<readonly [string, ObjectNode]> {
    for (const pair of this.containers?.children ?? []) if (pair[1].weight > 0) yield pair;
  }

  /** Returns the nonempty fields in UTF-16 order. */
  sortedFields(): (readonly [string, ObjectNode])[] {
    return [...this.fields()].sort((a, b) => (a[0] < b[0] ? -1 : 1));
  }

  child(field: string): ObjectNode | null {
    return this.containers?.children?.get(field) ?? null;
  }

  /** Yields the entries and sequences that make up the objects of these types, at any depth. */
  *everything(types: readonly TypeTag[] = this.types()): Generator<Entry | Sequence> {
    for (const type of types) {
      if (!this.has(type)) continue;
      if (type === MAP) for (const [, child] of this.fields()) yield* child.everything();
      else if (type === SET) for (const adds of this.containers!.elements!.values()) yield* listOf(adds);
      else if (isSequence(type)) yield this.sequence(type)!;
      else yield* this.entries(type).filter((entry) => !isReset(entry));
    }
  }
}

/** Tells the entries from the sequences in the output of `ObjectNode.everything`. */
export function isEntry(part: Entry | Sequence): part is Entry {
  return 'payload' in part;
}

/** The index of all objects, by name and field path. */
export class ObjectTree {
  /** The names that have a value. */
  readonly keys = new SortedKeys();
  readonly #byName = new Map<string, ObjectNode>();
  #collections = 0;

  /** Number of sets and maps. */
  get collections(): number {
    return this.#collections;
  }

  /** Returns the node at a path, or null if there is none. */
  find(name: string, path: readonly string[] = []): ObjectNode | null {
    let node = this.#byName.get(name) ?? null;
    for (const field of path) node = node?.child(field) ?? null;
    return node;
  }

  /** Returns the names that have a value, oldest first. */
  names(): string[] {
    return [...this.#byName.keys()].filter((name) => this.#byName.get(name)!.weight > 0);
  }

  add(entry: Entry): void {
    const node = this.#grow(entry, weightOf(entry));
    if (entry.type === SET) {
      const containers = ensureContainers(node);
      containers.elements ??= this.#createCollection();
      containers.elements.set(entry.field, withEntry(node.addsOf(entry.field), entry));
    } else node.scalars = withEntry(listOf(node.scalars), entry);
  }

  remove(entry: Entry): void {
    const node = this.#grow(entry, -weightOf(entry));
    if (entry.type === SET) {
      const elements = node.containers!.elements!;
      const rest = withoutEntry(node.addsOf(entry.field), entry);
      if (rest === NOTHING) elements.delete(entry.field);
      else elements.set(entry.field, rest);
    } else node.scalars = withoutEntry(listOf(node.scalars), entry);
    this.#prune(this.#byName, entry.name, entry.path);
  }

  hold(sequence: Sequence): void {
    ensureContainers(this.#grow(sequence.address, 0))[slotOf(sequence.address.type)] = sequence;
  }

  /** Removes a sequence that has neither elements nor tombstones. */
  drop({ name, path, type }: Address): void {
    this.find(name, path)!.containers![slotOf(type)] = null;
    this.#prune(this.#byName, name, path);
  }

  /** Accounts for a change in a sequence's visible elements and bytes. Both may be negative. */
  lengthen(address: Address, elements: number, bytes: number): void {
    this.#grow(address, elements * ELEMENT_WEIGHT + bytes);
  }

  /** Adds weight to the nodes along a path, creating them as necessary, and returns the last one. */
  #grow({ name, path }: Address, weight: number): ObjectNode {
    let node = ensureNode(this.#byName, name);
    if (node.weight === 0 && weight > 0) this.keys.add(name);
    node.weight += weight;
    if (node.weight === 0 && weight < 0) this.keys.delete(name);
    for (const field of path) {
      const containers = ensureContainers(node);
      containers.children ??= this.#createCollection();
      node = ensureNode(containers.children, field);
      node.weight += weight;
    }
    return node;
  }

  #createCollection<T>(): Map<string, T> {
    this.#collections++;
    return new Map();
  }

  /** Removes the empty collections and nodes along a path. */
  #prune(siblings: Map<string, ObjectNode>, field: string, below: readonly string[]): void {
    const node = siblings.get(field)!;
    const { containers } = node;
    if (containers !== null) {
      if (below.length > 0) this.#prune(containers.children!, below[0]!, below.slice(1));
      for (const slot of ['elements', 'children'] as const) {
        if (containers[slot]?.size !== 0) continue;
        containers[slot] = null;
        this.#collections--;
      }
      if ((containers.elements ?? containers.children ?? containers.text ?? containers.list) !== null) return;
      node.containers = null;
    }
    if (node.scalars === NOTHING) siblings.delete(field);
  }
}

function ensureNode(siblings: Map<string, ObjectNode>, field: string): ObjectNode {
  const found = siblings.get(field);
  if (found !== undefined) return found;
  const node = new ObjectNode();
  siblings.set(field, node);
  return node;
}

function ensureContainers(node: ObjectNode): Containers {
  node.containers ??= { elements: null, children: null, text: null, list: null };
  return node.containers;
}

function slotOf(type: TypeTag): 'text' | 'list' {
  return type === TEXT ? 'text' : 'list';
}

function weightOf(entry: Entry): number {
  return isReset(entry) ? 0 : ENTRY_WEIGHT + entry.payload.length;
}

function isSingle(entries: Entries): entries is Entry {
  return 'type' in entries;
}

function listOf(entries: Entries = NOTHING): readonly Entry[] {
  return isSingle(entries) ? [entries] : entries;
}

function withEntry(entries: readonly Entry[], entry: Entry): Entries {
  if (entries.length === 0) return entry;
  return compareDots(entries.at(-1)!, entry) < 0 ? [...entries, entry] : [...entries, entry].sort(compareDots);
}

function withoutEntry(entries: readonly Entry[], entry: Entry): Entries {
  const rest = entries.filter((other) => other !== entry);
  return rest.length > 1 ? rest : (rest[0] ?? NOTHING);
}
