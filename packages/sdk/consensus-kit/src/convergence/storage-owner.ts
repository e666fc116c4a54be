/** @file The record that ties durable storage to a lineage: format, first epoch, writers and, if later, the epoch. */
import type { Epoch } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import type { Writers } from './writers.ts';

const FORMAT = 1;

export function encodeStorageOwner(epoch: Epoch, { since, ids }: Writers): Uint8Array {
  const writer = new ByteWriter().u8(FORMAT).varint(since);
  writer.list(ids, (inner, id) => inner.string(id));
  if (epoch > since) writer.varint(epoch);
  return writer.finish();
}

/**
 * Returns the epoch that wrote the storage and the length of its vectors, or null if the record is malformed or
 * `epoch` does not continue that epoch.
 */
export function decodeStorageOwner(
  record: Uint8Array | undefined,
  epoch: Epoch,
  writers: Writers,
): { readonly epoch: Epoch; readonly width: number } | null {
  if (record === undefined) return null;
  const reader = new ByteReader(record);
  const format = reader.u8();
  const since = reader.varint();
  const ids = reader.list(writers.count, () => reader.string(record.length));
  const stored = reader.remaining > 0 ? reader.varint(epoch) : since;
  if (!reader.done() || format !== FORMAT || !writers.continues(since, ids)) return null;
  // Writers are added only between epochs, so a record of this epoch must list them all.
  return stored === epoch && ids.length < writers.count ? null : { epoch: stored, width: ids.length };
}
