import type { Vector, Writers } from '@hypersync/consensus-kit';
import { META, RecordWriter } from '@hypersync/consensus-kit/leaderless';
import type { Epoch } from '@hypersync/interface';
import * as image from './image.ts';
import { NO_BYTES } from '../packed.ts';
import { encodeStoredReceipt, type ReceiptTable } from '../receipts.ts';
import type { Fences } from '../replication/peers.ts';
import type { Change, ReplicaState } from '../replica-state.ts';

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter extends RecordWriter<'convergent'> {
  /** Marks the storage as this epoch's. The `meta` record of this mechanism has its own format. */
  begin(epoch: Epoch, writers: Writers, vector: Vector): void {
    this.deleteEarlierCut(writers);
    this.output.put(META, image.encodeMeta(epoch, writers.ids));
    this.output.put(image.CLOCK, image.encodeClock(vector));
  }

  change({ added, removed }: Change, vector: Vector): void {
    for (const entry of removed) this.output.delete(image.entryKey(entry));
    for (const entry of added) this.output.put(image.entryKey(entry), image.encodeEntry(entry));
    this.output.put(image.CLOCK, image.encodeClock(vector));
  }

  /** Persists the sequence runs that changed since the last call. */
  runs(state: ReplicaState): void {
    const { touched, gone } = state.takeRunChanges();
    for (const dot of gone) this.output.delete(image.runKey(dot));
    for (const run of touched) {
      const key = image.runKey({ author: run.author, counter: run.start });
      this.output.put(key, image.encodeRun(run.sequence.address, run.record()));
    }
  }

  /** Persists the receipts that changed since the last call. */
  receipts(table: ReceiptTable): void {
    for (const [receipt, isKept] of table.takeChanges()) {
      if (isKept) this.output.put(image.receiptKey(receipt), encodeStoredReceipt(receipt));
      else this.output.delete(image.receiptKey(receipt));
    }
  }

  fences(writers: Writers, fences: Fences): void {
    this.output.put(image.FENCES, image.encodeFences(writers, fences));
  }

  beginFetching(): void {
    this.output.put(image.FETCHING, NO_BYTES);
  }

  endFetching(): void {
    this.output.delete(image.FETCHING);
  }
}
