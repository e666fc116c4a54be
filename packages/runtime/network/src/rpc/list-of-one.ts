import type { AbiWriter } from '@hypersync/interface';
import { count, nested, newWriter } from '../protobuf/fields.ts';

const item = newWriter();

/**
 * Wraps the contents of `body` in a request or reply, and that in a one-element list. The result is a view of `body`.
 */
export function listOfOne(id: number, field: number, body: AbiWriter): Uint8Array {
  item.reset();
  count(item, 1, id);
  nested(item, field, body);
  nested(body, 1, item);
  return body.written();
}
