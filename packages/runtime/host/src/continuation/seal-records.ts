import { codes, HyperSyncError } from '@hypersync/base';
import { decode, encode } from '@hypersync/base/shape';
import type { NodeStorage } from '../datadir/node-storage.ts';
import { isSealVote, type SealVote } from '../lifecycle/seal-votes.ts';

export type SealStorage = Pick<NodeStorage, 'readVote' | 'writeVote' | 'readFinalState' | 'writeFinalState'>;

/** Stores a member's vote on a sealed epoch and the final states that it names, one operation at a time. */
export class SealRecords {
  readonly #storage: SealStorage;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(storage: SealStorage) {
    this.#storage = storage;
  }

  /**
   * Returns the member's stored vote, or null if it has cast none.
   *
   * @throws HS-2024 if the vote is corrupt.
   */
  async readVote(epoch: number): Promise<SealVote | null> {
    const bytes = await this.#enqueue(() => this.#storage.readVote(epoch));
    const vote = bytes === null ? null : decode(bytes, isSealVote);
    if (bytes === null || vote !== null) return vote;
    throw new HyperSyncError(codes.storageCorrupt, `The stored vote on the end of epoch ${epoch} is malformed.`);
  }

  writeVote(epoch: number, vote: SealVote): Promise<void> {
    return this.#enqueue(() => this.#storage.writeVote(epoch, encode(vote)));
  }

  readState(epoch: number, digest: string): Promise<Uint8Array | null> {
    return this.#enqueue(() => this.#storage.readFinalState(epoch, digest));
  }

  writeState(epoch: number, digest: string, state: Uint8Array): Promise<void> {
    return this.#enqueue(() => this.#storage.writeFinalState(epoch, digest, state));
  }

  async idle(): Promise<void> {
    await this.#queue;
  }

  #enqueue<T>(operation: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(operation);
    // The caller gets the error through `result`. The next operation only needs to wait for this one.
    this.#queue = result.then(ignore, ignore);
    return result;
  }
}

const ignore = (): void => {};
