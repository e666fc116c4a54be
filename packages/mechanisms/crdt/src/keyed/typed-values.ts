import { encodeUtf8 } from '@hypersync/consensus-kit';
import type { TypedValue } from '@hypersync/interface';
import { COUNTERS, LWW_REGISTER, MV_REGISTER, TEXT, TYPES, type TypeTag } from '../address.ts';
import type { ObjectNode } from '../object-tree.ts';
import { unpack } from '../packed.ts';
import { lastWritten } from '../types/registers.ts';
import { encodeObject } from './binary.ts';
import { encodeJson } from './json.ts';

/** Returns the values of a key for `get` and `scan`. The saved form of an object is its read encoding. */
export function typedValuesOf(node: ObjectNode | null, { withSaved } = { withSaved: false }): TypedValue[] {
  const byType = node?.types().map((tag) => valuesOfType(node, tag, withSaved)) ?? [];
  return byType.length === 1 ? byType[0]! : byType.flat();
}

function valuesOfType(node: ObjectNode, tag: TypeTag, withSaved: boolean): TypedValue[] {
  const type = TYPES[tag];
  if (tag === LWW_REGISTER) return [{ value: lastWritten(node.entries(tag)) }];
  if (tag === MV_REGISTER) return node.entries(tag).map(({ payload }) => ({ type, value: unpack(payload) }));
  if (tag === TEXT) return [{ type, value: encodeUtf8(node.sequence(tag)!.content() as string) }];
  const value = encodeJson(node, tag);
  return [withSaved && !COUNTERS.includes(tag) ? { type, value, saved: encodeObject(node, tag) } : { type, value }];
}
