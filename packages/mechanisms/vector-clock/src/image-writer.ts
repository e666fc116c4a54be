import type { Vector } from '@hypersync/consensus-kit';
import { RecordWriter } from '@hypersync/consensus-kit/leaderless';
import { encodeSiblings, type Sibling } from './dotted-store.ts';
import { encodeEvent, type CausalEvent } from './event.ts';
import * as image from './image.ts';

/** Deleting one record costs about as much as visiting this many. */
const VISITS_PER_DELETE = 32;

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter extends RecordWriter<'causal'> {
  clock({ delivered, stable }: { readonly delivered: Vector; readonly stable: Vector }, applied: Vector): void {
    this.output.put(image.CLOCK, image.encodeClock(delivered, stable, applied));
  }

  siblings(key: string, siblings: readonly Sibling[]): void {
    this.record(key, siblings.length === 0 ? null : encodeSiblings(siblings));
  }

  /** Writes the encoded siblings of a key, or deletes it. */
  record(key: string, record: Uint8Array | null): void {
    if (record === null) this.output.delete(image.siblingsKey(key));
    else this.output.put(image.siblingsKey(key), record);
  }

  event(event: CausalEvent): void {
    this.output.put(image.eventKey(event.author, event.counter), encodeEvent(event));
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
        this.output.deleteRange(image.eventKey(author, 0), image.eventKey(author, counter + 1));
      else for (let i = 0; i < count; i++) this.output.delete(image.eventKey(author, counter - i));
    }
  }
}
