/** @file Repeats the writes after the damage in a former log. See `Salvage`. */
import { ByteReader } from '@hypersync/consensus-kit';
import type { LaterChanges } from '@hypersync/consensus-kit/salvage';
import { rowKey } from './image.ts';
import type { Replica } from './replica.ts';
import { compareVersions, readRow, type Row } from './row.ts';
import { versionIn } from './versions.ts';

/** Returns the values and tombstones that these writers wrote. */
export function readSalvagedRows(changes: LaterChanges, authors: readonly string[]): Row[] {
  return [...changes].flatMap(([key, record]) => {
    if (record === null || !key.startsWith(rowKey(''))) return [];
    const reader = new ByteReader(record);
    const row = versionIn(readRow(reader));
    return reader.done() && row !== null && authors.includes(row.author) ? row : [];
  });
}

/** The write keeps its timestamp, so it wins and loses against the same writes as the original. */
export function repeatRow(replica: Replica, row: Row): void {
  const { set, writers } = replica;
  const current = set.find(row.key);
  if (set.includes(row) || (current !== undefined && compareVersions(current, row) > 0)) return;
  replica.issue({ ...set.next(writers.self, row.key, row.kind, row.value), counter: row.counter });
}
