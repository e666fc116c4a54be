import type { DescMessage } from '@bufbuild/protobuf';
import { WireType } from '@bufbuild/protobuf/wire';

const innerSchemas = new Map<DescMessage, readonly (DescMessage | undefined)[]>();

/** Returns the schemas of the fields that are messages, by field number. */
function innerSchemasOf(schema: DescMessage): readonly (DescMessage | undefined)[] {
  const known = innerSchemas.get(schema);
  if (known !== undefined) return known;
  const inner: (DescMessage | undefined)[] = [];
  for (const { number, message } of schema.fields) inner[number] = message;
  innerSchemas.set(schema, inner);
  return inner;
}

/** More than any decoder accepts. */
const MAX_DEPTH = 1024;

/**
 * Returns how many messages an encoded one contains at any depth, but at most `limit`. It allocates nothing for them,
 * and leaves it to the decoder to refuse a malformed one.
 */
export function countMessages(schema: DescMessage, bytes: Uint8Array, limit: number): number {
  let at = 0;
  let count = 0;
  const varint = (): number => {
    let value = 0;
    for (let shift = 0; at < bytes.length; shift += 7) {
      const byte = bytes[at++]!;
      if (shift < 32) value |= (byte & 0x7f) << shift;
      if (byte < 0x80) break;
    }
    return value >>> 0;
  };
  const visit = (outer: DescMessage, end: number, depth: number): void => {
    const fields = innerSchemasOf(outer);
    while (at < end && count < limit) {
      const tag = varint();
      const inner = fields[tag >>> 3];
      // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- an unknown type matches no branch below
      const type: WireType = tag & 7;
      if (inner !== undefined || type === WireType.LengthDelimited) {
        const length = varint();
        const next = Math.min(at + length, end);
        if (inner !== undefined && depth < MAX_DEPTH) {
          count++;
          visit(inner, next, depth + 1);
        }
        at = next;
      } else if (type === WireType.Varint) varint();
      else if (type === WireType.Bit64) at += 8;
      else if (type === WireType.Bit32) at += 4;
    }
  };
  visit(schema, bytes.length, 0);
  return count;
}
