import { encodeUtf8, type ByteReader, type ByteWriter } from '@hypersync/consensus-kit';
import type { Vertex } from './branch.ts';

/** The memory limits of a `VertexTree`. */
export interface TreeLimits {
  /**
   * Maximum number of vertices held.
   * @default 65536
   */
  readonly maxVertices: number;
  /**
   * Maximum number of children of one vertex.
   * @default 16
   */
  readonly maxBranches: number;
}

/** The reason why a `VertexTree` rejected a vertex. */
export type TreeRefusal = 'unknown-parent' | 'bad-sequence' | 'too-many-branches' | 'full';

/** Maximum children of one vertex by the same author. Two already prove equivocation. */
const PER_AUTHOR = 2;
const MAX_WEIGHT = 2 ** 32 - 1;
export const MAX_HASH_LENGTH = 128;
export const MAX_AUTHOR_LENGTH = 64;

/** Most vertices have one child, so the first child is stored without allocating a list. */
interface TreeNode {
  readonly vertex: Vertex;
  weight: number;
  child: string | null;
  others: string[] | null;
}

/** Vertices that descend from one root, with their weights. */
export class VertexTree {
  readonly #limits: TreeLimits;
  readonly #nodes = new Map<string, TreeNode>();
  root: string;

  constructor(root: Vertex, limits: TreeLimits) {
    this.#limits = limits;
    this.root = root.hash;
    this.#nodes.set(root.hash, { vertex: root, weight: root.weight, child: null, others: null });
  }

  has(hash: string): boolean {
    return this.#nodes.has(hash);
  }

  /** Returns a vertex. Throws a RangeError if it is unknown, so callers check `has` first. */
  get(hash: string): Vertex {
    return this.#node(hash).vertex;
  }

  childrenOf(hash: string): readonly string[] {
    const { child, others } = this.#node(hash);
    return child === null ? [] : [child, ...(others ?? [])];
  }

  #setChildren(hash: string, children: readonly string[]): void {
    const node = this.#node(hash);
    node.child = children[0] ?? null;
    node.others = children.length > 1 ? children.slice(1) : null;
  }

  #node(hash: string): TreeNode {
    const node = this.#nodes.get(hash);
    if (node === undefined) throw new RangeError(`Vertex "${hash}" is not in the tree.`);
    return node;
  }

  /** Adds a vertex, in time linear in its bounded number of siblings. Returns the reason for a rejection, or null. */
  insert(vertex: Vertex): TreeRefusal | null {
    const parent = this.#nodes.get(vertex.parent);
    if (parent === undefined) return 'unknown-parent';
    if (vertex.sequence <= parent.vertex.sequence) return 'bad-sequence';
    if (this.#nodes.size >= this.#limits.maxVertices) return 'full';
    const siblings = parent.child === null ? [] : this.childrenOf(vertex.parent);
    if (siblings.length >= this.#limits.maxBranches) return 'too-many-branches';
    const own = siblings.filter((hash) => this.#node(hash).vertex.author === vertex.author);
    if (own.length >= PER_AUTHOR) return 'too-many-branches';
    if (parent.child === null) parent.child = vertex.hash;
    else if (parent.others === null) parent.others = [vertex.hash];
    else parent.others.push(vertex.hash);
    this.#nodes.set(vertex.hash, { vertex, weight: vertex.weight, child: null, others: null });
    return null;
  }

  /** Adds weight to a vertex. Returns false if the vertex is unknown or the weight is out of range. */
  support(hash: string, weight: number): boolean {
    const node = this.#nodes.get(hash);
    if (node === undefined || !isWeight(weight) || node.weight + weight > MAX_WEIGHT) return false;
    node.weight += weight;
    return true;
  }

  /** Yields the tip, length and weight of the chain from `from` to itself and to each descendant, in linear time. */
  *chains(from: string): Generator<{ readonly tip: string; readonly length: number; readonly weight: number }> {
    const open = [{ tip: from, length: 1, weight: this.#node(from).weight }];
    for (let at = open.pop(); at !== undefined; at = open.pop()) {
      yield at;
      for (const tip of this.childrenOf(at.tip))
        open.push({ tip, length: at.length + 1, weight: at.weight + this.#node(tip).weight });
    }
  }

  /** Removes a non-root vertex and its descendants. Returns the removed hashes. */
  prune(hash: string): string[] {
    const lost = [...this.chains(hash)].map(({ tip }) => tip);
    const { parent } = this.get(hash);
    const left = this.childrenOf(parent).filter((child) => child !== hash);
    this.#setChildren(parent, left);
    for (const gone of lost) this.#nodes.delete(gone);
    return lost;
  }

  /** Makes a vertex the root and removes everything that does not descend from it. Returns the removed hashes. */
  reroot(hash: string): string[] {
    const kept = new Set([...this.chains(hash)].map(({ tip }) => tip));
    const lost = [...this.#nodes.keys()].filter((other) => !kept.has(other));
    for (const gone of lost) this.#nodes.delete(gone);
    this.root = hash;
    return lost;
  }

  /** Encodes the tree canonically, sorted by sequence number and hash, so that parents precede children. */
  write(writer: ByteWriter): void {
    const nodes = [...this.#nodes.values()].sort((a, b) => compareVertices(a.vertex, b.vertex));
    writer.list(nodes, (w, { vertex: { hash, parent, sequence, author }, weight }) => {
      w.string(hash).string(parent).varint(sequence).string(author).varint(weight);
    });
  }

  /**
   * Decodes the vertices from `write`. Fails the reader and returns an empty list if they are invalid or out of order.
   */
  static readVertices(reader: ByteReader, limits: TreeLimits): readonly Vertex[] {
    const vertices = reader.list(limits.maxVertices, (r): Vertex => {
      const [hash, parent, sequence] = [r.string(MAX_HASH_LENGTH), r.string(MAX_HASH_LENGTH), r.varint()];
      return { hash, parent, sequence, author: r.string(MAX_AUTHOR_LENGTH), weight: r.varint(MAX_WEIGHT) };
    });
    const [, ...rest] = vertices;
    const isOrdered = rest.every((vertex, i) => isVertex(vertex) && compareVertices(vertices[i]!, vertex) < 0);
    if (vertices.length === 0 || !isOrdered) reader.fail();
    return reader.ok ? vertices : [];
  }

  clone(): VertexTree {
    const copy = new VertexTree(this.get(this.root), this.#limits);
    for (const [hash, node] of this.#nodes) {
      const others = node.others === null ? null : [...node.others];
      copy.#nodes.set(hash, { ...node, others });
    }
    return copy;
  }
}

function compareVertices(a: Vertex, b: Vertex): number {
  return a.sequence - b.sequence || (a.hash < b.hash ? -1 : 1);
}

/** Whether all fields of a vertex are within their limits. Names are measured in UTF-8, as they are saved. */
export function isVertex({ hash, parent, sequence, author, weight }: Vertex): boolean {
  const namesFit =
    hash.length > 0 &&
    encodeUtf8(hash).length <= MAX_HASH_LENGTH &&
    encodeUtf8(parent).length <= MAX_HASH_LENGTH &&
    encodeUtf8(author).length <= MAX_AUTHOR_LENGTH;
  return namesFit && Number.isSafeInteger(sequence) && sequence >= 0 && isWeight(weight);
}

function isWeight(weight: number): boolean {
  return Number.isInteger(weight) && weight >= 0 && weight <= MAX_WEIGHT;
}
