/** @file Turns the JSON in the body of a request into protobuf messages. */
import { fromJson, toBinary, type DescMessage, type JsonObject, type JsonValue } from '@bufbuild/protobuf';
import { status } from '@grpc/grpc-js';
import { codes } from '@hypersync/base';
import { EtcdError } from '../errors.ts';
import { etcdNameOf } from './field-names.ts';

const MAX_PROBLEM_LENGTH = 200;

/** Returns the status for a body that is not a valid request. */
export function invalidJson(problem: string): EtcdError {
  const message = `${codes.protocolViolation}: The body is not a valid request in JSON: ${problem}.`;
  return new EtcdError(status.INVALID_ARGUMENT, message);
}

/** Keeps the digits of an integer that a double cannot hold, such as the ID of a lease. */
function keepDigits(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) ? context?.source : value;
}

/**
 * Drops nulls and unknown fields, as etcd does. The parser's own option for that would also drop an unknown name of an
 * enum's value, and so turn a misspelled comparison into the default comparison.
 */
function knownFields(schema: DescMessage, json: JsonValue): JsonValue {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return json;
  const known: JsonObject = {};
  for (const field of schema.fields) {
    const value = json[etcdNameOf(field)] ?? json[field.jsonName] ?? null;
    const { message } = field;
    if (value === null) continue;
    if (message === undefined) known[field.name] = value;
    else if (Array.isArray(value)) known[field.name] = value.map((one) => knownFields(message, one));
    else known[field.name] = knownFields(message, value);
  }
  return known;
}

/**
 * Converts a request from JSON to protobuf.
 * @throws An `InvalidArgument` status if the text is not a message of this type.
 */
export function encodeJson(schema: DescMessage, text: string): Buffer {
  try {
    const json = JSON.parse(text, keepDigits) as JsonValue;
    const bytes = toBinary(schema, fromJson(schema, knownFields(schema, json)));
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  } catch (thrown) {
    // The parser's messages quote the text, which may hold a password.
    if (thrown instanceof SyntaxError) throw invalidJson('it has a syntax error');
    if (!(thrown instanceof Error)) throw thrown;
    throw invalidJson(thrown.message.replaceAll('hypersync.etcd.', '').slice(0, MAX_PROBLEM_LENGTH));
  }
}

const [QUOTE, BACKSLASH, OPEN, CLOSE] = Buffer.from('"\\{}');
const WHITESPACE = Buffer.from(' \t\r\n');

/** Finds where each object ends in a sequence of JSON objects, which need no separator. */
export class ObjectScanner {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** Whether an object has begun and not ended. */
  get isInObject(): boolean {
    return this.#depth > 0;
  }

  /**
   * Scans the next chunk, and returns the offset after the end of the current object, or null if the object does not
   * end in this chunk.
   * @throws An `InvalidArgument` status for anything but whitespace between objects.
   */
  scan(chunk: Uint8Array): number | null {
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!;
      if (this.#isEscaped) this.#isEscaped = false;
      else if (this.#isInString) {
        this.#isEscaped = byte === BACKSLASH;
        this.#isInString = byte !== QUOTE;
      } else if (byte === OPEN) this.#depth++;
      else if (this.#depth === 0) {
        if (!WHITESPACE.includes(byte)) throw invalidJson('it is not an object');
      } else if (byte === QUOTE) this.#isInString = true;
      else if (byte === CLOSE && --this.#depth === 0) return at + 1;
    }
    return null;
  }
}
