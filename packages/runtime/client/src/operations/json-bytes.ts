/** @file Values in the input and output of an operation: text, or `{ base64 }` for any other bytes. */
import { bytesToJson, type JsonBytes } from '@hypersync/base';
import { bytesOf, Value, type Writable } from '../value.ts';

/** Encodes a value for the input of an operation. */
export function valueToJson(value: Writable): JsonBytes {
  return bytesToJson(bytesOf(value));
}

/** Decodes a value in the output of an operation. */
export function valueFromJson(json: JsonBytes): Value {
  return new Value(typeof json === 'string' ? bytesOf(json) : new Uint8Array(Buffer.from(json.base64, 'base64')));
}
