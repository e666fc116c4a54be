/** @file Converts the `ReceiptKind` of client.proto. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { ReceiptKind } from '@hypersync/kv-model';
import type { ReceiptKind as Encoded } from '../generated/client_pb.ts';

/** The kinds, at the indexes of their numbers. */
const KINDS = [undefined, true, 'multi-signed'] as const;

export const encodeReceiptKind = (kind: ReceiptKind | undefined): Encoded => KINDS.indexOf(kind) as Encoded;

/** @throws HS-2207 for an unknown number. */
export function decodeReceiptKind(number: number): ReceiptKind {
  const kind = KINDS[number];
  if (kind === undefined) throw new HyperSyncError(codes.protocolViolation, 'The kind of receipt is unknown.');
  return kind;
}
