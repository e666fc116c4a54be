/** @file Verifies the proofs of `tree.prove` and `tree.absence`. The README of merkle-tree specifies their format. */
import { createHash } from 'node:crypto';

/** A row, with `content` in hex: its value if that has at most 32 bytes, and otherwise the value's hash. */
type ProofRow = {
  readonly key: string;
  readonly counter: number;
  readonly author: string;
  readonly sequence: number;
  readonly kind: number;
  readonly size: number;
  readonly content: string;
};

/** A page on the search path. `at` counts its rows with smaller keys. */
type ProofPage = {
  readonly level: number;
  readonly at: number;
  readonly rows: readonly string[];
  readonly children: readonly (string | null)[];
  /** If the key has no row, the rows at `at - 1` and `at`, where they exist. */
  readonly before?: ProofRow;
  readonly after?: ProofRow;
};

type KeyProof = {
  readonly format: 1;
  readonly key: string;
  /** The key's row and its value in base64, if it has a row. */
  readonly row?: ProofRow;
  readonly value?: string;
  /** From the root down. */
  readonly path: readonly ProofPage[];
};

/** What a proof says about a key. */
export type KeyVerdict =
  | { readonly kind: 'present'; readonly value: Uint8Array }
  | { readonly kind: 'absent' }
  | { readonly kind: 'invalid' };

const INVALID = { kind: 'invalid' } as const;
const ABSENT = { kind: 'absent' } as const;
const KIND = { value: 0, tombstone: 1 } as const;
const PREFIX = { row: 0, page: 1, empty: 3 } as const;
const HASH_BYTES = 32;
const MAX_PAGES = 64;
const MAX_ROWS = 65_536;

/**
 * Returns what a proof says about a key in the tree with this root. Never throws.
 * @param root The root hash from a trusted source, as 64 hex digits.
 * @param proof Any parsed JSON.
 */
export function verifyKeyProof(root: string, key: string, proof: unknown): KeyVerdict {
  if (!isProof(proof) || proof.key !== key) return INVALID;
  const { row, path } = proof;
  const last = path.at(-1);
  if (last === undefined) return row === undefined && root === hashOf([PREFIX.empty]) ? ABSENT : INVALID;

  let expected: string | null = root;
  for (const page of path) {
    if (pageHash(page) !== expected) return INVALID;
    expected = page.children[page.at]!;
  }
  if (row === undefined) return expected === null && path.every((page) => encloses(page, key)) ? ABSENT : INVALID;
  if (row.key !== key || rowHash(row) !== last.rows[last.at]) return INVALID;
  if (row.kind === KIND.tombstone) return ABSENT;

  const value = Buffer.from(proof.value ?? '', 'base64');
  if (row.kind !== KIND.value || value.length !== row.size || value.toString('base64') !== proof.value) return INVALID;
  const content = row.size > HASH_BYTES ? hashOf(value) : value.toString('hex');
  return content === row.content ? { kind: 'present', value: new Uint8Array(value) } : INVALID;
}

/** Whether the key lies strictly between the rows on both sides of child `at`. */
function encloses({ at, rows, before, after }: ProofPage, key: string): boolean {
  const isAbove = at === 0 || (before !== undefined && before.key < key && rowHash(before) === rows[at - 1]);
  const isBelow = at === rows.length || (after !== undefined && key < after.key && rowHash(after) === rows[at]);
  return isAbove && isBelow;
}

function rowHash({ key, counter, author, sequence, kind, size, content }: ProofRow): string {
  const version = [varint(counter), sized(author), varint(sequence)];
  return hashOf([PREFIX.row], sized(key), ...version, [kind], varint(size), Buffer.from(content, 'hex'));
}

function pageHash({ level, rows, children }: ProofPage): string {
  const bitmap = new Uint8Array(Math.ceil(children.length / 8));
  for (const [i, child] of children.entries()) if (child !== null) bitmap[i >> 3]! |= 1 << (i & 7);
  const hashes = children.map((child, i) => (child ?? '') + (rows[i] ?? '')).join('');
  return hashOf([PREFIX.page, level], varint(rows.length), bitmap, Buffer.from(hashes, 'hex'));
}

function isProof(json: unknown): json is KeyProof {
  const { format, row, value = '', path } = fieldsOf(json);
  return (
    format === 1 && isOptionalRow(row) && typeof value === 'string' && isList(path, MAX_PAGES) && path.every(isPage)
  );
}

function isPage(json: unknown): boolean {
  const { level, at, rows, children, before, after } = fieldsOf(json);
  if (!isList(rows, MAX_ROWS) || !isList(children, MAX_ROWS + 1) || children.length !== rows.length + 1) return false;
  const hashes = [...rows, ...children.filter((child) => child !== null)];
  return (
    isCount(level, 255) &&
    isCount(at, rows.length) &&
    hashes.every((hash) => isHex(hash, HASH_BYTES)) &&
    [before, after].every(isOptionalRow)
  );
}

function isOptionalRow(json: unknown): boolean {
  if (json === undefined) return true;
  const { key, counter, author, sequence, kind, size, content } = fieldsOf(json);
  if (!isText(key) || !isText(author) || !isCount(size)) return false;
  return isCount(counter) && isCount(sequence) && isCount(kind, 255) && isHex(content, Math.min(size, HASH_BYTES));
}

function fieldsOf(json: unknown): Readonly<Record<string, unknown>> {
  return typeof json === 'object' ? { ...json } : {};
}

function isList(json: unknown, max: number): json is readonly unknown[] {
  return Array.isArray(json) && json.length <= max;
}

function isCount(json: unknown, max = Number.MAX_SAFE_INTEGER): json is number {
  return typeof json === 'number' && Number.isInteger(json) && json >= 0 && json <= max;
}

function isHex(json: unknown, bytes: number): boolean {
  return typeof json === 'string' && json.length === 2 * bytes && /^[0-9a-f]*$/.test(json);
}

/** A lone surrogate would hash as U+FFFD but sort differently, which could forge an absence. */
function isText(json: unknown): boolean {
  return typeof json === 'string' && json.isWellFormed();
}

function hashOf(...parts: readonly ArrayLike<number>[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(new Uint8Array(part));
  return hash.digest('hex');
}

/** Encodes LEB128. */
function varint(value: number): readonly number[] {
  return value < 0x80 ? [value] : [0x80 + (value % 0x80), ...varint(Math.floor(value / 0x80))];
}

function sized(text: string): Uint8Array {
  const bytes = Buffer.from(text);
  return Buffer.concat([Buffer.from(varint(bytes.length)), bytes]);
}
