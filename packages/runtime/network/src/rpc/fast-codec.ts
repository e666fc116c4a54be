/**
 * @file Hand-written encoders for `Propose`, `Read` and their replies in client.proto. The protobuf library allocates
 * for each message, which costs more than deciding it. A test compares the output with the generated code.
 * Each result is a view that is valid only until the next call.
 */
import type { Position } from '@hypersync/interface';
import { listOfOne } from './list-of-one.ts';
import type { CommittedAnswer, ProposeRequest, ReadRequest, ValuesAnswer } from './messages.ts';
import { bytes, count, newWriter, text } from '../protobuf/fields.ts';
import { writeSiblings } from './siblings.ts';

const [fields, item] = [newWriter(), newWriter()];

/** Field numbers, which are the same in `Request` and in the matching `Answer`. */
const [PROPOSE, READ] = [2, 3];

/**
 * Encodes a proposal as a one-element `Requests`.
 * @throws RangeError for a lone surrogate, or a number that is not a non-negative integer.
 */
export function encodeProposal(id: number, request: ProposeRequest): Uint8Array {
  const { session, kind, key, value, expected, seen, repeats = 0, after } = request;
  fields.reset();
  count(fields, 1, session?.id ?? 0);
  count(fields, 2, session?.sequence ?? 0);
  if (kind !== undefined) text(fields, 3, kind);
  if (key !== undefined) text(fields, 4, key);
  if (value.length > 0) bytes(fields, 5, value);
  if (expected !== undefined) bytes(fields, 6, expected);
  if (seen !== undefined) text(fields, 7, JSON.stringify(seen));
  count(fields, 8, repeats);
  if (after !== undefined) text(fields, 9, JSON.stringify(after));
  return listOfOne(id, PROPOSE, fields);
}

/** Encodes a commit reply as a one-element `Answers`. */
export function encodeCommitted(
  id: number,
  { position, result, certificate, node, current }: CommittedAnswer,
): Uint8Array {
  fields.reset();
  text(fields, 1, positionAsJson(position));
  if (result !== null) bytes(fields, 2, result);
  if (certificate.length > 0) bytes(fields, 3, certificate);
  text(fields, 4, node);
  if (current !== undefined) {
    item.reset();
    if (current !== null) bytes(item, 1, current);
    bytes(fields, 5, item.written());
  }
  return listOfOne(id, PROPOSE, fields);
}

/** Encodes a read as a one-element `Requests`. Throws like `encodeProposal`. */
export function encodeRead(id: number, { key, level = '', after }: ReadRequest): Uint8Array {
  fields.reset();
  if (key !== '') text(fields, 1, key);
  if (level !== '') text(fields, 2, level);
  if (after !== undefined) text(fields, 3, JSON.stringify(after));
  return listOfOne(id, READ, fields);
}

/** Encodes the reply to a read as a one-element `Answers`. */
export function encodeValues(id: number, { position, values, node, typed }: ValuesAnswer): Uint8Array {
  fields.reset();
  text(fields, 1, positionAsJson(position));
  for (const value of values) bytes(fields, 2, value);
  text(fields, 3, node);
  if (typed !== undefined) writeSiblings(fields, 4, typed);
  return listOfOne(id, READ, fields);
}

function positionAsJson(position: Position): string {
  return position.class === 'total-order'
    ? `{"class":"total-order","epoch":${position.epoch},"index":${position.index}}`
    : JSON.stringify(position);
}
