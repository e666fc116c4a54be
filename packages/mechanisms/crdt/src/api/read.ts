import { bytesToJson, decodeUtf8 } from '@hypersync/consensus-kit';
import type { Json, TypedValue } from '@hypersync/interface';
import { TYPES } from '../address.ts';
import { Refusal } from '../edit.ts';
import { typedValuesOf } from '../keyed/typed-values.ts';
import type { ObjectNode } from '../object-tree.ts';
import type { JsonObject } from './operation.ts';

/** Limit on the values that `object.get` returns, as text or JSON. */
const MAX_READ_BYTES = 3_145_728;

/** Returns the output of `object.get` without the context. */
export function describeObject(node: ObjectNode | null, withValue: boolean): JsonObject | Refusal {
  const tag = node?.types().at(-1);
  if (tag === undefined) return { type: null, value: null };
  if (!withValue) return { type: TYPES[tag], value: null };

  const values = typedValuesOf(node);
  if (values.reduce((sum, { value }) => sum + value.length, 0) > MAX_READ_BYTES) {
    return new Refusal(
      'too-large',
      `The object exceeds ${MAX_READ_BYTES} bytes. Read a part with "path", or only its context with "contextOnly".`,
    );
  }
  const siblings = values.map(toJson);
  return siblings.length === 1 ? siblings[0]! : { ...siblings.at(-1), siblings };
}

function toJson({ type = 'lww-register', value }: TypedValue): JsonObject {
  if (type === 'lww-register' || type === 'mv-register') return { type, value: bytesToJson(value) };
  const text = decodeUtf8(value)!;
  return { type, value: type === 'text' ? text : (JSON.parse(text) as Json) };
}
