import { type StateFormat, stateTransferHooks, encodeFinalState, zeroVector } from '@hypersync/consensus-kit';
import { readConfig } from './config.ts';
import { CLOCK, encodeClock, encodeMeta, encodeRow, META, rowKey } from './image.ts';
import type { KeyedSet } from './keyed-set.ts';
import { readRow, RESERVED, rowBytes, writeRow, type Row } from './row.ts';

/**
 * The state transferred between epochs: the values in key order. Tombstones are dropped, because no older write can
 * enter the next epoch. Versions restart there, and transferred rows have `sequence` 0 and are never sent.
 */
const stateFormat: StateFormat<readonly Row[]> = {
  label: 'merkle-tree 1',
  write: (writer, rows) => writer.list(rows, writeRow),
  read(reader) {
    const rows = reader.list(reader.remaining, readRow);
    const isTransferred = ({ key, sequence }: Row, i: number): boolean =>
      sequence === 0 && !key.startsWith(RESERVED) && (i === 0 || rows[i - 1]!.key < key);
    if (!rows.every(isTransferred)) reader.fail();
    return rows;
  },
  entries: (rows) => rows.map(({ key, value }) => ({ key, values: [value] })),
  adopt(entries, { config }) {
    const rows = entries.map(({ key, values }): Row => {
      return { key, counter: 1, author: '', sequence: 0, kind: 'value', value: values.at(-1)! };
    });
    const bytes = rows.reduce((sum, row) => sum + rowBytes(row), 0);
    return bytes > readConfig(config).maxStateBytes || rows.some(({ key }) => key.startsWith(RESERVED)) ? null : rows;
  },
  image(rows, { epoch, members }) {
    const names = members.map(({ id }) => id);
    const image = new Map([
      [META, encodeMeta(epoch, names)],
      [CLOCK, encodeClock({ vector: zeroVector(names.length), clock: 0 })], // loading the rows advances the clock
    ]);
    for (const row of rows) image.set(rowKey(row.key), encodeRow(row));
    return image;
  },
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(set: KeyedSet): Uint8Array {
  const values = [...set.rows()].filter(({ kind }) => kind === 'value');
  return encodeFinalState(
    stateFormat,
    values.map((row) => ({ ...row, counter: 1, sequence: 0 })),
  );
}
