import type { StateWriter, Vector } from '@hypersync/consensus-kit';
import { encodeRow } from '../image.ts';
import type { Change, KeyedSet, PeerRows } from '../keyed-set.ts';
import { shadowKey, type Row } from '../row.ts';
import { rootHash } from '../search-tree.ts';
import { isSameWrite, versionIn } from '../versions.ts';

/** The rows handled in one step. A KiB of changed values counts as one more. */
export const SLICE = 8_192;

/**
 * Merges a peer's rows into a set in slices. Nothing else may use the set meanwhile.
 *
 * In a causal set, a version stays unless the peer has seen it and no longer holds it. Storing a key can move its
 * versions between rows, so all keys are planned before the first is stored.
 */
export class Merge {
  /** The new record of each changed row, or null if it was erased. */
  records: (readonly [key: string, record: Uint8Array | null])[] = [];
  /** The rows to deliver. */
  changed: Row[] = [];
  readonly #theirs: PeerRows;
  readonly #vector: Vector;
  readonly #isJoining: boolean;
  #unplanned: string[];
  #planned = new Map<string, readonly Row[]>();

  /** @param isJoining Whether the set lacks even the rows from before the lineage, which every vector covers. */
  constructor(theirs: PeerRows, vector: Vector, isJoining: boolean) {
    this.#theirs = theirs;
    this.#vector = vector;
    this.#isJoining = isJoining;
    this.#unplanned = [...theirs.keys()];
  }

  /** Whether the whole merge is no more work than one slice. */
  get isSmall(): boolean {
    return this.#theirs.values().reduce((sum, row) => sum + costOf(row === null ? [] : [row]), 0) <= SLICE;
  }

  /** Merges the next slice. Returns true if it was the last. */
  advance(set: KeyedSet, budget = SLICE): boolean {
    for (const key of this.#unplanned.splice(0, budget)) this.#plan(set, key);
    if (this.#unplanned.length > 0) return false;

    let spent = 0;
    for (const [key, versions] of this.#planned) {
      if (spent >= budget) break;
      this.#planned.delete(key);
      this.#note(set.isCausal ? set.store(key, versions) : set.join(versions, set.vector));
      spent += costOf(versions);
    }
    rootHash(set.tree); // caches the hashes of this slice
    if (this.#planned.size > 0) return false;
    set.join([], this.#vector);
    return true;
  }

  /**
   * Plans the versions that result from the peer's row under `key`. In a causal set, `key` may be that of a shadow row,
   * so the plan is recorded under the key of the version that the row stands for.
   */
  #plan(set: KeyedSet, key: string): void {
    const row = this.#theirs.get(key) ?? null;
    if (!set.isCausal) return void this.#planned.set(key, row === null ? [] : [row]);
    const versionsOf = (version: Row) => this.#planned.get(version.key) ?? set.versionsOf(version.key);

    const current = set.find(key);
    const own = current === undefined ? null : versionIn(current);
    if (own !== null && set.isCovered(own, this.#vector) && !this.#peerHolds(own)) {
      const kept = versionsOf(own).filter((version) => !isSameWrite(version, own));
      this.#planned.set(own.key, kept);
    }
    const isNew = row !== null && set.isCovered(row, this.#vector) && (this.#isJoining || !set.includes(row));
    const added = isNew ? versionIn(row) : null;
    if (added === null || versionsOf(added).some((version) => isSameWrite(version, added))) return;
    this.#planned.set(added.key, versionsOf(added).concat([added]));
  }

  #peerHolds(version: Row): boolean {
    return [version.key, shadowKey(version)].some((key) => isSameWrite(this.#theirs.get(key), version));
  }

  #note({ written, erased, deleted = [] }: Change): void {
    for (const row of written) this.records.push([row.key, encodeRow(row)]);
    for (const key of erased) this.records.push([key, null]);
    this.changed.push(...written, ...deleted);
  }

  clone(): Merge {
    const copy = new Merge(this.#theirs, this.#vector, this.#isJoining);
    copy.records = [...this.records];
    copy.changed = [...this.changed];
    copy.#unplanned = [...this.#unplanned];
    copy.#planned = new Map(this.#planned);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#vector, this.#unplanned, [...this.#planned.keys()], this.records]);
  }
}

function costOf(versions: readonly Row[]): number {
  return versions.reduce((sum, { value }) => sum + value.length / 1024, 1);
}
