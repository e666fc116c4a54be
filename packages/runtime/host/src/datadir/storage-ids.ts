import { canonicalJsonBytes, parseJson, toHex, type Random } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { corruptionError, replaceDurably, type OnFinding } from '@hypersync/storage';
import type { WriterMarks } from '../epoch/epoch.ts';
import type { Capacity } from '../epoch/messages/capacity.ts';
import type { StartHistory } from '../epoch/peer-messages.ts';
import { FILE_PROBLEMS, readExpendable, rewriteReason, type FileReading, type GuardedFile } from './guarded-file.ts';

/** What a data directory records about itself. */
export interface StoredIdentity {
  /** The random ID of this data directory. */
  readonly storageId: string;
  /**
   * The cluster ID that the founders chose; null if this node is not a founder, or the founders have not chosen yet.
   */
  readonly clusterId: string | null;
  /** This node's vote on the cluster ID, in hex; null if it has cast none. */
  readonly foundingVote: string | null;
  /**
   * The last epoch of which this node has lost votes; 0 if none. It is stored because the peers that have reported the
   * loss may be unreachable when this node next starts.
   */
  readonly lostIn: number;
  /** The value of `lostIn` when the node last took a new storage ID in order to rejoin; null if it never has. */
  readonly replacedIdIn: number | null;
}

/** The first storage ID that each member has presented. */
export interface SeenStorageIds {
  /** The latest epoch in which this node has seen another member; 0 if none. */
  readonly epoch: number;
  readonly storageIds: Readonly<Record<NodeId, string>>;
}

/**
 * Tracks which data directory each member uses. A member that comes back with an empty directory has
 * lost its votes and its log, and would vote as if nothing had been decided. Each data directory therefore has a random
 * storage ID, which distinguishes such a member from one that was only unreachable. The log marks do the same for an
 * old copy of a directory, whose storage ID is unchanged.
 */
export interface StorageIds {
  readonly identity: StoredIdentity;
  /** A null `foundingVote` or `replacedIdIn` leaves the stored value as it is. */
  setIdentity(identity: StoredIdentity): void;
  readonly seen: SeenStorageIds;
  setSeen(seen: SeenStorageIds): void;
  /** What each peer has last announced about its memory. */
  readonly capacities: Readonly<Record<NodeId, Capacity>>;
  setCapacities(capacities: Readonly<Record<NodeId, Capacity>>): void;
  /** Returns how long the other members' logs of an epoch were when this node last stored that. */
  marksIn(epoch: number): WriterMarks;
  setMarks(epoch: number, marks: WriterMarks): void;
  /** Records that a process has opened the log of an epoch, unless it has before, and returns the log's last starts. */
  addStart(log: number, start: StartHistory['starts'][number]): StartHistory;
  /**
   * Resolves when all changes are durable.
   *
   * @throws HS-2027 on an I/O error; the next call retries.
   */
  flush(): Promise<void>;
}

/** The JSON content of the `lives` file. The field names are part of the on-disk format. */
export interface StoredIds {
  /** This directory's storage ID. */
  readonly own: string;
  /** Counts the changes. Earlier releases preserve this field, but do not increase it. */
  readonly generation?: number;
  /** See {@link SeenStorageIds.epoch}. */
  readonly epoch: number;
  /** See {@link StoredIdentity.lostIn}. */
  readonly forgotten?: number;
  /** See {@link StoredIdentity.replacedIdIn}. */
  readonly renewedIn?: number;
  readonly clusterId?: string | null;
  readonly foundingVote?: string;
  readonly others: Readonly<Record<NodeId, string>>;
  readonly marksEpoch?: number;
  readonly marks?: WriterMarks;
  /** The fields of a `StartHistory`. Earlier releases refuse a file that nests deeper. */
  readonly startsLog?: number;
  readonly firstStart?: number;
  readonly starts?: StartHistory['starts'];
  readonly capacities?: Readonly<Record<NodeId, Capacity>>;
}

const MAX_BYTES = 1024 * 1024;
const MAX_STARTS = 256;

/**
 * Keeps the storage IDs in a file, so that they survive a restart. A node that loses its own ID has to be replaced, so
 * a second copy is written after the first.
 *
 * @throws HS-2024 if neither copy is intact.
 */
export async function durableStorageIds(
  [file, copy]: readonly [GuardedFile, GuardedFile],
  random: Random,
  onFinding: OnFinding,
): Promise<StorageIds> {
  const [first, second] = [await readIds(file.path), await readIds(copy.path)];
  const [newest] = [first, second]
    .flatMap((ids) => (ids.kind === 'intact' ? ids.content : []))
    .sort((a, b) => (b.generation ?? 0) - (a.generation ?? 0));
  if (newest === undefined && (first.kind === 'corrupt' || second.kind === 'corrupt'))
    throw corruptionError(first.kind === 'corrupt' ? file.path : copy.path, 0, FILE_PROBLEMS.corrupt);
  const start = newest ?? { own: toHex(random.bytes(16)), epoch: 0, others: {} };
  const write = async (current: StoredIds): Promise<void> => {
    const bytes = encodeIds(current);
    for (const each of [file, copy]) await each.write(bytes, () => bytes, replaceDurably);
  };
  const isFirstNewest = first.kind === 'intact' && first.content === newest;
  if (isFirstNewest && second.kind === 'intact' && Buffer.compare(encodeIds(start), encodeIds(second.content)) === 0)
    for (const each of [file, copy]) each.holds(() => encodeIds(start));
  else await write(start);
  // After a crash or an upgrade, the copy may lag or be missing.
  if (second.kind === 'corrupt') onFinding({ file: copy.path, problem: FILE_PROBLEMS.corrupt, isRepaired: true });
  if (newest !== undefined && !isFirstNewest)
    onFinding({ file: file.path, problem: rewriteReason(first.kind), isRepaired: true });
  return new StorageIdTable(start, write);
}

const encodeIds = (ids: StoredIds): Uint8Array => canonicalJsonBytes({ ...ids });

/** Reads one copy of the storage IDs. */
export async function readIds(path: string): Promise<FileReading<StoredIds>> {
  const stored = await readExpendable(path, MAX_BYTES);
  if (stored.kind !== 'intact') return stored;
  // The checksum shows that a node wrote the file, so its fields are not validated.
  const content: unknown = parseJson(stored.content, { maxBytes: MAX_BYTES, maxDepth: 3, source: path });
  return { kind: 'intact', content: content as StoredIds };
}

/** Keeps the storage IDs in memory, for clusters that end with their process. */
export const memoryStorageIds = (own = 'in memory'): StorageIds =>
  new StorageIdTable({ own, epoch: 0, others: {} }, async () => {});

/** Keeps the storage IDs in memory, and hands each new version to `write`. */
export class StorageIdTable implements StorageIds {
  readonly #write: (current: StoredIds) => Promise<void>;
  #current: StoredIds;
  #durable: StoredIds;
  #writing: Promise<void> | null = null;

  constructor(start: StoredIds, write: (current: StoredIds) => Promise<void>) {
    this.#current = this.#durable = start;
    this.#write = write;
  }

  get identity(): StoredIdentity {
    const { own, clusterId = null, foundingVote = null, forgotten = 0, renewedIn = null } = this.#current;
    return { storageId: own, clusterId, foundingVote, lostIn: forgotten, replacedIdIn: renewedIn };
  }

  setIdentity({ storageId, clusterId, foundingVote, lostIn, replacedIdIn }: StoredIdentity): void {
    this.#change({
      own: storageId,
      clusterId,
      forgotten: lostIn,
      ...(foundingVote !== null && { foundingVote }),
      ...(replacedIdIn !== null && { renewedIn: replacedIdIn }),
    });
  }

  get seen(): SeenStorageIds {
    return { epoch: this.#current.epoch, storageIds: this.#current.others };
  }

  setSeen({ epoch, storageIds }: SeenStorageIds): void {
    this.#change({ epoch, others: storageIds });
  }

  get capacities(): Readonly<Record<NodeId, Capacity>> {
    return this.#current.capacities ?? {};
  }

  setCapacities(capacities: Readonly<Record<NodeId, Capacity>>): void {
    this.#change({ capacities });
  }

  marksIn(epoch: number): WriterMarks {
    return epoch === this.#current.marksEpoch ? (this.#current.marks ?? {}) : {};
  }

  setMarks(epoch: number, marks: WriterMarks): void {
    this.#change({ marksEpoch: epoch, marks });
  }

  addStart(log: number, start: StartHistory['starts'][number]): StartHistory {
    const { firstStart = 1, starts: earlier = [] } = log === this.#current.startsLog ? this.#current : {};
    if (earlier.at(-1)?.run === start.run) return { log, first: firstStart, starts: earlier };

    const starts = [...earlier, start].slice(-MAX_STARTS);
    const first = firstStart + earlier.length + 1 - starts.length;
    this.#change({ startsLog: log, firstStart: first, starts });
    return { log, first, starts };
  }

  async flush(): Promise<void> {
    while (this.#durable !== this.#current)
      await (this.#writing ??= this.#writeNewest().finally(() => (this.#writing = null)));
  }

  async #writeNewest(): Promise<void> {
    const current = this.#current;
    await this.#write(current);
    this.#durable = current;
  }

  #change(changed: Partial<StoredIds>): void {
    this.#current = { ...this.#current, ...changed, generation: (this.#current.generation ?? 0) + 1 };
    // Write once for all changes of this turn. A failure resurfaces at the log's next flush, which calls `flush` first.
    queueMicrotask(() => void this.flush().catch(() => {}));
  }
}
