import type { Epoch, NodeId, Position } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import { readVector, toRecord, writeVector, type Vector } from './version-vector.ts';

/** Encodes the position of an applied write as a `SessionTable` receipt, so that a retry gets the same result. */
export function encodeReceipt(vector: Vector, root: string): Uint8Array {
  const writer = new ByteWriter().string(root);
  writeVector(writer, vector);
  return writer.finish();
}

/** Decodes the position in a receipt from `encodeReceipt`. */
export function positionFromReceipt(
  epoch: Epoch,
  members: readonly NodeId[],
  receipt: Uint8Array,
): Position<'convergent'> {
  const reader = new ByteReader(receipt);
  const root = reader.string(64);
  return { class: 'convergent', epoch, root, frontier: toRecord(members, readVector(reader, members.length)) };
}
