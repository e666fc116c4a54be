/**
 * @file Hand-written encoders for `Propose`, `Read` and their replies in client.proto. The protobuf library allocates
 * for each message, which costs more than deciding it. A test compares the output with the generated code.
 * Each result is a view that is valid only until the next call.
 */
import type { Position } from '@hypersync/interface';
import { ANSWER, COMMITTED, CURRENT, PROPOSE, READ, REQUEST, VALUES } from './client-fields.ts';
import { listOfOne } from './list-of-one.ts';
import type { CommittedAnswer, ProposeRequest, ReadRequest, ValuesAnswer } from './messages.ts';
import { bytes, count, newWriter, text } from '../protobuf/fields.ts';
import { encodeReceiptKind } from './receipt-kind.ts';
import { writeSiblings } from './siblings.ts';

const [fields, item] = [newWriter(), newWriter()];

/**
 * Encodes a proposal as a one-element `Requests`.
 * @throws RangeError for a lone surrogate, or a number that is not a non-negative integer.
 */
export function encodeProposal(id: number, request: ProposeRequest): Uint8Array {
  const { session, kind, key, value, expected, seen, repeats = 0, after } = request;
  fields.reset();
  count(fields, PROPOSE.session, session?.id ?? 0);
  count(fields, PROPOSE.sequence, session?.sequence ?? 0);
  if (kind !== undefined) text(fields, PROPOSE.kind, kind);
  if (key !== undefined) text(fields, PROPOSE.key, key);
  if (value.length > 0) bytes(fields, PROPOSE.value, value);
  if (expected !== undefined) bytes(fields, PROPOSE.expected, expected);
  if (seen !== undefined) text(fields, PROPOSE.seen, JSON.stringify(seen));
  count(fields, PROPOSE.repeats, repeats);
  if (after !== undefined) text(fields, PROPOSE.after, JSON.stringify(after));
  count(fields, PROPOSE.receipt, encodeReceiptKind(request.receipt));
  return listOfOne(id, REQUEST.propose, fields);
}

/** Encodes a commit reply as a one-element `Answers`. */
export function encodeCommitted(
  id: number,
  { position, result, certificate, node, current }: CommittedAnswer,
): Uint8Array {
  fields.reset();
  text(fields, COMMITTED.position, positionAsJson(position));
  if (result !== null) bytes(fields, COMMITTED.result, result);
  if (certificate.length > 0) bytes(fields, COMMITTED.certificate, certificate);
  text(fields, COMMITTED.node, node);
  if (current !== undefined) {
    item.reset();
    if (current !== null) bytes(item, CURRENT.value, current);
    bytes(fields, COMMITTED.current, item.written());
  }
  return listOfOne(id, ANSWER.committed, fields);
}

/** Encodes a read as a one-element `Requests`. Throws like `encodeProposal`. */
export function encodeRead(id: number, { key, level = '', after }: ReadRequest): Uint8Array {
  fields.reset();
  if (key !== '') text(fields, READ.key, key);
  if (level !== '') text(fields, READ.level, level);
  if (after !== undefined) text(fields, READ.after, JSON.stringify(after));
  return listOfOne(id, REQUEST.read, fields);
}

/** Encodes the reply to a read as a one-element `Answers`. */
export function encodeValues(id: number, { position, values, node, typed }: ValuesAnswer): Uint8Array {
  fields.reset();
  text(fields, VALUES.position, positionAsJson(position));
  for (const value of values) bytes(fields, VALUES.values, value);
  text(fields, VALUES.node, node);
  if (typed !== undefined) writeSiblings(fields, VALUES.typed, typed);
  return listOfOne(id, ANSWER.values, fields);
}

function positionAsJson(position: Position): string {
  return position.class === 'total-order'
    ? `{"class":"total-order","epoch":${position.epoch},"index":${position.index}}`
    : JSON.stringify(position);
}
