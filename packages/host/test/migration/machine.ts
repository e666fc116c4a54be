import { hash } from 'node:crypto';
import { concatBytes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { BorderWriter, type MechanismPlugin, type NodeId } from '@hypersync/interface';
import { OPERATIONS } from '../../src/sandbox/abi.ts';
import type { KeyRing } from '../../src/driver/key-ring.ts';
import { memoryStorage, type NodeStorage } from '../../src/datadir/node-storage.ts';
import type { Realm } from '../../src/sandbox/plugin-worker.ts';
import { Dispatcher } from '../../src/sandbox/prelude/dispatcher.ts';
import type { Disk } from '../../src/storage/disk.ts';
import type { Simulation } from './simulation.ts';

/** One incarnation of a node. */
export interface Life {
  isOver: boolean;
  /** Whatever it wants to write fails. */
  isFull: boolean;
  /** It is about to do, or has just done, something that others or its next incarnation can notice: it may end here. */
  readonly step: (what: string, about?: string) => void;
}

/** What a node's incarnations have in common. Everything takes time, and what was not flushed ends with the incarnation. */
export class DataFolder {
  /** Those of which it holds something. */
  readonly epochs = new Set<number>();
  readonly #simulation: Simulation;
  readonly #kept = memoryStorage();
  readonly #open = new Set<Disk>();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  /** For the next incarnation; the last one is over. */
  async open(life: Life): Promise<NodeStorage> {
    for (const disk of this.#open) await disk.close();
    this.#open.clear();
    return {
      storageIds: this.#kept.storageIds,
      latest: () => this.#kept.latest(),
      begin: async (entry) => {
        const { number } = entry.genesis.epoch;
        await this.#reach(life, `before it keeps epoch ${number}`);
        this.epochs.add(number);
        await this.#kept.begin(entry);
        await this.#reach(life, `after it kept epoch ${number}`);
      },
      openDisk: (epoch) => this.#openDisk(life, epoch),
      retire: async (before) => {
        await this.#reach(life, 'before it drops the last epoch');
        for (const epoch of this.epochs) if (epoch < before) this.epochs.delete(epoch);
        await this.#kept.retire(before);
        await this.#reach(life, 'after it dropped the last epoch');
      },
    };
  }

  async #reach(life: Life, what: string, about?: string): Promise<void> {
    await this.#simulation.take('disk');
    life.step(what, about);
    if (life.isOver) throw new Error('the machine is off');
    if (life.isFull && what.startsWith('before')) throw new HyperSyncError('HS-2027', 'No space is left.');
  }

  async #openDisk(life: Life, epoch: number): Promise<Disk> {
    await this.#reach(life, 'before it opens a log', `epoch ${epoch}`);
    this.epochs.add(epoch);
    const disk = await this.#kept.openDisk(epoch);
    // A real one is locked.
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
      write: (batch) => {
        if (!life.isOver) disk.write(batch);
      },
      flush: async () => {
        await this.#reach(life, 'before a flush', `epoch ${epoch}`);
        const tokens = isClosed ? [] : await disk.flush();
        await this.#reach(life, 'after a flush', `epoch ${epoch}`);
        return tokens;
      },
      image: () => disk.image(),
      close: async () => {
        if (life.isOver || isClosed) return;
        isClosed = true;
        this.#open.delete(disk);
        await disk.close();
      },
    };
  }
}

/** The border without its walls: the same bytes, on this thread. As a worker's, its answers come later, in order, and not after its end. */
export async function openRealm(simulation: Simulation, plugin: MechanismPlugin): Promise<Realm> {
  await simulation.take('start');
  const desk = new Dispatcher(plugin);
  const writer = new BorderWriter(64 * 1024 * 1024);
  let ended: HyperSyncError | null = null;
  let busyUntil = 0;
  return {
    call: async (operation, request) => {
      if (ended !== null) throw ended;
      writer.reset();
      desk.dispatch(OPERATIONS[operation], request)(writer);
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

/** A digest of signer and message in place of Ed25519, whose threads finish in any order. A mechanism can ask only for its own. */
export function simulatedKeys(simulation: Simulation): KeyRing {
  const signatureOf = (signer: NodeId, message: Uint8Array): Buffer =>
    hash('sha512', concatBytes([toUtf8(`${signer}\n`), message]), 'buffer');
  const later = <T>(value: T): Promise<T> => simulation.take('signature').then(() => value);
  return {
    sign: (self, message) => later(signatureOf(self, message)),
    verify: (signer, message, signature) => later(signatureOf(signer, message).equals(signature)),
  };
}
