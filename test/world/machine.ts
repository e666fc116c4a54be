import { hash } from 'node:crypto';
import { concatBytes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { AbiWriter, type MechanismPlugin, type NodeId } from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import type { BlobStore } from '@hypersync/state';
import { MemoryDisk, type Disk } from '@hypersync/storage';
import { OPERATIONS } from '../../packages/runtime/sandbox/src/abi.ts';
import type { KeyRing } from '../../packages/runtime/host/src/driver/key-ring.ts';
import { memoryStorage, type NodeStorage } from '../../packages/runtime/host/src/datadir/node-storage.ts';
import { Dispatcher } from '../../packages/runtime/sandbox/src/prelude/dispatcher.ts';
import type { Simulation } from './simulation.ts';
import { SimulatedVolume } from './volume.ts';

/** One incarnation of a node. */
export interface Incarnation {
  isOver: boolean;
  /** Whether the disk is full, so that every write fails. */
  isFull: boolean;
  /** Marks a crash point: just before or after an action that peers or the next incarnation can observe. */
  readonly step: (what: string, about?: string) => void;
}

/**
 * A simulated data directory, shared by a node's incarnations. Every operation takes time, and unflushed writes are
 * lost in a crash.
 */
export class SimulatedDataDirectory {
  /** The epochs for which it holds data. */
  readonly epochs = new Set<number>();
  /** The lines of each backup of dropped data, by epoch. */
  readonly dropped = new Map<number, readonly string[]>();
  readonly volume: SimulatedVolume;
  readonly #simulation: Simulation;
  readonly #kept: NodeStorage;
  readonly #open = new Set<Disk>();
  /** Logs that were put back from a copy, by epoch. */
  readonly #restored = new Map<number, Disk>();

  constructor(simulation: Simulation, storageId?: string) {
    this.#simulation = simulation;
    this.#kept = memoryStorage(storageId);
    this.volume = new SimulatedVolume(simulation);
  }

  /** The stored blobs, for changes behind the node's back. */
  get blobs(): BlobStore {
    return this.#kept.blobs;
  }

  /** Opens the directory for a new incarnation, after the previous one has ended. */
  async open(incarnation: Incarnation): Promise<NodeStorage> {
    for (const disk of this.#open) await disk.close();
    this.#open.clear();
    return {
      storageIds: this.#kept.storageIds,
      blobs: this.#openBlobs(incarnation),
      volume: this.volume,
      latest: () => this.#kept.latest(),
      readGenesis: (epoch) => this.#kept.readGenesis(epoch),
      scrub: (onFinding) => this.#kept.scrub(onFinding),
      begin: async (entry) => {
        const { number } = entry.genesis.epoch;
        await this.#reach(incarnation, `before it keeps epoch ${number}`);
        this.epochs.add(number);
        await this.#kept.begin(entry);
        await this.#reach(incarnation, `after it kept epoch ${number}`);
      },
      openDisk: (epoch) => this.#openDisk(incarnation, epoch),
      readVote: (epoch) => this.#kept.readVote(epoch),
      writeVote: async (epoch, vote) => {
        await this.#reach(incarnation, 'before it stores its vote');
        await this.#kept.writeVote(epoch, vote);
        await this.#reach(incarnation, 'after it stored its vote');
      },
      readExclusion: () => this.#kept.readExclusion(),
      writeExclusion: async (exclusion) => {
        await this.#reach(incarnation, 'before it stores its exclusion');
        await this.#kept.writeExclusion(exclusion);
      },
      saveDropped: async (epoch, lines) => {
        await this.#reach(incarnation, 'before it saves dropped data');
        this.dropped.set(epoch, [...lines]);
        return `dropped/${epoch}`;
      },
      retire: async (before, logEpoch) => {
        await this.#reach(incarnation, 'before it drops the last epoch');
        for (const epoch of this.epochs) if (epoch < before && epoch !== logEpoch) this.epochs.delete(epoch);
        await this.#kept.retire(before, logEpoch);
        await this.#reach(incarnation, 'after it dropped the last epoch');
      },
    };
  }

  /** Copies an epoch's log. After a call of the returned function, the next incarnation finds the copy. */
  async copy(epoch: number): Promise<() => void> {
    const disk = await this.#kept.openDisk(epoch);
    const copy = new MemoryDisk(disk.image(), disk.records);
    return () => void this.#restored.set(epoch, copy);
  }

  async #reach(incarnation: Incarnation, what: string, about?: string): Promise<void> {
    await this.#simulation.take('disk');
    if (what.startsWith('before') && this.volume.isImpaired) await this.volume.sync(what);
    incarnation.step(what, about);
    if (incarnation.isOver) throw new HyperSyncError('HS-2021', 'The machine is off.');
    if (incarnation.isFull && what.startsWith('before')) throw new HyperSyncError('HS-2027', 'No space is left.');
  }

  /** The index is in memory, so every incarnation rebuilds it. */
  #openBlobs(incarnation: Incarnation): BlobStore {
    const { blobs } = this.#kept;
    const change = async (what: string, work: () => Promise<void>): Promise<void> => {
      await this.#reach(incarnation, `before ${what}`);
      await work();
      await this.#reach(incarnation, `after ${what}`);
    };
    return {
      ...blobs,
      write: (name, bytes) => change('a blob is written', () => blobs.write(name, bytes)),
      writeRoot: (bytes) => change('the root is written', () => blobs.writeRoot(bytes)),
      remove: (name) => change('a blob is removed', () => blobs.remove(name)),
    };
  }

  async #openDisk(incarnation: Incarnation, epoch: number): Promise<Disk> {
    await this.#reach(incarnation, 'before it opens a log', `epoch ${epoch}`);
    this.epochs.add(epoch);
    const disk = this.#restored.get(epoch) ?? (await this.#kept.openDisk(epoch));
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
        if (!incarnation.isOver) disk.write(batch);
      },
      flush: async () => {
        await this.#reach(incarnation, 'before a flush', `epoch ${epoch}`);
        const tokens = isClosed ? [] : await disk.flush();
        await this.#reach(incarnation, 'after a flush', `epoch ${epoch}`);
        return tokens;
      },
      image: () => disk.image(),
      close: async () => {
        if (incarnation.isOver || isClosed) return;
        isClosed = true;
        this.#open.delete(disk);
        await disk.close();
      },
    };
  }
}

/**
 * Runs a plugin on this thread, with the sandbox's encoding but no isolation. As from a worker, replies are
 * asynchronous and ordered, and stop after release.
 *
 * @param wrap Turns the plugin into that of a Byzantine node.
 */
export async function openRealm(
  simulation: Simulation,
  honest: MechanismPlugin,
  wrap = (plugin: MechanismPlugin) => plugin,
): Promise<Realm> {
  const plugin = wrap(honest);
  await simulation.take('start');
  const dispatcher = new Dispatcher(plugin);
  const writer = new AbiWriter(64 * 1024 * 1024);
  let ended: HyperSyncError | null = null;
  let busyUntil = 0;
  return {
    call: async (operation, request) => {
      if (ended !== null) throw ended;
      writer.reset();
      if (operation === 'rehearse') warmUpOnce(honest, request);
      else dispatcher.dispatch(OPERATIONS[operation], request)(writer);
      const reply = writer.written().slice();
      const { clock } = simulation;
      busyUntil = Math.max(busyUntil, clock.now) + simulation.delay('call');
      return new Promise((resolve, reject) =>
        clock.after(busyUntil - clock.now, () => (ended === null ? resolve(reply) : reject(ended))),
      );
    },
    release: async (reason) => void (ended ??= reason),
  };
}

const warmedUp = new WeakSet<MechanismPlugin>();

/** A warm-up has no reply and leaves only compiled code, which all realms of a plugin share on this thread. */
function warmUpOnce(plugin: MechanismPlugin, request: Uint8Array): void {
  if (warmedUp.has(plugin)) return;
  new Dispatcher(plugin).dispatch(OPERATIONS.rehearse, request);
  warmedUp.add(plugin);
}

/**
 * Replaces Ed25519, whose threads finish in any order, with a digest of signer and message. A mechanism can sign only
 * as itself.
 */
export function simulatedKeys(simulation: Simulation): KeyRing {
  const signatureOf = (signer: NodeId, message: Uint8Array): Buffer =>
    hash('sha512', concatBytes([toUtf8(`${signer}\n`), message]), 'buffer');
  const later = <T>(value: T): Promise<T> => simulation.take('signature').then(() => value);
  return {
    sign: (self, message) => later(signatureOf(self, message)),
    verify: (signer, message, signature) => later(signatureOf(signer, message).equals(signature)),
  };
}
