/** @file Encodes and decodes the `Sibling` message of client.proto. */
import type { AbiWriter } from '@hypersync/interface';
import type { Sibling } from '@hypersync/kv-model';
import type * as pb from '../generated/client_pb.ts';
import { nested, newWriter, nonEmptyBytes, text } from '../protobuf/fields.ts';

const fields = newWriter();

/** Writes a repeated field of siblings. */
export function writeSiblings(writer: AbiWriter, field: number, siblings: readonly Sibling[]): void {
  for (const { type, value } of siblings) {
    fields.reset();
    nonEmptyBytes(fields, 1, value);
    if (type !== undefined) text(fields, 2, type);
    nested(writer, field, fields);
  }
}

/** Converts a message to a sibling. */
export function decodeSibling({ type, value }: pb.Sibling): Sibling {
  return type === '' ? { value } : { type, value };
}
