import { type StateWriter, type Vector, sameBytes } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { KeyedSet, PeerRows } from '../keyed-set.ts';
import { compareAnswer, isWellFormed, type Answer, type Range, type Summary, type Wanted } from './range-diff.ts';
import { compareVersions, leafHash, rowBytes, writeRow, type Row } from '../row.ts';
import { rootHash, rowsOf, type Tree } from '../search-tree.ts';
import { changesBetween } from '../verification/set-proofs.ts';

/** Maximum ranges and keys per request. One request carries both, so a repair takes about one round per level. */
const RANGES_PER_ASK = 256;
const KEYS_PER_ASK = 256;
/** Retry intervals without a reply after which the peer is presumed to have crashed or dropped the tree. */
const MAX_SILENCE = 20;
/** Cap of the exponential backoff, in retry intervals. The backoff accommodates slow links. */
const LONGEST_WAIT = 8;

/** A repair request for some key ranges and some single rows. */
export interface Ask {
  /** Sequence number of the request. The answer echoes it, so that duplicates are ignored. */
  readonly number: number;
  readonly ranges: readonly Range[];
  readonly keys: readonly string[];
}

/** A request together with the hashes that its answer must match. */
export interface Asked {
  readonly number: number;
  readonly ranges: readonly Wanted[];
  readonly keys: readonly Summary[];
}

/**
 * Fetches the rows that a peer has and this member is missing, by ordered range diff against one snapshot of the peer's
 * tree. Every page and row is verified against its parent's hash, starting from the offered root. Rows are staged and
 * applied together with the peer's vector at the end, because a partial result would match no vector.
 */
export class PullSession {
  readonly peer: number;
  readonly root: Uint8Array;
  readonly vector: Vector;
  readonly #maxBytes: number;
  #ranges: readonly Wanted[];
  #keys: readonly Summary[] = [];
  #asked: Asked = { number: 0, ranges: [], keys: [] };
  /** For a causal set, the local tree at the first answer. All answers are compared with it. */
  #base: { readonly tree: Tree } | null = null;
  #staged = new Map<string, Row | null>();
  #bytes = 0;
  #heard: Micros;
  /** When the last request was sent. It is repeated after `#wait` retry intervals. */
  #askedAt: Micros;
  #wait = 1;

  constructor(now: Micros, peer: number, root: Uint8Array, vector: Vector, maxBytes: number) {
    this.peer = peer;
    this.root = root;
    this.vector = vector;
    this.#maxBytes = maxBytes;
    this.#heard = now;
    this.#askedAt = now;
    this.#ranges = [{ low: null, high: null, mode: 'page', hash: root, begun: null }];
  }

  /** Builds the next request; call it after every answer. Takes the deepest ranges first to keep the backlog small. */
  takeNextAsk(): Ask {
    const keys = this.#keys.slice(0, KEYS_PER_ASK);
    const ranges = this.#ranges.slice(-RANGES_PER_ASK);
    this.#keys = this.#keys.slice(keys.length);
    this.#ranges = this.#ranges.slice(0, this.#ranges.length - ranges.length);
    this.#asked = { number: this.#asked.number + 1, ranges, keys };
    return this.lastAsk();
  }

  /** Returns the last request for a retry. It keeps its number, because the answer may still be in flight. */
  lastAsk(): Ask {
    const { number, ranges, keys } = this.#asked;
    return {
      number,
      ranges: ranges.map(({ low, high, mode }) => ({ low, high, mode })),
      keys: keys.map(({ key }) => key),
    };
  }

  /** The last request, for inspection. */
  get asked(): Asked {
    return this.#asked;
  }

  /** Whether `number` identifies the outstanding request. */
  awaits(number: number): boolean {
    return number === this.#asked.number;
  }

  /**
   * Processes the answer to the last request and requeues what it leaves open. Returns false if the repair must be
   * aborted: the answer fails verification, makes no progress or exceeds the size limit.
   */
  receive(now: Micros, set: KeyedSet, answers: readonly Answer[], rows: readonly Row[]): boolean {
    const { number, ranges, keys } = this.#asked;
    if (set.isCausal) this.#base ??= { tree: set.tree };
    const { tree } = this.#base ?? set;
    const open = new Set(ranges);
    const more: Wanted[] = [];
    const wanted: Summary[] = [];
    for (const answer of answers) {
      const range = ranges.find((asked) => isAnswer(asked, answer) && open.has(asked));
      if (range === undefined) continue;
      if (!isWellFormed(answer)) return false;
      open.delete(range);
      const differences = compareAnswer(tree, range, answer, set.isCausal);
      if (differences === null) return false;
      for (const part of differences.surplus ?? []) for (const { key } of rowsOf(part)) this.#staged.set(key, null);
      more.push(...differences.ranges);
      wanted.push(...differences.keys);
      if (answer.mode === 'rows') for (const row of answer.rows) this.#stage(row);
    }
    const missing = new Map(keys.map((summary) => [summary.key, summary]));
    for (const row of rows) {
      const summary = missing.get(row.key);
      if (summary === undefined) continue;
      if (compareVersions(row, summary) !== 0 || !sameBytes(leafHash(row), summary.hash)) return false;
      missing.delete(row.key);
      this.#stage(row);
    }
    if (open.size === ranges.length && missing.size === keys.length) return false;
    this.#ranges = [...this.#ranges, ...open, ...more];
    this.#keys = [...this.#keys, ...missing.values(), ...wanted];
    this.#asked = { number, ranges: [], keys: [] };
    this.#heard = now;
    this.#askedAt = now;
    this.#wait = 1;
    return this.#bytes <= this.#maxBytes;
  }

  #stage(row: Row): void {
    const before = this.#staged.get(row.key);
    this.#bytes += rowBytes(row) - (before ? rowBytes(before) : 0);
    this.#staged.set(row.key, row);
  }

  /** Whether all differing ranges and keys have been fetched. */
  get complete(): boolean {
    const { ranges, keys } = this.#asked;
    return this.#ranges.length + this.#keys.length + ranges.length + keys.length === 0;
  }

  /**
   * Ends a complete repair, and returns the peer's rows wherever they may differ from the local `tree`. That tree may
   * have changed since `#base` was taken. At a changed key that was not staged, the peer has what `#base` has.
   */
  finish(tree: Tree): PeerRows {
    const undone = this.#base === null ? [] : changesBetween(tree, this.#base.tree);
    for (const { key, row } of undone) if (!this.#staged.has(key)) this.#staged.set(key, row);
    return this.#staged;
  }

  /** The tree that answers are compared with, if it is fixed, for inspection. */
  get base(): Tree | undefined {
    return this.#base?.tree;
  }

  /** Returns 'ask' if the last request should be retried, 'dead' if the peer has timed out, and otherwise null. */
  pollRetry(now: Micros, retryInterval: Micros): 'ask' | 'dead' | null {
    if (now < this.deadline(retryInterval)) return null;
    if (now >= this.#heard + MAX_SILENCE * retryInterval) return 'dead';
    this.#askedAt = now;
    this.#wait = Math.min(2 * this.#wait, LONGEST_WAIT);
    return 'ask';
  }

  deadline(retryInterval: Micros): Micros {
    return Math.min(this.#askedAt + this.#wait * retryInterval, this.#heard + MAX_SILENCE * retryInterval);
  }

  clone(): PullSession {
    const copy = new PullSession(this.#heard, this.peer, this.root, this.vector, this.#maxBytes);
    copy.#ranges = this.#ranges;
    copy.#base = this.#base;
    copy.#keys = this.#keys;
    copy.#asked = this.#asked;
    copy.#staged = new Map(this.#staged);
    copy.#bytes = this.#bytes;
    copy.#askedAt = this.#askedAt;
    copy.#wait = this.#wait;
    return copy;
  }

  writeTo(state: StateWriter): void {
    const plain = ({ low, high, mode, hash, begun }: Wanted) => [
      [low, high, mode, hash],
      begun === null ? null : [begun.level, begun.leaves, begun.children, begun.rows.length],
    ];
    const { number, ranges, keys } = this.#asked;
    state.data([this.peer, this.root, this.vector, this.#heard, this.#askedAt, this.#wait, number]);
    state.data([this.#keys.map(({ hash }) => hash), keys.map(({ hash }) => hash)]);
    state.data([this.#ranges.map(plain), ranges.map(plain)]);
    state.data(this.#base === null ? null : rootHash(this.#base.tree));
    state.map(this.#staged, (writer, row) => writer.list(row === null ? [] : [row], writeRow));
  }
}

function isAnswer(asked: Range, answer: Range): boolean {
  return asked.low === answer.low && asked.high === answer.high && asked.mode === answer.mode;
}
