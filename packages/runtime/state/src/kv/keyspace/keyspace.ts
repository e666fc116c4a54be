import { invariant } from '@hypersync/base';
import { pooledCopy } from '@hypersync/base/buffer-memory';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import type { KeyEntry, KeyRange, WideLeaseId } from '@hypersync/kv-model';
import type { BlobStore } from '../../checkpoint/blob-store.ts';
import type { Obsolete } from '../index/index-root.ts';
import { KeyIndex } from '../index/key-index.ts';
import { merged, type Bounds, type IndexEntry } from '../index/memtable.ts';
import { bytesOfKey, DELETED, keyOf, SEGMENT_SPAN, versionOf } from '../model/record.ts';
import type { Key, Locator, LogRecord, NewRecord, Version } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';
import { SegmentLog } from '../log/segment-log.ts';
import { KEY_OVERHEAD, type Geometry } from '../model/settings.ts';
import { ShadowedRanges } from '../index/shadowed-ranges.ts';

/** The number and the quota size of some keys. */
export interface Usage {
  keys: number;
  bytes: number;
}

/** A set of keys. A restore fills a new space and then makes it active, which takes one step whatever its size. */
export interface Space extends Usage {
  readonly id: number;
  /** The revision at which it became active. The history starts there. */
  revision: number;
}

/** The scalar part of a key space's state. */
export interface KeyspaceState {
  revision: number;
  compactRevision: number;
  active: Space;
  /** The space that was active before. Its usage counts the keys that are still visible. */
  former: Space;
  /**
   * The first key that has yet to be copied after a merging restore; null if no merge is in progress. From this key on,
   * a key that has no record in the active space is read from the former space.
   */
  mergeCursor: Key | null;
  /** The space that a restore is filling, and the usage of the current keys that it will override. */
  staged: { readonly space: Space; readonly overlap: Usage } | null;
  nextSpace: number;
}

/** Returns the state of a store without keys at a revision. */
export function emptyKeyspace(revision: number): KeyspaceState {
  const space = (id: number): Space => ({ id, revision: 0, keys: 0, bytes: 0 });
  return {
    revision,
    compactRevision: 0,
    active: space(1),
    former: space(0),
    mergeCursor: null,
    staged: null,
    nextSpace: 2,
  };
}

/** Converts the range of a request to bounds on index keys. */
export function boundsOf({ key, end }: KeyRange): Bounds {
  const from = keyOf(key);
  if (end === undefined) return { from, to: `${from}\0` };
  return { from, to: end.length === 0 ? null : keyOf(end) };
}

/** Returns how many bytes a key and its value count toward the quota. */
export const quotaSize = (key: Key, valueBytes: number): number => key.length + valueBytes + KEY_OVERHEAD;

/** Adds a key to a usage, or with a sign of -1 subtracts it. A deleted key counts for nothing. */
export function count(usage: Usage, sign: 1 | -1, key: Key, version: Pick<Version, 'size'> | undefined): void {
  if (version === undefined || version.size === DELETED) return;
  usage.keys += sign;
  usage.bytes += sign * quotaSize(key, version.size);
}

/**
 * A full segment is normally closed by the checkpoint after the current log entry, so that the entry's remaining writes
 * do not make a small segment of their own.
 */
const MAX_FILL = 1.25;

/** A scan remembers a run of deleted keys in the former space if it has at least this many. */
const MIN_SHADOWED_KEYS = 16;

const NO_VALUE = new Uint8Array();

/** The keys with their history, on a log and an index. It checks no limits; its callers do. */
export class Keyspace {
  readonly log: SegmentLog;
  readonly index: KeyIndex;
  readonly state: KeyspaceState;
  /** Called for each put and delete. `valueBytes` is the length of its value plus that of the one it replaces. */
  onChange: (key: Key, locator: Locator, revision: number, valueBytes: number) => void = () => {};
  /** Whether a segment has been closed since the last checkpoint. */
  hasSealed = false;
  #shadowed = new ShadowedRanges(0);

  constructor(blobs: BlobStore, geometry: Geometry, plan: MemoryPlan, state: KeyspaceState) {
    this.index = new KeyIndex(blobs, geometry, plan, () => this.obsolete);
    this.log = new SegmentLog(blobs, geometry, (segment) => this.index.checksumsOf(segment));
    this.state = state;
  }

  get usage(): Usage {
    const { active, former } = this.state;
    return { keys: active.keys + former.keys, bytes: active.bytes + former.bytes };
  }

  /** The oldest revision whose changes are known. */
  get historyStart(): number {
    return Math.max(this.state.compactRevision, this.state.active.revision + 1);
  }

  get obsolete(): Obsolete {
    const { compactRevision, active, former, mergeCursor, staged, nextSpace } = this.state;
    const isMerging = mergeCursor !== null;
    const spaces = [
      ...(isMerging ? [former.id] : []),
      active.id,
      ...(staged === null ? [] : [staged.space.id]),
      nextSpace,
    ];
    const firstSegment = this.log.segments[0]?.number ?? Math.floor(this.log.end / SEGMENT_SPAN);
    // During a merge, a delete must stay, because it hides the same key in the former space.
    return { deletedBefore: isMerging ? 0 : compactRevision, compactRevision, spaces, firstSegment };
  }

  /** Returns the current version of a key, if it exists. */
  get(key: Key): Version | undefined {
    const latest = this.#latest(key);
    return latest?.size === DELETED ? undefined : latest;
  }

  /** Yields the keys that exist, or existed at an available revision, in order. Nothing may be written meanwhile. */
  *scan(bounds: Bounds, revision = Number.POSITIVE_INFINITY): Generator<IndexEntry> {
    for (const [key, latest] of this.scanLatest(bounds, revision)) {
      let version: (Version & { readonly previous?: Locator }) | null = latest;
      if (version.modRevision > revision) version = this.recordAt(version.locator);
      while (version !== null && version.modRevision > revision) version = this.recordAt(version.previous!);
      if (version !== null && version.size !== DELETED) yield [key, version];
    }
  }

  /** Yields the latest versions. It may leave out deletes up to the revision. Nothing may be written meanwhile. */
  scanLatest(bounds: Bounds, revision: number): Iterable<IndexEntry> {
    const { from, to } = bounds;
    if (to === `${from}\0`) {
      const only = this.#latest(from);
      return only === undefined ? [] : [[from, only]];
    }
    const { active, mergeCursor } = this.state;
    const own = this.index.scan(active.id, bounds, revision);
    const entries =
      mergeCursor === null ? own : this.#withFormer(own, { from: from > mergeCursor ? from : mergeCursor, to });
    // Only a restore or an import leaves keys without revisions.
    if (active.revision === 0) return entries;
    return entries.map((entry): IndexEntry => (entry[1].modRevision === 0 ? [entry[0], this.dated(entry[1])] : entry));
  }

  /** @throws Refusal if a read at this revision is not possible. */
  checkRevision(revision: number): void {
    const { revision: current, compactRevision } = this.state;
    if (revision > current) throw new Refusal('future', current);
    if (revision < compactRevision) throw new Refusal('compacted', compactRevision);
  }

  /** Returns a record; null if the locator is 0 or its segment has been dropped. */
  recordAt(locator: Locator): LogRecord | null {
    const record = this.log.read(locator);
    return record === null ? null : this.dated(record);
  }

  /** Fills in the revisions of a restored key, which were not known yet when its record was written. */
  dated<T extends Omit<Version, 'locator'>>(version: T): T {
    if (version.modRevision !== 0) return version;
    const { active, former } = this.state;
    const { revision } = version.space === active.id ? active : former;
    return { ...version, modRevision: revision, createRevision: revision };
  }

  /** Returns the keys that have this lease, in order. */
  leased(lease: number): Key[] {
    return this.index.leased(lease).filter((key) => this.get(key)?.lease === lease);
  }

  /** Puts or deletes a key as part of the current revision. Returns the version that it replaces, if any. */
  write(key: Key, value: Uint8Array | null, lease: number, wideLease?: WideLeaseId): Version | undefined {
    const { revision, active, former, staged, compactRevision } = this.state;
    invariant(revision > compactRevision, 'the compacted history is never written to', { revision, compactRevision });
    const latest = this.#latest(key);
    const old = latest?.size === DELETED ? undefined : latest;
    // Only some members still know of a compacted delete, so the new record must not refer to it.
    const previous =
      latest !== undefined && (old !== undefined || latest.modRevision >= compactRevision) ? latest.locator : 0;
    const written = this.append({
      kind: value === null ? 'delete' : 'put',
      space: active.id,
      key,
      value: value ?? NO_VALUE,
      modRevision: revision,
      createRevision: value === null ? 0 : (old?.createRevision ?? revision),
      version: value === null ? 0 : (old?.version ?? 0) + 1,
      lease,
      wideLease,
      previous,
    });
    count(old?.space === former.id ? former : active, -1, key, old);
    count(active, 1, key, written);
    if (staged !== null && this.index.get(staged.space.id, key) !== undefined) {
      count(staged.overlap, -1, key, old);
      count(staged.overlap, 1, key, written);
    }
    this.onChange(key, written.locator, revision, (value?.length ?? 0) + (old?.size ?? 0));
    return old;
  }

  /** Appends and indexes a record, without accounting for it. */
  append(record: NewRecord): Version {
    const version = versionOf(record, this.log.append(record));
    this.index.set(record.key, version);
    if (this.log.fill >= MAX_FILL) this.seal();
    return version;
  }

  /** Closes the open segment, unless it is empty, and passes it to the index. */
  seal(): void {
    const segment = this.log.seal(this.state.revision);
    if (segment === null) return;
    this.index.addSegment(segment, this.log.computeChecksums(segment));
    this.hasSealed = true;
  }

  #latest(key: Key): Version | undefined {
    const { active, former, mergeCursor } = this.state;
    const showsThrough = mergeCursor !== null && key >= mergeCursor;
    const found = this.index.get(active.id, key) ?? (showsThrough ? this.index.get(former.id, key) : undefined);
    return found === undefined ? undefined : this.dated(found);
  }

  /**
   * Adds the visible keys of the former space to a scan of the active space. Runs of keys that have been deleted since
   * the restore are remembered, so that later scans skip them.
   */
  *#withFormer(own: Generator<IndexEntry>, bounds: Bounds): Generator<IndexEntry> {
    const { active, former } = this.state;
    if (this.#shadowed.space !== former.id) this.#shadowed = new ShadowedRanges(former.id);
    const inherited = this.#shadowed.gaps(bounds).flatMap((gap) => this.index.scan(former.id, gap));
    let runStart = bounds.from;
    let runLength = 0;
    for (const entry of merged(own, inherited)) {
      const [key, { space }] = entry;
      if (space === former.id && this.index.get(active.id, key) !== undefined) {
        runLength++;
        continue;
      }
      if (runLength >= MIN_SHADOWED_KEYS) this.#shadowed.add({ from: runStart, to: key });
      if (key >= bounds.from) runStart = `${key}\0`;
      runLength = 0;
      yield entry;
    }
    if (runLength >= MIN_SHADOWED_KEYS) this.#shadowed.add({ from: runStart, to: bounds.to });
  }
}

/** Converts a record for a caller. The value is copied, because a view would keep a whole segment alive. */
export function entryOf(
  key: Key,
  { createRevision, modRevision, version, lease, wideLease }: Version & Pick<NewRecord, 'wideLease'>,
  value: Uint8Array = NO_VALUE,
  poolsBytes = false,
): KeyEntry {
  const keyBytes = bytesOfKey(key);
  const entry = {
    key: poolsBytes ? new Uint8Array(keyBytes.buffer, keyBytes.byteOffset, keyBytes.length) : new Uint8Array(keyBytes),
    value: poolsBytes ? pooledCopy(value) : new Uint8Array(value),
    createRevision,
    modRevision,
    version,
    lease,
  };
  return wideLease === undefined ? entry : { ...entry, wideLease };
}
