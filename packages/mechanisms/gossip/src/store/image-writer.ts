import type { Vector } from '@hypersync/consensus-kit';
import { RecordWriter } from '@hypersync/consensus-kit/leaderless';
import type { Rumour } from '../rumour.ts';
import * as image from './image.ts';
import { isEvent, type Item } from './items.ts';

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter extends RecordWriter<'convergent'> {
  beginJoin(): void {
    this.output.put(image.JOINING, new Uint8Array(0));
  }

  endJoin(): void {
    this.output.delete(image.JOINING);
  }

  /** Stores the inherited items from `offset` on. The first key may have earlier values, which share its record. */
  inherited(items: readonly Item[], offset: number): void {
    const keyAt = (index: number): string | null => {
      const item = items[index];
      return item === undefined || isEvent(item) ? null : item.key;
    };
    for (let index = offset; index < items.length; index++) {
      const item = items[index]!;
      if (isEvent(item)) this.output.put(image.pastKey(index), image.encodePastRumour(item));
      else if (keyAt(index + 1) !== item.key) {
        let first = index;
        while (keyAt(first - 1) === item.key) first--;
        const values = items.slice(first, index + 1).map(({ value }) => value);
        this.output.put(image.entryKey(item.key), image.encodeValues(values));
      }
    }
  }

  incarnation(incarnation: number): void {
    this.output.put(image.INCARNATION, image.encodeIncarnation(incarnation));
  }

  clock(frontier: Vector, delivered: Vector): void {
    this.output.put(image.CLOCK, image.encodeClock(frontier, delivered));
  }

  rumour(rumour: Rumour): void {
    this.output.put(image.rumourKey(rumour), image.encodeRumour(rumour));
  }

  forget(rumours: readonly Rumour[]): void {
    for (const rumour of rumours) this.output.delete(image.rumourKey(rumour));
  }
}
