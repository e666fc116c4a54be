import {
  encodeStorageOwner,
  type FrontierCut,
  type SessionTable,
  type StableOutput,
  type Vector,
  type Writers,
} from '@hypersync/consensus-kit';
import type { Epoch } from '@hypersync/interface';
import { encodeSiblings, type Sibling } from './dotted-store.ts';
import { encodeEvent, type CausalEvent } from './event.ts';
import * as image from './image.ts';

/** Deleting one record costs about as much as visiting this many. */
const VISITS_PER_DELETE = 32;

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter {
  readonly #output: StableOutput<'causal'>;

  constructor(output: StableOutput<'causal'>) {
    this.#output = output;
  }

  meta(epoch: Epoch, writers: Writers): void {
    this.#output.put(image.META, encodeStorageOwner(epoch, writers));
    if (writers.isContinued) this.#output.delete(image.CUT);
  }

  clock({ delivered, stable }: { readonly delivered: Vector; readonly stable: Vector }, applied: Vector): void {
    this.#output.put(image.CLOCK, image.encodeClock(delivered, stable, applied));
  }

  siblings(key: string, siblings: readonly Sibling[]): void {
    this.record(key, siblings.length === 0 ? null : encodeSiblings(siblings));
  }

  /** Writes the encoded siblings of a key, or deletes it. */
  record(key: string, record: Uint8Array | null): void {
    if (record === null) this.#output.delete(image.siblingsKey(key));
    else this.#output.put(image.siblingsKey(key), record);
  }

  event(event: CausalEvent): void {
    this.#output.put(image.eventKey(event.author, event.counter), encodeEvent(event));
  }

  session(sessions: SessionTable, { session, sequence }: CausalEvent, receipt: Uint8Array): void {
    const { record, evicted } = sessions.note(session, sequence, receipt);
    this.#output.put(image.sessionKey(session), record);
    if (evicted !== null) this.#output.delete(image.sessionKey(evicted));
  }

  /**
   * Deletes the events that became stable between `before` and `after`.
   * @param keys The size of the store, all of which the storage visits to delete a range.
   */
  forget({ before, after }: { readonly before: Vector; readonly after: Vector }, keys: number): void {
    for (const [author, counter] of after.entries()) {
      const count = counter - before[author]!;
      if (count <= 0) continue;
      if (count * VISITS_PER_DELETE >= keys)
        this.#output.deleteRange(image.eventKey(author, 0), image.eventKey(author, counter + 1));
      else for (let i = 0; i < count; i++) this.#output.delete(image.eventKey(author, counter - i));
    }
  }

  cut(cut: FrontierCut): void {
    this.#output.put(image.CUT, image.encodeCut(cut));
  }
}
