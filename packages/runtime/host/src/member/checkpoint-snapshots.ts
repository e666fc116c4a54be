import { codes, errorFrom, HyperSyncError, invariant } from '@hypersync/base';
import type { Install } from '@hypersync/interface';
import {
  decodeCheckpoint,
  encodeCheckpoint,
  type Checkpoint,
  type CheckpointLog,
  type Persistence,
} from '@hypersync/state';
import { staleSnapshotError, type SnapshotOwner } from './inline-snapshots.ts';
import type { Snapshots } from './snapshots.ts';

/** After this many damaged blobs in a row the mechanism fails, and its restart continues after a backoff. */
const RESTORE_ATTEMPTS = 16;

export interface CheckpointDeps {
  readonly log: CheckpointLog;
  readonly machine: Persistence;
  /** The number of checkpoints that may wait for the disk. */
  readonly maxBacklog: number;
  /** Obtains all blobs of a checkpoint, or of a later one of this epoch, and returns that one. */
  readonly fetch: (wanted: Checkpoint, signal: AbortSignal) => Promise<Checkpoint>;
  /** Called when the state starts or stops waiting for a checkpoint. */
  readonly loading: (isLoading: boolean) => void;
  /** Called after each log entry, and after the capture if one was due. */
  readonly applied: () => void;
  /** Called when a checkpoint is durable. Resolves when its descriptor may go to the mechanism. */
  readonly taken: (checkpoint: Checkpoint) => Promise<void>;
}

/**
 * Keeps the state in checkpoints, and gives the mechanism only their descriptors.
 *
 * - A descriptor reaches the mechanism only once its checkpoint is durable, so the log is never compacted too early.
 * - A step that installs a descriptor takes no effect until its checkpoint is durable here. The node therefore never
 *   acknowledges, or discards its log for, a state that it does not have.
 * - The schedule depends only on the decisions since the last checkpoint, so all members take the same ones.
 */
export class CheckpointSnapshots implements Snapshots {
  readonly #member: SnapshotOwner;
  readonly #deps: CheckpointDeps;
  /** The checkpoint that the state is waiting for. */
  #missing: Checkpoint | null = null;
  /** The index of the last checkpoint that was loaded. */
  #loaded = 0;
  /** The index of the last checkpoint whose descriptor has gone to the mechanism. */
  #compacted = 0;
  /** Returns the last checkpoint, once it is durable. Null if this epoch has neither taken nor inherited one. */
  #last: (() => Promise<Checkpoint>) | null = null;
  #decisions = 0;
  #bytes = 0;
  /** When the first of these decisions was applied. */
  #unsavedSince = 0;
  /** How long this node has needed for its last checkpoint, in ms. */
  costMs = 0;

  /**
   * @param start The checkpoint at which the state is, or for which it waits if it `isLoading`. Null if there is none.
   */
  constructor(member: SnapshotOwner, deps: CheckpointDeps, start: Checkpoint | null) {
    this.#member = member;
    this.#deps = deps;
    if (member.state.isLoading) this.#missing = start;
    else if (start !== null) this.#last = async () => start;
  }

  /** The age of the oldest decision that no checkpoint includes, in ms; null if there is none. */
  get unsavedMs(): number | null {
    return this.#decisions === 0 ? null : performance.now() - this.#unsavedSince;
  }

  prepare(install: Install | null, signal: AbortSignal): Promise<void> | null {
    const { log } = this.#deps;
    if (install !== null && install.index > Math.max(this.#loaded, this.#indexOf(this.#missing)))
      this.#missing = this.#descriptorIn(install);
    if (this.#missing !== null) return this.#load(this.#missing, signal);
    return log.backlog > this.#deps.maxBacklog ? log.idle() : null;
  }

  /** Does nothing, because `prepare` has already loaded the checkpoint. */
  install(): void {}

  includes(index: number): boolean {
    return index <= this.#loaded;
  }

  isCheckpointDue(value: Uint8Array, writes: number): boolean {
    const { machine } = this.#deps;
    const { decisions, bytes } = machine.interval;
    const isLimitReached = this.#decisions + writes >= decisions || this.#bytes + value.length >= bytes;
    const { state } = this.#member;
    return state.complete && (isLimitReached || machine.isCheckpointDue || state.asksForCheckpoint(value));
  }

  applied(_index: number, value: Uint8Array, writes: number): void {
    if (!this.#member.state.complete) return;
    const isDue = this.isCheckpointDue(value, writes);
    if (this.#decisions === 0) this.#unsavedSince = performance.now();
    this.#decisions += writes;
    this.#bytes += value.length;
    if (isDue) this.#take().then(this.#compact).catch(this.#fail);
    this.#deps.applied();
  }

  /**
   * Returns the durable checkpoint of the final state. Repeating the call returns the same checkpoint, even after a
   * restart.
   */
  final(): Promise<Checkpoint> {
    return this.#decisions === 0 && this.#last !== null ? this.#last() : this.#take();
  }

  /** Makes `final` take a new checkpoint, because the state has been changed outside the log. */
  invalidateLast(): void {
    this.#last = null;
  }

  readonly #compact = async (checkpoint: Checkpoint): Promise<void> => {
    await this.#deps.taken(checkpoint);
    const { descriptor, driver } = this.#member;
    if (descriptor.capabilities.snapshot !== 'log' || checkpoint.index <= Math.max(this.#compacted, this.#loaded))
      return;
    this.#compacted = checkpoint.index;
    driver.compact(checkpoint.index, encodeCheckpoint(checkpoint));
  };

  #take(): Promise<Checkpoint> {
    const { state, genesis } = this.#member;
    const { log, machine } = this.#deps;
    const position = { epoch: genesis.epoch.number, index: state.logIndex };
    const began = performance.now();
    const [dedup, capture] = [state.encodeDedupTable(), machine.capture()];
    const write = (): Promise<Checkpoint> => {
      const { durable, settled } = log.write(position, dedup, capture);
      settled.then(() => (this.costMs = performance.now() - began), this.#fail);
      return durable;
    };
    const durable = write();
    // Capturing changes the store, so a failed write is repeated with the same capture.
    this.#last = () => durable.catch(write);
    this.#decisions = this.#bytes = 0;
    return durable;
  }

  async #load(wanted: Checkpoint, signal: AbortSignal): Promise<void> {
    const { log, loading } = this.#deps;
    const { state } = this.#member;
    state.awaitCheckpoint();
    loading(true);
    await log.idle();
    const { checkpoint, dedup } = await this.#restore(wanted, signal);
    // The next run of the mechanism loads the checkpoint again, so that its first decision follows the index with which
    // that run was created.
    signal.throwIfAborted();
    this.#loaded = this.#indexOf(checkpoint);
    invariant(this.#loaded >= state.logIndex, 'the applied index never falls', {
      from: state.logIndex,
      to: this.#loaded,
    });
    state.resume(this.#loaded, dedup);
    this.#missing = null;
    this.#last = async () => checkpoint;
    this.#decisions = this.#bytes = 0;
    loading(false);
  }

  /** Fetches and opens a checkpoint. A blob that turns out to be damaged is fetched too. */
  async #restore(wanted: Checkpoint, signal: AbortSignal): Promise<{ checkpoint: Checkpoint; dedup: Uint8Array }> {
    const { log, machine, fetch } = this.#deps;
    for (let checkpoint = wanted, attempts = 1; ; attempts++) {
      checkpoint = await fetch(checkpoint, signal);
      signal.throwIfAborted();
      this.#missing = checkpoint;
      try {
        return { checkpoint, dedup: await log.restore(checkpoint, machine) };
      } catch (thrown) {
        if (errorFrom(thrown).code !== codes.storageCorrupt || attempts === RESTORE_ATTEMPTS) throw thrown;
      }
    }
  }

  /**
   * Returns a checkpoint's index in this epoch. The index is 0 for the epoch's initial checkpoint, whose position is in
   * an earlier epoch.
   */
  #indexOf(checkpoint: Checkpoint | null): number {
    return checkpoint?.epoch === this.#member.genesis.epoch.number ? checkpoint.index : 0;
  }

  #descriptorIn({ index, state: bytes }: Install): Checkpoint {
    const { self, state } = this.#member;
    if (index <= state.logIndex) throw staleSnapshotError(this.#member, index);
    try {
      const checkpoint = decodeCheckpoint(bytes);
      if (this.#indexOf(checkpoint) !== index) throw new RangeError('it belongs to another position');
      return checkpoint;
    } catch (cause) {
      const message = `Node "${self}" received a snapshot that is not a valid checkpoint descriptor.`;
      throw new HyperSyncError(codes.pluginViolatedInterface, message, { cause });
    }
  }

  readonly #fail = (thrown: unknown): void => this.#member.driver.fail(errorFrom(thrown));
}
