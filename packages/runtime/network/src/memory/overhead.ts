/**
 * @file What a request needs beyond its size, because each of its items becomes objects. The costs are expressed as
 * bytes on the wire.
 */
import type { DescMessage } from '@bufbuild/protobuf';
import { countMessages } from '../protobuf/count-messages.ts';

/** A decoded message and the work for it. An operation of a transaction is two messages. */
const MESSAGE_BYTES = 160;
/** An array, an object or an element of JSON. */
const ITEM_BYTES = 24;
/** The name of a property. With it, a put in JSON counts about as much as one in protobuf. */
const NAME_BYTES = 72;

const [QUOTE, BACKSLASH, COMMA, COLON, OPEN_OBJECT, OPEN_ARRAY] = [0x22, 0x5c, 0x2c, 0x3a, 0x7b, 0x5b];

/**
 * Returns the memory that a protobuf request needs beyond its size.
 * @param maxMessages Where counting stops, because the decoder refuses more.
 */
export function overheadOf(schema: DescMessage, request: Uint8Array, maxMessages = Infinity): number {
  return MESSAGE_BYTES * countMessages(schema, request, maxMessages);
}

/** Returns the memory that a JSON request needs beyond its size. It only counts punctuation, and validates nothing. */
export function overheadOfJson(json: Uint8Array): number {
  let overhead = 0;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === QUOTE) at = closingQuote(json, at);
    else if (byte === COMMA || byte === OPEN_OBJECT || byte === OPEN_ARRAY) overhead += ITEM_BYTES;
    else if (byte === COLON) overhead += NAME_BYTES;
  }
  return overhead;
}

function closingQuote(json: Uint8Array, opening: number): number {
  for (let at = json.indexOf(QUOTE, opening + 1); at !== -1; at = json.indexOf(QUOTE, at + 1)) {
    let escapesFrom = at;
    while (json[escapesFrom - 1] === BACKSLASH) escapesFrom--;
    if ((at - escapesFrom) % 2 === 0) return at;
  }
  return json.length;
}
