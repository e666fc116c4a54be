/** @file The list of signatures in a quorum certificate. */
import type { NodeId } from '@hypersync/interface';
import { MAX_SIGNATURE } from '../authenticator.ts';
import type { ByteReader, ByteWriter } from '../codec.ts';
import type { WeightTable } from '../weights.ts';

/** One member's signature in a certificate. */
export interface SignedBy {
  readonly signer: NodeId;
  readonly signature: Uint8Array;
}

/** Lists signatures in the order of the members, which `writeSignatures` requires. */
export function sortSignatures(signatures: ReadonlyMap<NodeId, Uint8Array>): SignedBy[] {
  return [...signatures].sort(([a], [b]) => (a < b ? -1 : 1)).map(([signer, signature]) => ({ signer, signature }));
}

/** Writes sorted signatures. Each signer is encoded as its index among the members. */
export function writeSignatures(writer: ByteWriter, signatures: readonly SignedBy[], table: WeightTable): void {
  writer.list(signatures, (w, { signer, signature }) => void w.varint(table.ids.indexOf(signer)).bytes(signature));
}

/** Reads the output of `writeSignatures`, without verifying the signatures or their weight. */
export function readSignatures(reader: ByteReader, table: WeightTable): Map<NodeId, Uint8Array> {
  const signatures = new Map<NodeId, Uint8Array>();
  readSigners(reader, table, (signer) => signatures.set(signer, reader.bytes(MAX_SIGNATURE)));
  return signatures;
}

/**
 * Reads a list whose items each start with a member's index, and calls `readRest` for the rest of each item. It fails
 * the reader unless the indexes strictly ascend, so that no signer can count twice.
 */
export function readSigners(reader: ByteReader, table: WeightTable, readRest: (signer: NodeId) => void): void {
  let last = -1;
  reader.list(table.size, (r) => {
    const index = r.varint();
    const signer = table.ids[index];
    if (signer === undefined || index <= last) return r.fail();
    last = index;
    readRest(signer);
  });
}
