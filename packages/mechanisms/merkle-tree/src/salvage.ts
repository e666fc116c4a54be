/**
 * @file Repeats the writes that a readmitted member finds after the damage in its former log. See the kit's `Salvage`.
 */
import { ByteReader, type Writers } from '@hypersync/consensus-kit';
import { Salvage, type LaterChanges } from '@hypersync/consensus-kit/salvage';
import type { DurableImage } from '@hypersync/interface';
import { rowKey } from './image.ts';
import type { Replica } from './replica.ts';
import { compareVersions, readRow, type Row } from './row.ts';
import { versionIn } from './versions.ts';

/** Splits the storage into this mechanism's own records and the salvaged rows. */
export function openSalvage(durable: DurableImage, writers: Writers): { image: DurableImage; salvage: Salvage<Row> } {
  const idOf = (writer: number): string => writers.ids[writer]!;
  const decode = (changes: LaterChanges, former: readonly number[]) => readSalvagedRows(changes, former.map(idOf));
  return Salvage.open(durable, writers, decode, ({ key }) => key);
}

/** Returns the values and tombstones that these writers wrote. */
function readSalvagedRows(changes: LaterChanges, authors: readonly string[]): Row[] {
  return [...changes].flatMap(([key, record]) => {
    if (record === null || !key.startsWith(rowKey(''))) return [];
    const reader = new ByteReader(record);
    const row = versionIn(readRow(reader));
    return reader.done() && row !== null && authors.includes(row.author) ? row : [];
  });
}

/**
 * Discards the salvaged writes that have lost to a change of this step. No peer knows of a salvaged write, so the
 * tombstone that beats it could be erased before the write is repeated.
 */
export function discardBeaten(salvage: Salvage<Row>, { batch, output }: Replica): void {
  for (const { row } of batch.changes) salvage.discard(output, row.key, (own) => compareVersions(row, own) > 0);
}

/**
 * Writes a salvaged row again, unless the set has it or a later version. The row keeps its timestamp, so it wins and
 * loses against the same writes as the original.
 */
export function repeatRow(replica: Replica, row: Row): void {
  const { set, writers } = replica;
  const current = set.find(row.key);
  if (set.includes(row) || (current !== undefined && compareVersions(current, row) > 0)) return;
  replica.issue({ ...set.next(writers.self, row.key, row.kind, row.value), counter: row.counter });
}
