/** @file The units in which inherited and restored data travels. */
import { ByteReader, ByteWriter, KEY_BYTES } from '@hypersync/consensus-kit';
import { VALUE_BYTES } from '../rumour.ts';
import { ORIGIN_BYTES, UNKEYED, type PastRumour, type TransferredState } from './transferred-state.ts';

export interface GossipEvent extends PastRumour {
  /** The same at every member, and unique within a lineage. */
  readonly id: string;
}

/** An event, or one of the values of a read-only key. */
export type Item = GossipEvent | { readonly key: string; readonly value: Uint8Array };

/** The content of a pinned rumour. */
export interface RestoredBatch {
  /** The Lamport time of the import, which all of its batches share. */
  readonly stamp: number;
  readonly items: readonly Item[];
}

const ID_BYTES = 128;
const BATCH_ITEMS = 512;
const BATCH_BYTES = 128 * 1024;

export function isEvent(item: Item): item is GossipEvent {
  return 'id' in item;
}

/** Lists an inherited state as items: first the events, and then the values of the keys. */
export function itemsOf({ rumours, entries }: TransferredState): readonly Item[] {
  const events = rumours.map((rumour, index) => ({ ...rumour, id: `inherited:${index}` }));
  return [...events, ...entries.flatMap(({ key, values }) => values.map((value) => ({ key, value })))];
}

/** Returns the items from `offset` on that fit in one message, and at least one if there is any. */
export function batchAt<T extends Item>(items: readonly T[], offset: number): readonly T[] {
  const batch: T[] = [];
  let bytes = 0;
  for (const item of items.slice(offset, offset + BATCH_ITEMS)) {
    bytes += item.value.length;
    if (bytes > BATCH_BYTES && batch.length > 0) break;
    batch.push(item);
  }
  return batch;
}

export function writeItems(writer: ByteWriter, items: readonly Item[]): void {
  writer.list(items, (inner, item) => {
    if (isEvent(item)) inner.string(UNKEYED).string(item.id).string(item.origin);
    else inner.string(item.key);
    inner.bytes(item.value);
  });
}

export function readItems(reader: ByteReader): readonly Item[] {
  return reader.list(BATCH_ITEMS, (): Item => {
    const key = reader.string(KEY_BYTES);
    if (key !== UNKEYED) return { key, value: reader.bytes(VALUE_BYTES) };
    return { id: reader.string(ID_BYTES), origin: reader.string(ORIGIN_BYTES), value: reader.bytes(VALUE_BYTES) };
  });
}

export function encodeBatch({ stamp, items }: RestoredBatch): Uint8Array {
  const writer = new ByteWriter().varint(stamp);
  writeItems(writer, items);
  return writer.finish();
}

/** Decodes a batch. Every member takes a malformed one as empty. */
export function decodeBatch(bytes: Uint8Array): RestoredBatch {
  const reader = new ByteReader(bytes);
  const batch = { stamp: reader.varint(), items: readItems(reader) };
  return reader.done() ? batch : { stamp: 0, items: [] };
}
