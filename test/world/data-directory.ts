import { HyperSyncError } from '@hypersync/base';
import type { DurableImage, Persist } from '@hypersync/interface';
import { memoryBlobs, type BlobStore } from '@hypersync/state';
import { applyWrites, MemoryDisk, type Disk } from '@hypersync/storage';
import type { StoredExclusion } from '../../packages/runtime/host/src/datadir/exclusion-file.ts';
import type { NodeStorage, SetAsideLog } from '../../packages/runtime/host/src/datadir/node-storage.ts';
import { withRecoverySteps } from '../../packages/runtime/host/src/datadir/recovery-steps.ts';
import { originOf } from '../../packages/runtime/host/src/datadir/set-aside.ts';
import { StorageIdTable, type StoredIds } from '../../packages/runtime/host/src/datadir/storage-ids.ts';
import { encodeGenesis, type EpochEntry } from '../../packages/runtime/host/src/epoch/epoch.ts';
import type { Node } from '../../packages/runtime/host/src/node/node.ts';
import type { Simulation } from './simulation.ts';
import { SimulatedVolume } from './volume.ts';

/** One run of a node's process. */
export interface NodeRun {
  isOver: boolean;
  /** Its node, once that has loaded. */
  node?: Node;
  /** Marks a crash point: just before or after an action that peers or the next run can observe. */
  readonly step: (what: string, about?: string) => void;
}

type StoredEntry = readonly [key: string, value: Uint8Array];

/** A log that remembers its records, so that it can tell what it held before any of them. */
class Log extends MemoryDisk {
  /** The batches of each record. */
  readonly #records: (readonly Persist[])[];
  #pending: Persist[] = [];

  constructor(image?: DurableImage, records: readonly (readonly Persist[])[] = []) {
    super(image, records.length);
    this.#records = [...records];
  }

  override write(batch: Persist): void {
    super.write(batch);
    this.#pending.push(batch);
  }

  override async flush(): Promise<readonly number[]> {
    const tokens = await super.flush();
    const flushed = this.#pending.findLastIndex(({ token }) => token <= this.durable) + 1;
    if (tokens.length > 0) this.#records.push(this.#pending.splice(0, flushed));
    return tokens;
  }

  override close(): Promise<void> {
    this.#pending = [];
    return super.close();
  }

  copy(): Log {
    return new Log(this.image(), this.#records);
  }

  /** Returns the contents after the first `count` records. */
  imageAfter(count: number): DurableImage {
    const image = new Map<string, Uint8Array>();
    const batches = this.#records.slice(0, count).flat();
    for (const write of batches.flatMap(({ writes }) => writes)) {
      if (write.op === 'put') image.set(write.key, write.value);
      else if (write.op === 'delete') image.delete(write.key);
      else for (const key of image.keys()) if (key >= write.from && key < write.to) image.delete(key);
    }
    return image;
  }

  /** Returns the changes by the records after the first `count`. */
  changesAfter(count: number): SetAsideLog['later'] {
    const later = new Map<string, Uint8Array | null>();
    for (const { writes } of this.#records.slice(count).flat()) applyWrites(later, writes);
    return later;
  }
}

/**
 * A simulated data directory, shared by a node's runs. Every operation takes time, and unflushed writes are
 * lost in a crash.
 */
export class SimulatedDataDirectory {
  /** The lines of each backup of dropped data, by epoch. */
  readonly dropped = new Map<number, readonly string[]>();
  /** The epochs that the node has marked to be moved aside instead of deleted. */
  readonly kept: number[] = [];
  readonly volume: SimulatedVolume;
  /** The stored blobs, for changes behind the node's back. */
  readonly blobs: BlobStore = memoryBlobs();
  /** The content of the file `excluded`. */
  exclusion: StoredExclusion | null = null;
  /** Whether the disk is full, so that every write fails. */
  isFull = false;
  readonly #simulation: Simulation;
  #ids: StoredIds;
  readonly #entries = new Map<number, EpochEntry>();
  readonly #enteredAt = new Map<number, number>();
  #endorsements: Uint8Array | null = null;
  readonly #votes = new Map<number, Uint8Array>();
  readonly #finalStates = new Map<number, ReadonlyMap<string, Uint8Array>>();
  readonly #logs = new Map<number, Log>();
  /** The logs that fail their checksums when they are next opened, with the number of records before the damage. */
  readonly #damaged = new WeakMap<Log, number>();
  /** What is intact of the logs whose damage is in a checkpoint. */
  readonly #checkpointRemains = new WeakMap<Log, DurableImage>();
  /** The logs that were last set aside, by epoch. */
  readonly #setAside = new Map<number, SetAsideLog>();
  /** The logs whose member has yet to catch up, by epoch. */
  readonly #catchingUp = new Set<number>();
  readonly #open = new Set<Disk>();

  constructor(simulation: Simulation, storageId: string) {
    this.#simulation = simulation;
    this.#ids = { own: storageId, epoch: 0, others: {} };
    this.volume = new SimulatedVolume(simulation);
  }

  /** The epochs for which it holds data. */
  get epochs(): readonly number[] {
    return [...new Set([...this.#entries.keys(), ...this.#logs.keys()])];
  }

  /** The durable IDs of this directory, and of those that its node has met. */
  get ids(): StoredIds {
    return this.#ids;
  }

  /** The newest epoch that the node has entered. */
  get latest(): EpochEntry | null {
    return this.#entries.get(Math.max(...this.#entries.keys())) ?? null;
  }

  /** Opens the directory for a new run, after the previous one has ended. */
  async open(nodeRun: NodeRun): Promise<NodeStorage> {
    for (const disk of this.#open) await disk.close();
    this.#open.clear();
    const change = async (before: string, after: string | null, work: () => unknown): Promise<void> => {
      await this.#reach(nodeRun, `before ${before}`);
      await work();
      if (after !== null) await this.#reach(nodeRun, `after ${after}`);
    };
    const changeBlobs = (what: string, work: () => Promise<void>): Promise<void> => change(what, what, work);
    const storageIds = new StorageIdTable(this.#ids, (ids) =>
      change('it stores its storage IDs', null, () => (this.#ids = ids)),
    );
    const { blobs } = this;
    return {
      storageIds,
      // The index is in memory, so every run rebuilds it.
      blobs: {
        ...blobs,
        write: (name, bytes) => changeBlobs('a blob is written', () => blobs.write(name, bytes)),
        writeRoot: (bytes) => changeBlobs('the root is written', () => blobs.writeRoot(bytes)),
        remove: (name) => changeBlobs('a blob is removed', () => blobs.remove(name)),
      },
      volume: this.volume,
      latest: async () => this.latest,
      readGenesis: async (epoch) => this.#entries.get(epoch)?.genesis ?? null,
      async *scrub() {},
      begin: (entry) => {
        const { number } = entry.genesis.epoch;
        return change(`it keeps epoch ${number}`, `it kept epoch ${number}`, () => this.#entries.set(number, entry));
      },
      openDisk: (epoch) => this.#openDisk(nodeRun, epoch, () => storageIds.flush()),
      readSetAside: async (epoch) => this.#setAside.get(epoch) ?? null,
      setAsideIfDamaged: async (epoch) => {
        const log = this.#logs.get(epoch);
        if (log === undefined || !this.#damaged.has(log)) return false;
        await change('it sets a log aside', null, () => this.#setAside.set(epoch, this.#remainsOf(epoch, log)));
        return true;
      },
      isCatchingUp: async (epoch) => this.#catchingUp.has(epoch),
      markCatchingUp: (epoch, isSet) =>
        isSet
          ? change('it marks a new log', null, () => this.#catchingUp.add(epoch))
          : change('it drops the mark of a new log', null, () => this.#catchingUp.delete(epoch)),
      enteredAt: async (epoch, now) => {
        if (!this.#enteredAt.has(epoch)) this.#enteredAt.set(epoch, now);
        return this.#enteredAt.get(epoch)!;
      },
      readVote: async (epoch) => this.#votes.get(epoch) ?? null,
      writeVote: (epoch, vote) =>
        change('it stores its vote', 'it stored its vote', () => this.#votes.set(epoch, vote)),
      readFinalState: async (epoch, digest) => this.#finalStates.get(epoch)?.get(digest) ?? null,
      writeFinalState: (epoch, digest, state) =>
        change('it stores the state for its vote', null, () =>
          this.#finalStates.set(epoch, new Map(this.#finalStates.get(epoch)).set(digest, state)),
        ),
      keep: async () => void this.kept.push(...this.#entries.keys()),
      readExclusion: async () => this.exclusion,
      writeExclusion: (exclusion) => change('it stores its exclusion', null, () => (this.exclusion = exclusion)),
      readEndorsements: async () => this.#endorsements,
      writeEndorsements: (encoded) => change('it stores endorsements', null, () => (this.#endorsements = encoded)),
      saveDropped: async (epoch, lines) => {
        await change('it saves dropped data', null, () => this.dropped.set(epoch, [...lines]));
        return `dropped/${epoch}`;
      },
      retire: (before, logEpoch) =>
        change('it drops the last epoch', 'it dropped the last epoch', () => {
          for (const files of [this.#entries, this.#logs, this.#votes, this.#finalStates, this.#catchingUp])
            for (const epoch of files.keys()) if (epoch < before && epoch !== logEpoch) files.delete(epoch);
        }),
    };
  }

  /** Returns a copy of all that is durable, as a snapshot of the volume would hold it. */
  async copy(): Promise<SimulatedDataDirectory> {
    const copy = await this.#withCheckpoints(this.#ids);
    copy.exclusion = this.exclusion;
    copy.#endorsements = this.#endorsements;
    for (const [epoch, entry] of this.#entries) copy.#entries.set(epoch, entry);
    for (const [epoch, vote] of this.#votes) copy.#votes.set(epoch, vote);
    for (const [epoch, states] of this.#finalStates) copy.#finalStates.set(epoch, states);
    for (const epoch of this.#catchingUp) copy.#catchingUp.add(epoch);
    for (const [epoch, log] of this.#logs) {
      copy.#logs.set(epoch, log.copy());
      const intact = this.#damaged.get(log);
      if (intact !== undefined) copy.#damaged.set(copy.#logs.get(epoch)!, intact);
    }
    for (const [epoch, log] of this.#setAside) copy.#setAside.set(epoch, log);
    return copy;
  }

  /** Copies an epoch's log. After a call of the returned function, the next run finds the copy. */
  copyLog(epoch: number): () => void {
    const copy = this.#logs.get(epoch)!.copy();
    return () => void this.#logs.set(epoch, copy);
  }

  /** Ends a hang, and frees space. */
  mend(): void {
    this.isFull = false;
    this.volume.release();
  }

  /** Flips a bit in a record of each log, counted from its end. The node notices that when it next opens the log. */
  damageLogs(fromEnd = 2): void {
    for (const log of this.#logs.values()) this.#damaged.set(log, Math.max(0, log.records - fromEnd));
  }

  /** Treats each log as one checkpoint, and damages the entries that `choose` picks from the sorted list. */
  damageCheckpoints(choose: (entries: readonly StoredEntry[]) => readonly StoredEntry[]): void {
    for (const log of this.#logs.values()) {
      const remains = new Map([...log.image()].sort(([a], [b]) => (a < b ? -1 : 1)));
      for (const [key] of choose([...remains])) remains.delete(key);
      this.#damaged.set(log, 0);
      this.#checkpointRemains.set(log, remains);
    }
  }

  /** Returns the directory as `setAside` leaves it: with the checkpoints, a new storage ID, and its logs aside. */
  async withEpochsSetAside(storageId: string): Promise<SimulatedDataDirectory> {
    const epoch = this.latest?.genesis.epoch ?? null;
    const next = await this.#withCheckpoints({ own: storageId, epoch: 0, others: {}, forgotten: epoch?.number ?? 1 });
    for (const [number, log] of this.#logs) next.#setAside.set(number, this.#remainsOf(number, log));
    return next;
  }

  /** Returns the bytes of the latest genesis, the intact records and the checkpoints, to search for a value in them. */
  async contents(): Promise<Buffer> {
    const { latest } = this;
    const logs = [...this.#logs.values()].flatMap((log) => [...this.#intactPartOf(log).values()]);
    const offered = latest?.offer?.flatMap(({ values }) => values) ?? [];
    const blobs = (await this.blobs.list()).map((name) => this.#readBlob(name));
    return Buffer.concat([...(latest === null ? [] : [encodeGenesis(latest.genesis)]), ...offered, ...logs, ...blobs]);
  }

  #remainsOf(epoch: number, log: Log): SetAsideLog {
    const later = this.#checkpointRemains.get(log) ?? log.changesAfter((this.#damaged.get(log) ?? log.records) + 1);
    return { image: this.#intactPartOf(log), later, ...originOf(epoch, this.#ids, this.latest?.genesis.epoch ?? null) };
  }

  #intactPartOf(log: Log): DurableImage {
    const intact = this.#damaged.get(log);
    return intact === undefined ? log.image() : log.imageAfter(intact);
  }

  #readBlob(name: string): Buffer {
    return this.blobs.read(name, 0, Number.MAX_SAFE_INTEGER);
  }

  async #withCheckpoints(ids: StoredIds): Promise<SimulatedDataDirectory> {
    const copy = new SimulatedDataDirectory(this.#simulation, ids.own);
    copy.#ids = ids;
    for (const name of await this.blobs.list()) await copy.blobs.write(name, this.#readBlob(name));
    const root = await this.blobs.readRoot();
    if (root !== null) await copy.blobs.writeRoot(root);
    return copy;
  }

  async #reach(nodeRun: NodeRun, what: string, about?: string): Promise<void> {
    await this.#simulation.take('disk');
    if (what.startsWith('before')) this.#simulation.work.syncs++;
    if (what.startsWith('before') && this.volume.isImpaired) await this.volume.sync(what);
    nodeRun.step(what, about);
    if (nodeRun.isOver) throw new HyperSyncError('HS-2021', 'The machine is off.');
    const needsSpace = what.startsWith('before') && !/drops|removed/.test(what);
    if (this.isFull && needsSpace) throw new HyperSyncError('HS-2027', 'No space is left.');
  }

  async #openDisk(nodeRun: NodeRun, epoch: number, beforeWrite: () => Promise<void>): Promise<Disk> {
    await this.#reach(nodeRun, 'before it opens a log', `epoch ${epoch}`);
    const disk = this.#logs.get(epoch) ?? new Log();
    this.#logs.set(epoch, disk);
    if (this.#damaged.has(disk)) {
      const damage = new HyperSyncError('HS-2024', `A record in the log of epoch ${epoch} fails its checksum.`);
      throw withRecoverySteps(damage, 'data', this.latest?.genesis.epoch.members.length ?? null);
    }
    // A real log is locked.
    if (this.#open.has(disk)) this.#simulation.fail(new Error(`the log of epoch ${epoch} is opened twice`));
    this.#open.add(disk);
    let isClosed = false;
    return {
      get newest() {
        return disk.newest;
      },
      get durable() {
        return disk.durable;
      },
      get records() {
        return disk.records;
      },
      write: (batch) => {
        if (!nodeRun.isOver) disk.write(batch);
      },
      flush: async () => {
        await beforeWrite();
        await this.#reach(nodeRun, 'before a flush', `epoch ${epoch}`);
        const tokens = isClosed ? [] : await disk.flush();
        await this.#reach(nodeRun, 'after a flush', `epoch ${epoch}`);
        return tokens;
      },
      image: () => disk.image(),
      close: async () => {
        if (nodeRun.isOver || isClosed) return;
        isClosed = true;
        this.#open.delete(disk);
        await disk.close();
      },
    };
  }
}
