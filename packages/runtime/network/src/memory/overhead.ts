import type { DescMessage } from '@bufbuild/protobuf';
import { countMessages } from '../protobuf/count-messages.ts';

/** What a decoded message and the work for it take, expressed as bytes on the wire. A put is three messages. */
const MESSAGE_BYTES = 160;
/** Counting stops here, so that it does not hold up the node. */
const MAX_COUNTED = 65_536;

/** Returns what to admit beyond the size of an encoded request, because each of its operations becomes objects. */
export function overheadOf(schema: DescMessage, request: Uint8Array): number {
  return MESSAGE_BYTES * countMessages(schema, request, MAX_COUNTED);
}
