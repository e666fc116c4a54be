/** @file Writes objects in the encoding of `encodeValue`, without allocating anything for each list element. */
import { ByteWriter } from '@hypersync/consensus-kit';
import { isSequence, LWW_REGISTER, MAP, type TypeTag } from '../address.ts';
import type { ObjectNode } from '../object-tree.ts';
import { valueOf } from '../objects.ts';
import { finishPooled } from '../packed.ts';
import type { ReplicaState } from '../replica-state.ts';
import { writeContent } from '../sequence/content.ts';
import { lastWritten } from '../types/registers.ts';
import { writeValue } from '../value.ts';

/** Returns the encoded value of an object: none if the name is unused, several if it was given concurrent types. */
export function readObject(state: ReplicaState, name: string): Uint8Array[] {
  const node = state.node(name);
  return node === null ? [] : node.types().map((type) => encodeObject(node, type));
}

export function encodeObject(node: ObjectNode, type: TypeTag): Uint8Array {
  const writer = new ByteWriter();
  writeObject(writer, node, type);
  return finishPooled(writer);
}

function writeObject(writer: ByteWriter, node: ObjectNode, type: TypeTag): void {
  if (isSequence(type)) return writeContent(writer.u8(type), node.sequence(type)!.content());
  if (type === LWW_REGISTER)
    return writeValue(writer, { type: 'lww-register', value: lastWritten(node.entries(type)) });
  if (type !== MAP) return writeValue(writer, valueOf(node, type));
  writer.u8(type).list(node.sortedFields(), (_, [field, child]) => {
    writer.string(field).list(child.types(), (inner, each) => writeObject(inner, child, each));
  });
}
