import type { Writers } from '@hypersync/consensus-kit';
import { RecordWriter } from '@hypersync/consensus-kit/leaderless';
import type { Epoch } from '@hypersync/interface';
import * as image from './image.ts';
import type { Change, KeyedSet } from './keyed-set.ts';
import type { Row } from './row.ts';

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter extends RecordWriter<'convergent'> {
  begin(epoch: Epoch, writers: Writers, set: KeyedSet): void {
    this.markEpoch(epoch, writers);
    this.output.put(image.CLOCK, image.encodeClock(set));
  }

  change({ written, erased }: Change, set: KeyedSet): void {
    for (const row of written) this.row(row);
    for (const key of erased) this.output.delete(image.rowKey(key));
    this.output.put(image.CLOCK, image.encodeClock(set));
  }

  row(row: Row): void {
    this.output.put(image.rowKey(row.key), image.encodeRow(row));
  }

  merged(records: readonly (readonly [key: string, record: Uint8Array | null])[], set: KeyedSet): void {
    for (const [key, record] of records) {
      if (record === null) this.output.delete(image.rowKey(key));
      else this.output.put(image.rowKey(key), record);
    }
    this.output.put(image.CLOCK, image.encodeClock(set));
  }
}
