import { sameBytes } from '@hypersync/consensus-kit';
import { compareVersions, messageCost, type Row, type Version } from '../row.ts';
import {
  hashOfPage,
  pageHash,
  rootHash,
  rowsOf,
  slice,
  treeOf,
  type Bound,
  findLeaf,
  type Tree,
} from '../search-tree.ts';

/** The keys strictly between two bounds. Mode `rows` requests all their rows, and `page` their top page. */
export interface Range {
  readonly low: Bound;
  readonly high: Bound;
  readonly mode: 'page' | 'rows';
}

/** A row's key and version, with the leaf hash that the row must match when it is fetched. */
export interface Summary extends Version {
  readonly key: string;
  readonly hash: Uint8Array;
}

/**
 * The contents of a range. `upTo` is the key at which the answer was truncated, or null if it is complete. Child i is
 * the hash of the page between summaries i - 1 and i, or null if there is none.
 */
export type Answer =
  | {
      readonly mode: 'page';
      readonly low: Bound;
      readonly high: Bound;
      readonly level: number;
      readonly summaries: readonly Summary[];
      readonly children: readonly (Uint8Array | null)[];
      readonly upTo: Bound;
    }
  | {
      readonly mode: 'rows';
      readonly low: Bound;
      readonly high: Bound;
      readonly rows: readonly Row[];
      readonly upTo: Bound;
    };

/** Answers a range request with about `budget` bytes at most, but at least one row or summary. */
export function answerRange(tree: Tree, range: Range, budget: number): Answer {
  const part = slice(tree, range.low, range.high);
  return range.mode === 'rows' ? answerRows(part, range, budget) : answerPage(part, range, budget);
}

function answerRows(part: Tree, { low, high }: Range, budget: number): Answer {
  const rows: Row[] = [];
  let bytes = 0;
  for (const row of rowsOf(part)) {
    bytes += messageCost(row);
    if (bytes > budget && rows.length > 0) return { mode: 'rows', low, high, rows, upTo: row.key };
    rows.push(row);
  }
  return { mode: 'rows', low, high, rows, upTo: null };
}

function answerPage(part: Tree, { low, high }: Range, budget: number): Answer {
  const { level, leaves, children } = part ?? { level: 0, leaves: [], children: [null] };
  const summaries: Summary[] = [];
  let bytes = 0;
  for (const { row, hash } of leaves) {
    const summary = { key: row.key, counter: row.counter, author: row.author, hash };
    bytes += summaryBytes(summary);
    if (bytes > budget && summaries.length > 0) break;
    summaries.push(summary);
  }
  const whole = summaries.length === leaves.length;
  return {
    mode: 'page',
    low,
    high,
    level,
    summaries,
    children: children
      .slice(0, summaries.length + (whole ? 1 : 0))
      .map((child) => (child === null ? null : pageHash(child))),
    upTo: whole ? null : summaries.at(-1)!.key,
  };
}

/** Upper bound of the encoded size of a summary and the child hash before it. */
function summaryBytes({ key, author }: Summary): number {
  return 80 + 3 * key.length + author.length;
}

export function answerBytes(answer: Answer): number {
  if (answer.mode === 'page') return answer.summaries.reduce((sum, summary) => sum + summaryBytes(summary), 64);
  return answer.rows.reduce((sum, row) => sum + messageCost(row), 64);
}

/**
 * Checks that the keys are sorted and in range, and that a truncated answer is not empty. The follow-up ranges of a
 * well-formed answer are strictly smaller than the requested one, so a repair terminates.
 */
export function isWellFormed(answer: Answer): boolean {
  const keys = answer.mode === 'rows' ? answer.rows.map((row) => row.key) : answer.summaries.map(({ key }) => key);
  const bounds = [answer.low, ...keys, answer.high];
  const isBelow = (a: Bound, b: Bound): boolean => a === null || b === null || a < b;
  if (!bounds.every((bound, i) => i === 0 || isBelow(bounds[i - 1]!, bound))) return false;
  if (answer.upTo !== null && keys.length === 0) return false;
  if (answer.mode === 'rows') return true;
  const whole = answer.upTo === null;
  if (!whole && answer.upTo !== keys.at(-1)) return false;
  return answer.children.length === keys.length + (whole ? 1 : 0) && (keys.length > 0 || answer.children[0] === null);
}

/** A range to fetch, with its expected hash and the parts received so far if the answer spans several messages. */
export interface Wanted extends Range {
  readonly hash: Uint8Array;
  readonly begun: PartialAnswer | null;
}

interface PartialAnswer {
  readonly level: number;
  readonly leaves: readonly Uint8Array[];
  readonly children: readonly (Uint8Array | null)[];
  readonly rows: readonly Row[];
}

/**
 * The highest level of a page whose children may be fetched in mode `rows`. Such a range is verified in one step, so it
 * must stay small: a child of a page of this level holds about 4,000 rows.
 */
const MAX_BULK_LEVEL = 3;
const NO_PARTS: PartialAnswer = { level: 0, leaves: [], children: [], rows: [] };

function hashOfWhole(
  level: number,
  leaves: readonly Uint8Array[],
  children: readonly (Uint8Array | null)[],
): Uint8Array {
  if (leaves.length === 0) return rootHash(null);
  return hashOfPage(
    level,
    leaves.length,
    (i) => leaves[i]!,
    (i) => children[i]!,
  );
}

/** The ranges and keys to request next. */
export interface Differences {
  readonly ranges: readonly Wanted[];
  /** Rows that are missing or older locally. */
  readonly keys: readonly Summary[];
  /** In an exact comparison, the parts of the local tree in whose ranges the peer has nothing. */
  readonly surplus?: readonly Tree[];
}

/**
 * Compares an answer with the local tree and returns the differing children and the rows that are newer at the peer.
 * Returns null if the complete answer does not match its hash, or if its parts disagree about the level. Unless
 * `isExact` is set, also returns null if the answer has a different row for a known version.
 * @param isExact Whether to report all differences, including rows that are older or missing at the peer.
 */
export function compareAnswer(tree: Tree, wanted: Wanted, answer: Answer, isExact: boolean): Differences | null {
  const { low, high, hash } = wanted;
  const begun = wanted.begun ?? NO_PARTS;
  if (answer.mode === 'rows') {
    const rows = [...begun.rows, ...answer.rows];
    // Continue a truncated answer after its last row.
    if (answer.upTo !== null)
      return { ranges: [{ ...wanted, low: answer.rows.at(-1)!.key, begun: { ...begun, rows } }], keys: [] };
    return sameBytes(rootHash(treeOf(rows)), hash) ? { ranges: [], keys: [] } : null;
  }
  const { level, summaries, upTo } = answer;
  if (wanted.begun !== null && begun.level !== level) return null;
  const leaves = [...begun.leaves, ...summaries.map((summary) => summary.hash)];
  const children = [...begun.children, ...answer.children];
  const ranges: Wanted[] = [];
  if (upTo !== null) ranges.push({ ...wanted, low: upTo, begun: { level, leaves, children, rows: [] } });
  else if (!sameBytes(hashOfWhole(level, leaves, children), hash)) return null;
  const keys: Summary[] = [];
  for (const summary of summaries) {
    const own = findLeaf(tree, summary.key);
    if (own !== undefined && compareVersions(summary, own.row) === 0 && sameBytes(own.hash, summary.hash)) continue;
    const newer = own === undefined || isExact ? 1 : compareVersions(summary, own.row);
    if (newer === 0) return null;
    if (newer > 0) keys.push(summary);
  }
  const surplus: Tree[] = [];
  for (const [i, child] of answer.children.entries()) {
    const from = i === 0 ? low : summaries[i - 1]!.key;
    const to = summaries[i]?.key ?? high;
    const own = slice(tree, from, to);
    if (child === null && own !== null && isExact) surplus.push(own);
    if (child === null) continue; // the peer has nothing in this range
    if (own !== null && sameBytes(pageHash(own), child)) continue;
    const mode = own === null && level <= MAX_BULK_LEVEL ? 'rows' : 'page';
    ranges.push({ low: from, high: to, mode, hash: child, begun: null });
  }
  return { ranges, keys, surplus };
}
