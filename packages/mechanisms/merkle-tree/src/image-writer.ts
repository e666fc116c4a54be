import {
  encodeStorageOwner,
  type FrontierCut,
  type SessionTable,
  type StableOutput,
  type Writers,
} from '@hypersync/consensus-kit';
import type { Epoch } from '@hypersync/interface';
import * as image from './image.ts';
import type { Change, KeyedSet } from './keyed-set.ts';
import type { Row } from './row.ts';

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter {
  readonly #output: StableOutput<'convergent'>;

  constructor(output: StableOutput<'convergent'>) {
    this.#output = output;
  }

  begin(epoch: Epoch, writers: Writers, set: KeyedSet): void {
    this.#output.put(image.META, encodeStorageOwner(epoch, writers));
    if (writers.isContinued) this.#output.delete(image.CUT);
    this.#output.put(image.CLOCK, image.encodeClock(set));
  }

  change({ written, erased }: Change, set: KeyedSet): void {
    for (const row of written) this.row(row);
    for (const key of erased) this.#output.delete(image.rowKey(key));
    this.#output.put(image.CLOCK, image.encodeClock(set));
  }

  row(row: Row): void {
    this.#output.put(image.rowKey(row.key), image.encodeRow(row));
  }

  merged(records: readonly (readonly [key: string, record: Uint8Array | null])[], set: KeyedSet): void {
    for (const [key, record] of records) {
      if (record === null) this.#output.delete(image.rowKey(key));
      else this.#output.put(image.rowKey(key), record);
    }
    this.#output.put(image.CLOCK, image.encodeClock(set));
  }

  session(sessions: SessionTable, session: number, sequence: number, receipt: Uint8Array): void {
    const { record, evicted } = sessions.note(session, sequence, receipt);
    this.#output.put(image.sessionKey(session), record);
    if (evicted !== null) this.#output.delete(image.sessionKey(evicted));
  }

  cut(cut: FrontierCut): void {
    this.#output.put(image.CUT, image.encodeCut(cut));
  }
}
