import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, type StateWriter } from '@hypersync/consensus-kit';
import { Durations, type Metric, type Stopwatch } from '../metrics.ts';
import type { ForkInfo, Replay, Vertex } from './branch.ts';
import { ForkTree, type ForkTreeLimits, type VertexRefusal } from './fork-tree.ts';
import { isVertex, MAX_AUTHOR_LENGTH, MAX_HASH_LENGTH } from './vertex-tree.ts';

export interface ForkDetectorOptions {
  /**
   * The structure of the history.
   *
   * - `chain`: Two vertices with the same parent are a fork.
   * - `dag`: Each author has its own chain, which starts at round 1. Two of its vertices with the same parent are a
   *   fork.
   */
  readonly layout: 'chain' | 'dag';
  /** The first block. Required for a chain and ignored for a DAG. */
  readonly root?: Vertex;
  /** `maxLanes` limits the number of authors in a DAG and defaults to 4096. The other limits apply per author. */
  readonly limits?: Partial<ForkTreeLimits & { readonly maxLanes: number }>;
  readonly stopwatch?: Stopwatch;
}

/** The result of `ForkDetector.addVertex`. */
export interface VertexOutcome {
  readonly kind: 'extended' | 'forked' | 'known' | VertexRefusal;
  /** The sequence number of the fork that the vertex is in, or null if it is on the canonical chain or was rejected. */
  readonly fork: number | null;
}

const DEFAULT_LIMITS = { maxVertices: 65_536, maxBranches: 16, finalMemory: 256, maxLanes: 4096 };
const VERSION = 1;
const MAX_FAILED = 256;
/** The key of a chain's only tree. A DAG has a tree for each author, under the author's ID. */
const CHAIN = '';

const FORK_DETECTOR_OPTIONS: OptionRules<ForkDetectorOptions> = {
  layout: ['chain', 'dag'],
  root: 'object?',
  limits: { maxVertices: 'number?', maxBranches: 'number?', finalMemory: 'number?', maxLanes: 'number?' },
  stopwatch: 'function?',
};

/**
 * Detects forks in a chain or DAG and chooses a branch: the longest, then the heaviest, then the one with the lowest
 * hash. It never overrides a finalized vertex.
 *
 * Use it as the fork choice rule of a protocol without finality. With a mechanism that has finality, use it only to
 * collect evidence. The caller verifies vertices. The same set of vertices gives the same result in any order
 * that puts parents first, unless a limit rejects a vertex. The limits bound memory use, and keep the vertices that
 * arrived first. For example, a vertex can have only two children by the same author.
 */
export class ForkDetector {
  readonly #options: ForkDetectorOptions;
  readonly #limits: ForkTreeLimits & { readonly maxLanes: number };
  #trees = new Map<string, ForkTree>();
  /** Forks caused by vertices that conflict with the finalized prefix. */
  #failed: ForkInfo[] = [];
  readonly #durations: Durations;
  #detected = 0;
  #resolved = 0;
  #failures = 0;

  /** @throws RangeError if a chain has no valid root or a limit is out of range. */
  constructor(options: ForkDetectorOptions) {
    assertOptions('ForkDetector', options, FORK_DETECTOR_OPTIONS);
    this.#options = options;
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits };
    for (const [key, value] of Object.entries(this.#limits)) {
      if (!Number.isInteger(value) || value < 1 || value > 1 << 20)
        throw new RangeError(`forks.${key} must be an integer from 1 to ${1 << 20}, not ${value}.`);
    }
    this.#durations = new Durations(options.stopwatch ?? null);
    if (options.layout === 'dag') return;
    if (options.root === undefined || !isVertex(options.root))
      throw new RangeError('forks.root must be a valid vertex when the layout is "chain".');
    this.#trees.set(CHAIN, new ForkTree(options.root, this.#limits));
  }

  #treeOf(author: NodeId | null): ForkTree | null {
    return this.#trees.get(this.#options.layout === 'chain' ? CHAIN : (author ?? '')) ?? null;
  }

  /** Adds a vertex in O(1). If the result is `unknown-parent`, add the parent and retry. */
  addVertex(vertex: Vertex): VertexOutcome {
    if (!isVertex(vertex)) return { kind: 'malformed', fork: null };
    const tree = this.#treeOf(vertex.author) ?? this.#createTree(vertex.author);
    if (tree === null) return { kind: 'full', fork: null };
    const before = tree.forkCount;
    const kind = tree.insert(vertex);
    if (tree.forkCount > before) this.#detected++;
    if (kind === 'contradicts-final') this.#fail(tree, vertex);
    return { kind, fork: tree.forkOf(vertex.hash) };
  }

  /** Returns null if the layout is one chain, the author is unnamed, or there are too many authors. */
  #createTree(author: NodeId): ForkTree | null {
    if (this.#options.layout === 'chain' || author === '' || this.#trees.size >= this.#limits.maxLanes) return null;
    const tree = new ForkTree({ hash: '', parent: '', sequence: 0, author, weight: 0 }, this.#limits);
    this.#trees.set(author, tree);
    return tree;
  }

  #fail(tree: ForkTree, { sequence, author }: Vertex): void {
    this.#failures++;
    const known = this.#failed.some((info) => info.sequence === sequence && info.author === author);
    if (known || this.#failed.length >= MAX_FAILED) return;
    this.#failed.push({ sequence, author, status: 'failed', branches: [], winner: tree.finalAt(sequence) });
  }

  /**
   * Adds two vertices that are reported to conflict and returns their fork. Returns null if they are identical, do not
   * both have this sequence number, or cause no fork (for example because one was rejected).
   */
  detectFork(sequence: number, first: Vertex, second: Vertex): ForkInfo | null {
    if (first.sequence !== sequence || second.sequence !== sequence || first.hash === second.hash) return null;
    const outcomes = [this.addVertex(first), this.addVertex(second)];
    if (outcomes.some(({ kind }) => kind === 'contradicts-final'))
      return this.#failed.find((info) => info.sequence === sequence) ?? null;
    const at = outcomes.find(({ fork }) => fork !== null)?.fork;
    return at === undefined || at === null ? null : this.getFork(at, first.author);
  }

  /**
   * Adds a voter's weight to a vertex. The caller must count each voter once. Returns false if the vertex is unknown or
   * the weight is out of range.
   */
  support(hash: string, weight: number, author: NodeId | null = null): boolean {
    return this.#treeOf(author)?.support(hash, weight) ?? false;
  }

  /**
   * Chooses a fork's winner without switching to it. Returns null if there is no such fork. Takes O(branches * length).
   */
  resolveFork(sequence: number, author: NodeId | null = null): ForkInfo | null {
    const tree = this.#treeOf(author);
    if (tree === null) return null;
    const wasActive = tree.statusOf(sequence) === 'active';
    const winner = this.#durations.time(() => tree.resolve(sequence));
    if (winner !== null && wasActive) this.#resolved++;
    return winner === null ? null : this.getFork(sequence, author);
  }

  /**
   * Switches to a fork's winner and returns what the application must undo and apply, or null if there is no such fork.
   */
  reconcileChain(sequence: number, author: NodeId | null = null): Replay | null {
    return this.resolveFork(sequence, author) === null ? null : this.#treeOf(author)!.reconcile(sequence);
  }

  /** Returns the canonical or remembered finalized hash at a sequence number, or null. Takes O(1). */
  getCanonical(sequence: number, author: NodeId | null = null): string | null {
    const tree = this.#treeOf(author);
    return tree?.canonicalAt(sequence) ?? tree?.finalAt(sequence) ?? null;
  }

  /**
   * Makes a vertex and its ancestors final, regardless of the length of other branches.
   * @returns The steps to switch to the vertex's branch, which are empty if it was already canonical.
   * @throws RangeError if the vertex is unknown.
   */
  finalize(hash: string, author: NodeId | null = null): Replay {
    const tree = this.#treeOf(author);
    if (tree === null) throw new RangeError(`The fork detector has no vertices from author "${author}".`);
    return tree.finalize(hash);
  }

  /**
   * Discards failed forks, and the losing branches of reconciled forks, below `before`. Returns the number of forks
   * removed.
   */
  cleanup(before: number): number {
    let cleaned = 0;
    for (const tree of this.#trees.values()) cleaned += tree.cleanup(before);
    const kept = this.#failed.filter(({ sequence }) => sequence >= before);
    cleaned += this.#failed.length - kept.length;
    this.#failed = kept;
    return cleaned;
  }

  /** Returns the fork at a sequence number, or null if there is none. */
  getFork(sequence: number, author: NodeId | null = null): ForkInfo | null {
    const tree = this.#treeOf(author);
    const status = tree?.statusOf(sequence) ?? null;
    if (tree === null || status === null) return null;
    const owner = this.#options.layout === 'chain' ? null : author;
    return { sequence, author: owner, status, branches: tree.branches(sequence), winner: tree.winnerOf(sequence) };
  }

  /** Returns all known forks by author and then sequence number, followed by the failed ones. */
  forks(): readonly ForkInfo[] {
    const all: ForkInfo[] = [];
    for (const [key, tree] of [...this.#trees].sort(([a], [b]) => (a < b ? -1 : 1))) {
      for (const sequence of tree.forks()) all.push(this.getFork(sequence, key)!);
    }
    return [...all, ...this.#failed];
  }

  metrics(): readonly Metric[] {
    let active = 0;
    for (const tree of this.#trees.values())
      active += tree.forks().filter((sequence) => tree.statusOf(sequence) === 'active').length;
    const counter = (name: string, help: string, value: number): Metric => ({ name, type: 'counter', help, value });
    return [
      counter('fork_detector_forks_detected_total', 'Number of forks detected.', this.#detected),
      counter('fork_detector_forks_resolved_total', 'Number of forks for which a winner was chosen.', this.#resolved),
      counter(
        'fork_detector_forks_failed_total',
        'Number of vertices that conflicted with the finalized prefix.',
        this.#failures,
      ),
      { name: 'fork_detector_active_forks', type: 'gauge', help: 'Number of unresolved forks.', value: active },
      {
        name: 'fork_detector_resolution_duration_seconds',
        type: 'histogram',
        help: 'Time taken to choose the winner of a fork, in seconds.',
        value: this.#durations.distribution(),
      },
    ];
  }

  /** Encodes the state canonically, without the metric counters. */
  encode(): Uint8Array {
    const trees = [...this.#trees].sort(([a], [b]) => (a < b ? -1 : 1));
    const writer = new ByteWriter(4096).u8(VERSION);
    writer.list(trees, (w, [key, tree]) => {
      w.string(key);
      tree.write(w);
    });
    return writer
      .list(this.#failed, (w, { sequence, author, winner }) => {
        w.varint(sequence)
          .string(author ?? '')
          .string(winner ?? '');
      })
      .finish();
  }

  /**
   * Restores the state from `encode`. Returns false and changes nothing if the bytes are malformed, are for another
   * layout or exceed the limits.
   */
  restore(bytes: Uint8Array): boolean {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== VERSION) reader.fail();
    const trees = new Map<string, ForkTree>();
    let previous: string | null = null;
    reader.list(this.#limits.maxLanes, (r) => {
      const key = r.string(MAX_AUTHOR_LENGTH);
      const tree = ForkTree.read(r, this.#limits);
      if (
        tree === null ||
        (previous !== null && key <= previous) ||
        (key === CHAIN) !== (this.#options.layout === 'chain')
      )
        r.fail();
      else trees.set(key, tree);
      previous = key;
    });
    const failed = reader.list(MAX_FAILED, (r): ForkInfo => {
      const [sequence, author, winner] = [r.varint(), r.string(MAX_AUTHOR_LENGTH), r.string(MAX_HASH_LENGTH)];
      return { sequence, author, status: 'failed', branches: [], winner: winner === '' ? null : winner };
    });
    if (!reader.done() || (this.#options.layout === 'chain' && trees.size !== 1)) return false;
    this.#trees = trees;
    this.#failed = failed;
    return true;
  }

  clone(): ForkDetector {
    const copy = new ForkDetector(this.#options);
    copy.#trees = new Map([...this.#trees].map(([key, tree]) => [key, tree.clone()]));
    copy.#failed = [...this.#failed];
    copy.#detected = this.#detected;
    copy.#resolved = this.#resolved;
    copy.#failures = this.#failures;
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.bytes(this.encode()).data([this.#detected, this.#resolved, this.#failures]);
  }
}
