/**
 * @file The stored records that the leaderless mechanisms have in common:
 *
 * - `meta`: the lineage and the epoch that own the storage
 * - `cut`: the members that have frozen for the end of the epoch
 * - `s/<session>`: the deduplication record of a client session
 */
import type { DurableImage, Epoch, Guarantee } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import { FrontierCut } from '../convergence/frontier-cut.ts';
import { SessionTable } from '../convergence/session-table.ts';
import type { StableOutput } from '../convergence/stable-output.ts';
import { decodeStorageOwner, encodeStorageOwner } from '../convergence/storage-owner.ts';
import type { Writers } from '../convergence/writers.ts';

/** The key of the record that names the owner of the storage. */
export const META = 'meta';
const CUT = 'cut';
const SESSION_PREFIX = 's/';

/** Writes the common records. A mechanism's subclass adds the records of its own data. */
export class RecordWriter<G extends Guarantee> {
  protected readonly output: StableOutput<G>;

  constructor(output: StableOutput<G>) {
    this.output = output;
  }

  /** Marks the storage as this epoch's. */
  markEpoch(epoch: Epoch, writers: Writers): void {
    this.output.put(META, encodeStorageOwner(epoch, writers));
    this.deleteEarlierCut(writers);
  }

  /** Deletes the cut of the previous epoch, because a freeze holds only for the epoch in which it was made. */
  protected deleteEarlierCut({ isContinued }: Writers): void {
    if (isContinued) this.output.delete(CUT);
  }

  cut(cut: FrontierCut): void {
    const writer = new ByteWriter();
    cut.writeTo(writer);
    this.output.put(CUT, writer.finish());
  }

  /** Adds the receipt of a client's write to `sessions`, and stores the change. */
  session(
    sessions: SessionTable,
    { session, sequence }: { readonly session: number; readonly sequence: number },
    receipt: Uint8Array,
  ): void {
    const { record, evicted } = sessions.note(session, sequence, receipt);
    this.output.put(SESSION_PREFIX + session, record);
    if (evicted !== null) this.output.delete(SESSION_PREFIX + evicted);
  }
}

/** Reads a member's storage at the start of a run. A missing or corrupt record causes a `RangeError`. */
export class StoredRecords {
  readonly #mechanism: string;
  readonly #image: DurableImage;
  readonly #epoch: Epoch;
  readonly #writers: Writers;

  /** @param epoch The epoch of this run, which can be later than the epoch that wrote the storage. */
  constructor(mechanism: string, image: DurableImage, epoch: Epoch, writers: Writers) {
    this.#mechanism = mechanism;
    this.#image = image;
    this.#epoch = epoch;
    this.#writers = writers;
  }

  /** Decodes one record, which `decode` must consume completely. */
  read<T>(key: string, decode: (reader: ByteReader) => T): T {
    const reader = new ByteReader(this.#image.get(key) ?? new Uint8Array(0));
    const value = decode(reader);
    if (!reader.done()) throw this.corrupt(key);
    return value;
  }

  /** Returns the epoch that wrote the storage, and the length of the stored vectors. */
  owner(): { readonly epoch: Epoch; readonly width: number } {
    const owner = decodeStorageOwner(this.#image.get(META), this.#epoch, this.#writers);
    if (owner === null) throw this.wrongOwner();
    return owner;
  }

  /** Returns the stored cut, or an empty cut if an earlier epoch wrote the storage. */
  cut(writtenIn: Epoch): FrontierCut {
    const { count } = this.#writers;
    if (writtenIn !== this.#epoch || !this.#image.has(CUT)) return new FrontierCut(count);
    return this.read(CUT, (reader) => FrontierCut.read(reader, count));
  }

  sessions(): SessionTable {
    const sessions = new SessionTable();
    for (const [key, record] of this.#image) {
      if (!key.startsWith(SESSION_PREFIX)) continue;
      if (!sessions.restore(Number(key.slice(SESSION_PREFIX.length)), record)) throw this.corrupt(key);
    }
    return sessions;
  }

  /** Returns the error for a missing or corrupt record. */
  corrupt(key: string): RangeError {
    return corruptRecord(this.#mechanism, key);
  }

  /** Returns the error for storage that this epoch does not continue. */
  wrongOwner(): RangeError {
    return new RangeError(
      `${this.#mechanism}: the durable state belongs to another epoch, other members or another format; expected epoch ${this.#epoch} with members ${this.#writers.ids.join(', ')}.`,
    );
  }
}

/** Returns the error for a missing or corrupt record of a mechanism. */
export function corruptRecord(mechanism: string, key: string): RangeError {
  return new RangeError(`${mechanism}: record "${key}" of the durable state is missing or corrupt.`);
}
