import {
  ByteReader,
  ByteWriter,
  invariant,
  raised,
  SortedKeys,
  type Vector,
  covers,
  joinVectors,
  readVector,
  writeVector,
  zeroVector,
} from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { plausible } from './clock.ts';
import { toHex } from './hex.ts';
import { compareVersions, MAX_CLOCK, quotaBytes, shadowKey, TRANSFERRED, type Row } from './row.ts';
import { find, put, remove, rootHash, rowsOf, treeOf, type Tree } from './search-tree.ts';
import { isSameWrite, latestFirst, shadowOf, storedForm, versionIn } from './versions.ts';

/** The effect of a join on the tree, to be persisted and delivered. */
export interface Change {
  readonly written: readonly Row[];
  readonly erased: readonly string[];
  /**
   * A tombstone for the application's watch events, for each value that was removed without leaving a tombstone in the
   * tree.
   */
  readonly deleted?: readonly Row[];
}

/** What a peer's tree holds under each key at which it may differ from the local one. */
export type PeerRows = ReadonlyMap<string, Row | null>;

interface Options {
  readonly isCausal: boolean;
  readonly signs: boolean;
}

type ChangeLog = { written: Row[]; erased: string[]; deleted: Row[] };

const NOTHING = new Uint8Array(0);
const NO_ROWS: readonly Row[] = [];

/**
 * One replica's state: for each key, the latest of the writes that the version vector covers. The state depends only on
 * the vector, not on the order of arrival, so equal vectors imply equal roots.
 *
 * A causal set holds every write that no other write has replaced (see `versions.ts`), so a write that the vector
 * covers and the tree lacks is known to be gone. In any other set, the later version replaces the earlier one, and
 * tombstones stay until a collect row removes those up to its horizon (see `tombstones.ts`).
 */
export class KeyedSet {
  readonly #members: readonly NodeId[];
  readonly #options: Options;
  #tree: Tree = null;
  /** The keys that have values. The tree orders them differently than a scan does. */
  #keys = new SortedKeys();
  /** The versions in the shadow rows, by their key. */
  #shadowed = new Map<string, readonly Row[]>();
  #erasures = 0;
  #vector: Vector;
  #horizon: Vector;
  /** The highest counter seen, capped at `MAX_CLOCK`. */
  #clock = 0;
  #tombstones = new Map<string, Row>();
  #size = 0;
  #bytes = 0;

  /** @param members The ID of each writer. */
  constructor(members: readonly NodeId[], options: Options = { isCausal: false, signs: false }) {
    this.#options = options;
    this.#members = members;
    this.#vector = zeroVector(members.length);
    this.#horizon = zeroVector(members.length);
  }

  get isCausal(): boolean {
    return this.#options.isCausal;
  }

  get keys(): Pick<SortedKeys, 'from'> {
    return this.#keys;
  }

  get tree(): Tree {
    return this.#tree;
  }

  get vector(): Vector {
    return this.#vector;
  }

  get clock(): number {
    return this.#clock;
  }

  /** The vector up to which tombstones have been collected. */
  get horizon(): Vector {
    return this.#horizon;
  }

  /** Status counters. `level` is the level of the root page; a repair takes about one round per level. */
  get counters(): Readonly<Record<string, number>> {
    return {
      clock: this.#clock,
      writes: this.#vector.reduce((sum, counter) => sum + counter, 0),
      rows: this.#size,
      tombstones: this.#tombstones.size,
      stateBytes: this.#bytes,
      level: this.#tree?.level ?? 0,
      collected: this.#horizon.reduce((sum, counter) => sum + counter, this.#erasures),
    };
  }

  /** Returns what a row counts toward the size limit. The tombstones of a causal set have a limit of their own. */
  bytesOf(row: Row | undefined): number {
    return row === undefined || (this.isCausal && row.kind === 'tombstone') ? 0 : quotaBytes(row.key, row.value.length);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The tombstones that can be collected once they are stable, roughly from the oldest on. */
  get tombstones(): IteratorObject<Row> {
    return this.#tombstones.values().filter((row) => this.isCausal || isCollectable(row));
  }

  get tombstoneCount(): number {
    return this.#tombstones.size;
  }

  root(): string {
    return toHex(rootHash(this.#tree));
  }

  find(key: string): Row | undefined {
    return find(this.#tree, key);
  }

  /**
   * Builds the next local write. Its counter is at least `wall`, and exceeds both the clock and the counter of the
   * key's row. A causal set ignores either of those two if it is too far ahead of `wall` (see `plausible`).
   * @param wall The wall time in ticks, or 0 if it is unknown.
   */
  next(self: number, key: string, kind: Row['kind'], value: Uint8Array, wall = 0): Row {
    const sequence = this.#vector[self]! + 1;
    const versions = this.versionsOf(key);
    // Above `MAX_CLOCK`, each key counts on its own. A causal write need not outbid the versions that it replaces.
    const seen = [this.#clock, versions[0]?.counter ?? 0];
    const latest = Math.max(...(this.isCausal ? seen.map((counter) => plausible(counter, wall)) : seen));
    const row = { key, counter: Math.max(latest + 1, wall), author: this.#members[self]!, sequence, kind, value };
    if (!this.isCausal || versions.length === 0) return row;
    let replaces = zeroVector(this.#members.length);
    for (const old of versions) replaces = raised(replaces, this.#members.indexOf(old.author), old.sequence);
    return { ...row, replaces };
  }

  /** Whether the row is its author's next and the versions that it replaces have arrived, so that it can be applied. */
  isNext(row: Row): boolean {
    if (row.replaces?.some((sequence, i) => sequence > this.#vector[i]!)) return false;
    return row.sequence === this.#vector[this.#members.indexOf(row.author)]! + 1;
  }

  /** Returns the vector that also covers `row`, which must be its author's next. */
  #vectorAfter(row: Row): Vector {
    const { sequence } = row;
    const author = this.#members.indexOf(row.author);
    const last = this.#vector[author]!;
    invariant(sequence === last + 1, 'writes are applied once and without gaps', { author, sequence, last });
    return raised(this.#vector, author, sequence);
  }

  includes(row: Row): boolean {
    return this.isCovered(row, this.#vector);
  }

  /** Whether `vector` counts the row's write. Even an empty vector covers a transferred row. */
  isCovered({ author, sequence }: Row, vector: Vector = []): boolean {
    return sequence <= (vector[this.#members.indexOf(author)] ?? 0);
  }

  /** Applies a write for which `isNext` holds. */
  apply(row: Row): Change {
    if (!this.isCausal) return this.join([row], this.#vectorAfter(row));
    const { key, counter, author, sequence, kind, value, replaces } = row;
    const versions = this.versionsOf(key).filter((old) => !this.isCovered(old, replaces));
    // From now on, only a signature needs `replaces`.
    if (kind === 'erase') this.#erasures++;
    else versions.push(this.#options.signs ? row : { key, counter, author, sequence, kind, value });
    this.#vector = this.#vectorAfter(row);
    return this.store(key, versions);
  }

  /** Returns the concurrent versions of a key, starting with the latest. */
  versionsOf(key: string): readonly Row[] {
    const row = this.find(key);
    return row === undefined ? NO_ROWS : [row, ...(this.#shadowed.get(key) ?? NO_ROWS)];
  }

  /** Makes the tree hold exactly these versions of a key. */
  store(key: string, versions: readonly Row[]): Change {
    const change: ChangeLog = { written: [], erased: [], deleted: [] };
    const [latest, ...losers] = versions.length > 1 ? versions.toSorted(latestFirst) : versions;
    const shadowed = this.#shadowed.get(key) ?? NO_ROWS;
    for (const old of shadowed) if (!losers.includes(old)) this.#set(shadowKey(old), undefined, change);
    for (const loser of losers) if (!shadowed.includes(loser)) this.#set(shadowKey(loser), shadowOf(loser), change);
    this.#set(key, latest, change);
    return change;
  }

  #set(key: string, row: Row | undefined, change: ChangeLog): void {
    const current = this.find(key);
    if (row !== undefined && row !== current) {
      this.#see(row);
      this.#replace(current, row);
      change.written.push(row);
    } else if (row === undefined && current !== undefined) {
      this.#erase(current);
      change.erased.push(key);
      if (current.kind === 'value') change.deleted.push({ ...current, kind: 'tombstone', value: NOTHING });
    }
  }

  /** Raises the vector. For a set that is not causal, also merges the rows of the replica that has this vector. */
  join(rows: Iterable<Row>, vector: Vector): Change {
    const written = new Map<string, Row>();
    const erased = new Set<string>();
    const before = this.#horizon;
    for (const row of rows) {
      this.#see(row);
      const current = find(this.#tree, row.key);
      // A row that the vector covers but the tree lacks was deleted and collected. The peer's tree may be older.
      const isOld =
        current === undefined ? this.includes(row) : compareVersions(current, row) >= 0 || row.sequence === TRANSFERRED;
      if (isOld) continue;
      this.#replace(current, row);
      written.set(row.key, row);
      if (row.kind === 'collect') this.#horizon = joinVectors(this.#horizon, readHorizon(row, this.#members.length));
    }
    if (!covers(this.#vector, vector)) this.#vector = joinVectors(this.#vector, vector);
    // If the horizon advanced, check all tombstones; otherwise only the new ones.
    const candidates = covers(before, this.#horizon) ? written.values() : this.#tombstones.values();
    for (const row of Array.from(candidates)) {
      if (row.kind !== 'tombstone' || !this.#isCollected(row)) continue;
      this.#erase(row);
      written.delete(row.key);
      erased.add(row.key);
    }
    return { written: [...written.values()], erased: [...erased] };
  }

  /** Replaces a write with its signed version. Returns the changed row, or null if the write has been replaced. */
  sign(signed: Row): Row | null {
    const row = storedForm(this.#tree, signed);
    if (row !== null) this.#replace(this.find(row.key), row);
    return row;
  }

  #see({ counter }: Row): void {
    this.#clock = Math.max(this.#clock, Math.min(counter, MAX_CLOCK));
  }

  #isCollected(row: Row): boolean {
    return isCollectable(row) && row.sequence <= this.#horizon[this.#members.indexOf(row.author)]!;
  }

  #replace(current: Row | undefined, row: Row): void {
    this.#tree = put(this.#tree, row);
    if (current !== undefined) this.#unindex(current);
    this.#index(row);
    if (row.kind === 'value' && current?.kind !== 'value') this.#keys.add(row.key);
    if (row.kind !== 'value' && current?.kind === 'value') this.#keys.delete(row.key);
  }

  #erase(row: Row): void {
    invariant(this.isCausal || row.kind === 'tombstone', 'only deleted keys are collected', { sequence: row.sequence });
    this.#tree = remove(this.#tree, row.key);
    this.#unindex(row);
    if (row.kind === 'value') this.#keys.delete(row.key);
  }

  #index(row: Row): void {
    this.#size++;
    this.#bytes += this.bytesOf(row);
    if (row.kind === 'tombstone') this.#tombstones.set(row.key, row);
    if (row.kind !== 'shadow') return;
    const version = versionIn(row)!;
    this.#shadowed.set(version.key, (this.#shadowed.get(version.key) ?? NO_ROWS).concat(version));
  }

  #unindex(row: Row): void {
    this.#size--;
    this.#bytes -= this.bytesOf(row);
    if (row.kind === 'tombstone') this.#tombstones.delete(row.key);
    if (row.kind !== 'shadow') return;
    const { key } = versionIn(row)!;
    const others = this.#shadowed.get(key)!.filter((version) => !isSameWrite(version, row));
    if (others.length === 0) this.#shadowed.delete(key);
    else this.#shadowed.set(key, others);
  }

  /** Loads the durable state. `rows` must have unique keys and contain no collected tombstone. */
  restore(rows: readonly Row[], vector: Vector, clock: number): void {
    this.#tree = treeOf(rows);
    this.#vector = vector;
    this.#clock = clock;
    for (const row of rows) {
      this.#see(row);
      this.#index(row);
      if (row.kind === 'value') this.#keys.add(row.key);
      if (row.kind === 'collect') this.#horizon = joinVectors(this.#horizon, readHorizon(row, this.#members.length));
    }
    this.#tombstones = new Map([...this.#tombstones].sort(([, a], [, b]) => compareVersions(a, b)));
  }

  clone(): KeyedSet {
    const copy = new KeyedSet(this.#members, this.#options);
    copy.#keys = this.#keys.clone();
    copy.#shadowed = new Map(this.#shadowed);
    copy.#erasures = this.#erasures;
    copy.#tree = this.#tree;
    copy.#vector = this.#vector;
    copy.#horizon = this.#horizon;
    copy.#clock = this.#clock;
    copy.#tombstones = new Map(this.#tombstones);
    copy.#size = this.#size;
    copy.#bytes = this.#bytes;
    return copy;
  }

  /** Returns the rows in key order. */
  rows(): Iterable<Row> {
    return rowsOf(this.#tree);
  }
}

/** A tombstone can be collected only if it advanced the clocks, so that later writes still get later versions. */
function isCollectable({ counter }: Row): boolean {
  return counter <= MAX_CLOCK;
}

/** Encodes the value of a collect row, which is the vector up to which tombstones are removed. */
export function encodeHorizon(horizon: Vector): Uint8Array {
  const writer = new ByteWriter();
  writeVector(writer, horizon);
  return writer.finish();
}

/** Decodes the horizon of a collect row. A malformed row collects nothing. */
function readHorizon(row: Row, members: number): Vector {
  const reader = new ByteReader(row.value);
  const horizon = readVector(reader, members);
  return reader.done() ? horizon : zeroVector(members);
}
