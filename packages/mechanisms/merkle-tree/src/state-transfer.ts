import {
  type StateFormat,
  stateTransferHooks,
  ByteWriter,
  encodeStorageOwner,
  Writers,
  zeroVector,
} from '@hypersync/consensus-kit';
import { META } from '@hypersync/consensus-kit/leaderless';
import { readConfig, tracksCausality } from './config.ts';
import { CLOCK, encodeClock, encodeRow, rowKey } from './image.ts';
import type { KeyedSet } from './keyed-set.ts';
import { quotaBytes, readRow, RESERVED, rowBytes, TRANSFERRED, writeRow, type Row } from './row.ts';

/**
 * The state transferred between epochs: the values in key order. Tombstones are dropped, because no older write can
 * enter the next epoch. Versions restart there, and transferred rows have the sequence `TRANSFERRED`.
 */
const stateFormat: StateFormat<readonly Row[]> = {
  label: 'merkle-tree 1',
  write: (writer, rows) => writer.list(rows, writeRow),
  read(reader) {
    const rows = reader.list(reader.remaining, readRow);
    const isTransferred = ({ key, sequence }: Row, i: number): boolean =>
      sequence === TRANSFERRED && !key.startsWith(RESERVED) && (i === 0 || rows[i - 1]!.key < key);
    if (!rows.every(isTransferred)) reader.fail();
    return rows;
  },
  entries: (rows) => rows.map(({ key, value }) => ({ key, values: [value] })),
  adopt(entries, init) {
    const rows = entries.map(({ key, values }): Row => {
      return { key, counter: 1, author: '', sequence: TRANSFERRED, kind: 'value', value: values.at(-1)! };
    });
    // Every release that may run at a feature version must come to the same verdict.
    const sizeOf = tracksCausality(init) ? ({ key, value }: Row) => quotaBytes(key, value.length) : rowBytes;
    const bytes = rows.reduce((sum, row) => sum + sizeOf(row), 0);
    return bytes > readConfig(init.config).maxStateBytes || rows.some(({ key }) => key.startsWith(RESERVED))
      ? null
      : rows;
  },
  image(rows, init) {
    const writers = new Writers(init);
    const image = new Map([
      [META, encodeStorageOwner(init.epoch, writers)],
      [CLOCK, encodeClock({ vector: zeroVector(writers.count), clock: 0 })], // loading the rows advances the clock
    ]);
    for (const row of rows) image.set(rowKey(row.key), encodeRow(row));
    return image;
  },
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(set: KeyedSet): Uint8Array {
  const values = [...set.rows()].filter(({ kind }) => kind === 'value');
  const rows = values.map(({ key, author, kind, value, signature }): Row => {
    const row = { key, counter: 1, author, sequence: TRANSFERRED, kind, value };
    return set.isCausal || signature === undefined ? row : { ...row, signature };
  });
  // A buffer that grows by doubling would exceed what the sandbox lets one step allocate.
  const writer = new ByteWriter(rows.reduce((sum, row) => sum + rowBytes(row), 64)).string(stateFormat.label);
  stateFormat.write(writer, rows);
  return writer.finish();
}
