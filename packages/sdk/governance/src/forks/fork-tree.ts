import type { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { compareBranches, type ChainBranch, type ForkStatus, type Replay, type Vertex } from './branch.ts';
import { MAX_HASH_LENGTH, VertexTree, type TreeLimits, type TreeRefusal } from './vertex-tree.ts';

/** The reason why a vertex was rejected. */
export type VertexRefusal = TreeRefusal | 'malformed' | 'too-old' | 'contradicts-final';

/** Memory limits for a chain, or for one author's vertices in a DAG. */
export interface ForkTreeLimits extends TreeLimits {
  /**
   * The number of finalized hashes kept, to distinguish an old vertex from one that conflicts with the finalized
   * prefix.
   * @default 256
   */
  readonly finalMemory: number;
}

const STATUSES: readonly ForkStatus[] = ['active', 'resolved', 'reconciled', 'failed'];

interface Fork {
  status: ForkStatus;
  /** The last vertex that all branches share. It is on the canonical chain. */
  readonly point: string;
  /** While the fork is `resolved`: the winning tip, and the tree version for which it was computed. */
  winner: string | null;
  version: number;
}

/**
 * All branches that descend from the last finalized vertex, one of which is canonical. Because they all descend from
 * it, none can conflict with it. There is a fork wherever a canonical vertex has more than one child.
 */
export class ForkTree {
  readonly #limits: ForkTreeLimits;
  #tree: VertexTree;
  readonly #canonical = new Map<number, string>();
  readonly #forks = new Map<number, Fork>();
  /** Maps each non-canonical vertex to the sequence number of the fork where its branch leaves the canonical chain. */
  readonly #forkByVertex = new Map<string, number>();
  /** Finalized hashes before the root, by sequence number, oldest first. */
  readonly #final = new Map<number, string>();
  #head: string;
  /** Counts the changes to vertices and weights, each of which may change a fork's winner. */
  #version = 0;

  constructor(root: Vertex, limits: ForkTreeLimits) {
    this.#limits = limits;
    this.#tree = new VertexTree(root, limits);
    this.#head = root.hash;
    this.#canonical.set(root.sequence, root.hash);
  }

  get #rootSequence(): number {
    return this.#tree.get(this.#tree.root).sequence;
  }

  get forkCount(): number {
    return this.#forks.size;
  }

  canonicalAt(sequence: number): string | null {
    return this.#canonical.get(sequence) ?? null;
  }

  /** Returns the finalized hash at a sequence number, or null if it is not remembered. */
  finalAt(sequence: number): string | null {
    return sequence === this.#rootSequence ? this.#tree.root : (this.#final.get(sequence) ?? null);
  }

  /** Returns the forks' sequence numbers in ascending order. */
  forks(): readonly number[] {
    return [...this.#forks.keys()].sort((a, b) => a - b);
  }

  /** Returns null if there is no such fork. A `resolved` fork is `active` again once a vertex or weight is added. */
  statusOf(sequence: number): ForkStatus | null {
    const fork = this.#forks.get(sequence);
    if (fork === undefined) return null;
    return fork.status === 'resolved' && fork.version !== this.#version ? 'active' : fork.status;
  }

  /** Returns the winning tip, or null if the fork is unresolved. For a reconciled fork, it is the current head. */
  winnerOf(sequence: number): string | null {
    const status = this.statusOf(sequence);
    if (status === 'reconciled') return this.#head;
    return status === 'resolved' ? this.#forks.get(sequence)!.winner : null;
  }

  /** Returns the sequence number of the fork that contains a non-canonical vertex, or null for any other vertex. */
  forkOf(hash: string): number | null {
    return this.#forkByVertex.get(hash) ?? null;
  }

  /** Adds a vertex in O(1). Returns `forked` if it starts or extends a non-canonical branch. */
  insert(vertex: Vertex): 'extended' | 'forked' | 'known' | VertexRefusal {
    if (this.#tree.has(vertex.hash)) return 'known';
    if (vertex.sequence <= this.#rootSequence) return this.#classifyOld(vertex);
    const refusal = this.#tree.insert(vertex);
    if (refusal !== null) return refusal;
    this.#version++;
    if (vertex.parent === this.#head) {
      this.#head = vertex.hash;
      this.#canonical.set(vertex.sequence, vertex.hash);
      return 'extended';
    }
    const forkSequence = this.#forkFor(vertex);
    this.#forkByVertex.set(vertex.hash, forkSequence);
    const fork = this.#forks.get(forkSequence);
    if (fork !== undefined) fork.status = 'active';
    else this.#forks.set(forkSequence, { status: 'active', point: vertex.parent, winner: null, version: 0 });
    return 'forked';
  }

  /** Returns the fork of a non-canonical vertex: its parent's fork, or else the sequence number after its parent's. */
  #forkFor({ parent }: Vertex): number {
    return this.#forkByVertex.get(parent) ?? this.#tree.get(parent).sequence + 1;
  }

  #classifyOld({ sequence, hash }: Vertex): 'known' | 'too-old' | 'contradicts-final' {
    const final = this.finalAt(sequence);
    if (final === null) return 'too-old';
    return final === hash ? 'known' : 'contradicts-final';
  }

  /** Adds a voter's weight to a vertex. */
  support(hash: string, weight: number): boolean {
    if (!this.#tree.support(hash, weight)) return false;
    this.#version++;
    const sequence = this.forkOf(hash);
    const fork = sequence === null ? undefined : this.#forks.get(sequence);
    if (fork !== undefined) fork.status = 'active';
    return true;
  }

  /** Returns a fork's branches, best first, or an empty list if there is no such fork. Takes O(branches * length). */
  branches(sequence: number): ChainBranch[] {
    const fork = this.#forks.get(sequence);
    if (fork === undefined) return [];
    return this.#tree
      .childrenOf(fork.point)
      .map((root) => this.#best(root))
      .sort(compareBranches);
  }

  #best(root: string): ChainBranch {
    const canonical = !this.#forkByVertex.has(root);
    let best: ChainBranch | null = null;
    for (const chain of this.#tree.chains(root)) {
      const branch = { root, ...chain, canonical };
      if (best === null || compareBranches(branch, best) < 0) best = branch;
    }
    return best!;
  }

  /** Chooses a fork's winner without switching to it. Returns null if there is no such fork. */
  resolve(sequence: number): ChainBranch | null {
    const fork = this.#forks.get(sequence);
    const [winner] = this.branches(sequence);
    if (fork === undefined || winner === undefined) return null;
    fork.status = winner.tip === this.#head ? 'reconciled' : 'resolved';
    fork.winner = winner.tip;
    fork.version = this.#version;
    return winner;
  }

  /** Switches to a fork's winner. Returns null if there is no such fork. */
  reconcile(sequence: number): Replay | null {
    const winner = this.resolve(sequence);
    if (winner === null) return null;
    const replay = this.#switchTo(winner.tip);
    this.#forks.get(sequence)!.status = 'reconciled';
    return replay;
  }

  /** Makes the chain that ends in `tip` the canonical one. */
  #switchTo(tip: string): Replay {
    const apply: string[] = [];
    let shared = tip;
    for (; this.#forkByVertex.has(shared); shared = this.#tree.get(shared).parent) apply.push(shared);
    apply.reverse();
    const rollback: string[] = [];
    for (let hash = this.#head; hash !== shared; hash = this.#tree.get(hash).parent) {
      rollback.push(hash);
      this.#canonical.delete(this.#tree.get(hash).sequence);
    }
    for (const hash of apply) this.#canonical.set(this.#tree.get(hash).sequence, hash);
    this.#head = tip;
    const { sequence } = this.#tree.get(shared);
    for (const after of this.#forks.keys()) if (after > sequence) this.#forks.delete(after);
    this.#recomputeForks(shared);
    return { rollback, apply };
  }

  /** Recomputes the forks that descend from a canonical vertex, and marks them as reconciled. */
  #recomputeForks(from: string): void {
    for (const { tip: hash } of this.#tree.chains(from)) {
      const vertex = this.#tree.get(hash);
      if (this.#canonical.get(vertex.sequence) !== hash) this.#forkByVertex.set(hash, this.#forkFor(vertex));
      else {
        this.#forkByVertex.delete(hash);
        if (this.#tree.childrenOf(hash).length > 1)
          this.#forks.set(vertex.sequence + 1, { status: 'reconciled', point: hash, winner: null, version: 0 });
      }
    }
  }

  /**
   * Makes a vertex and its ancestors final, and discards conflicting branches. Returns the steps to switch to its
   * branch.
   * @throws RangeError if the vertex is unknown.
   */
  finalize(hash: string): Replay {
    if (!this.#tree.has(hash))
      throw new RangeError(`Cannot finalize vertex "${hash}": it is unknown or conflicts with the finalized prefix.`);
    const replay = this.#forkByVertex.has(hash) ? this.#switchTo(this.#best(hash).tip) : { rollback: [], apply: [] };
    const { sequence } = this.#tree.get(hash);
    for (const old of this.#forks.keys()) if (old <= sequence) this.#forks.delete(old);
    for (const [old, final] of this.#canonical) {
      if (old >= sequence) continue;
      this.#canonical.delete(old);
      this.#remember(old, final);
    }
    for (const lost of this.#tree.reroot(hash)) this.#forkByVertex.delete(lost);
    return replay;
  }

  #remember(sequence: number, hash: string): void {
    this.#final.set(sequence, hash);
    if (this.#final.size <= this.#limits.finalMemory) return;
    for (const oldest of this.#final.keys()) {
      this.#final.delete(oldest);
      return;
    }
  }

  /** Discards the losing branches of reconciled forks below `before`. Returns the number of forks removed. */
  cleanup(before: number): number {
    let cleaned = 0;
    for (const [sequence, { status, point }] of this.#forks) {
      if (sequence >= before || status !== 'reconciled') continue;
      for (const child of this.#tree.childrenOf(point).filter((hash) => this.#forkByVertex.has(hash)))
        for (const lost of this.#tree.prune(child)) this.#forkByVertex.delete(lost);
      this.#forks.delete(sequence);
      cleaned++;
    }
    return cleaned;
  }

  /** Encodes the tree canonically. */
  write(writer: ByteWriter): void {
    this.#tree.write(writer);
    writer.string(this.#head).list(this.forks(), (w, sequence) => {
      const status = this.statusOf(sequence)!;
      w.varint(sequence).u8(STATUSES.indexOf(status));
      w.string(status === 'resolved' ? this.#forks.get(sequence)!.winner! : '');
    });
    writer.list([...this.#final], (w, [sequence, hash]) => void w.varint(sequence).string(hash));
  }

  /** Decodes a tree. Fails the reader and returns null if the input is malformed or exceeds the limits. */
  static read(reader: ByteReader, limits: ForkTreeLimits): ForkTree | null {
    const [root, ...rest] = VertexTree.readVertices(reader, limits);
    const head = reader.string(MAX_HASH_LENGTH);
    if (root === undefined) return null;
    const tree = new ForkTree(root, limits);
    for (const vertex of rest) {
      const taken = tree.insert(vertex);
      if (taken !== 'extended' && taken !== 'forked') reader.fail();
    }
    const isTip = reader.ok && tree.#tree.has(head) && tree.#tree.childrenOf(head).length === 0;
    if (isTip) tree.#switchTo(head);
    else reader.fail();
    tree.#readForks(reader);
    tree.#readFinal(reader);
    return reader.ok ? tree : null;
  }

  #readForks(reader: ByteReader): void {
    const read = reader.list(this.#limits.maxVertices, (r) => {
      return { sequence: r.varint(), status: STATUSES[r.u8()], winner: r.string(MAX_HASH_LENGTH) };
    });
    const found = this.forks();
    if (read.length !== found.length) reader.fail();
    for (const [i, { sequence, status, winner }] of read.entries()) {
      const fork = this.#forks.get(sequence);
      const hasWinner = winner !== '' && this.#tree.has(winner);
      const fits =
        sequence === found[i] && (hasWinner ? status === 'resolved' : status !== 'resolved' && winner === '');
      if (fork === undefined || status === undefined || status === 'failed' || !fits) reader.fail();
      else {
        fork.status = status;
        fork.winner = hasWinner ? winner : null;
        fork.version = this.#version;
      }
    }
  }

  #readFinal(reader: ByteReader): void {
    let previous = -1;
    reader.list(this.#limits.finalMemory, (r) => {
      const [sequence, hash] = [r.varint(), r.string(MAX_HASH_LENGTH)];
      if (sequence <= previous || sequence >= this.#rootSequence) r.fail();
      previous = sequence;
      this.#final.set(sequence, hash);
    });
  }

  clone(): ForkTree {
    const copy = new ForkTree(this.#tree.get(this.#tree.root), this.#limits);
    copy.#tree = this.#tree.clone();
    copy.#canonical.clear();
    for (const [sequence, hash] of this.#canonical) copy.#canonical.set(sequence, hash);
    for (const [sequence, fork] of this.#forks) copy.#forks.set(sequence, { ...fork });
    for (const [hash, forkSequence] of this.#forkByVertex) copy.#forkByVertex.set(hash, forkSequence);
    for (const [sequence, hash] of this.#final) copy.#final.set(sequence, hash);
    copy.#head = this.#head;
    copy.#version = this.#version;
    return copy;
  }
}
