import { fromBinary, toBinary } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { committedAnswer, proposeRequest, readRequest, valuesAnswer } from '../../src/rpc/codec.ts';
import {
  AnswerSchema,
  AnswersSchema,
  RequestSchema,
  RequestsSchema,
  type Propose,
  type Read,
} from '../../src/generated/client_pb.ts';
import { encodeCommitted, encodeProposal, encodeRead, encodeValues } from '../../src/rpc/fast-codec.ts';
import { decodeFrequentAnswer, decodeFrequentRequest } from '../../src/rpc/fast-decoder.ts';

const id = fc.integer({ min: 0, max: 0xffff_ffff });
const count = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const bytes = fc.uint8Array({ maxLength: 300, size: 'max' });
const position = fc.record({ class: fc.constant('total-order'), epoch: count, index: count });

it('encodes a proposal like the generated code', async () => {
  const fields = {
    value: bytes,
    key: fc.string({ unit: 'grapheme' }),
    kind: fc.constantFrom('put', 'compare-delete'),
    expected: bytes,
    seen: position,
    session: fc.record({ id: count, sequence: count }),
    repeats: fc.integer({ min: 1 }),
    after: fc.record({ epoch: count, seen: fc.constant({ a: 1 }) }),
  };
  const property = fc.property(id, fc.record(fields, { requiredKeys: ['value'] }), (number, request) => {
    const written = encodeProposal(number, request);
    const read = fromBinary(RequestsSchema, written);
    expect(read.requests.map((one) => [one.id, proposeRequest(one.ask.value as Propose)])).toEqual([[number, request]]);
    expect(toBinary(RequestsSchema, read)).toEqual(written);
  });
  await fc.assert(property);
});

it('encodes the answer to a proposal like the generated code', async () => {
  const answers = fc.record({
    position,
    result: fc.option(bytes),
    certificate: bytes,
    node: fc.string({ minLength: 1 }),
  });
  const property = fc.property(id, answers, (number, answer) => {
    const written = encodeCommitted(number, answer);
    const read = fromBinary(AnswersSchema, written);
    expect(read.answers.map((one) => [one.id, committedAnswer(one)])).toEqual([[number, answer]]);
    expect(toBinary(AnswersSchema, read)).toEqual(written);
  });
  await fc.assert(property);
});

it('encodes a read like the generated code', async () => {
  const fields = {
    key: fc.string({ unit: 'grapheme' }),
    level: fc.constantFrom('linearizable', 'eventual'),
    after: fc.record({ epoch: count, seen: fc.constant({ a: 1 }) }),
  };
  const property = fc.property(id, fc.record(fields, { requiredKeys: ['key'] }), (number, request) => {
    const written = encodeRead(number, request);
    const read = fromBinary(RequestsSchema, written);
    expect(read.requests.map((one) => [one.id, readRequest(one.ask.value as Read)])).toEqual([[number, request]]);
    expect(toBinary(RequestsSchema, read)).toEqual(written);
  });
  await fc.assert(property);
});

it('encodes the values of a read like the generated code, including empty ones', async () => {
  const values = fc.array(fc.oneof(bytes, fc.constant(new Uint8Array())));
  const property = fc.property(
    id,
    fc.record({ position, values, node: fc.string({ minLength: 1 }) }),
    (number, answer) => {
      const written = encodeValues(number, answer);
      const read = fromBinary(AnswersSchema, written);
      expect(read.answers.map((one) => [one.id, valuesAnswer(one)])).toEqual([[number, answer]]);
      expect(toBinary(AnswersSchema, read)).toEqual(written);
    },
  );
  await fc.assert(property);
});

const key = fc.string({ unit: 'grapheme' });
const nonZeroId = fc.integer({ min: 1, max: 0xffff_ffff });
const plainProposals = fc
  .tuple(
    nonZeroId,
    fc.record({ value: bytes, key, session: fc.record({ id: count, sequence: count }) }, { requiredKeys: ['value'] }),
  )
  .map(([number, request]) => fromBinary(RequestsSchema, encodeProposal(number, request).slice()).requests[0]!)
  .map((request) => toBinary(RequestSchema, request));
const commits = fc
  .tuple(nonZeroId, fc.record({ position, result: fc.option(bytes), certificate: bytes, node: key }))
  .map(([number, answer]) => fromBinary(AnswersSchema, encodeCommitted(number, answer).slice()).answers[0]!)
  .map((answer) => toBinary(AnswerSchema, answer));

it.each([
  ['a plain proposal', plainProposals, decodeFrequentRequest, RequestSchema],
  ['a commit', commits, decodeFrequentAnswer, AnswerSchema],
] as const)(
  'decodes %s like the library, and either rejects a corrupted one or agrees with the library',
  async (_, all, decode, schema) => {
    const property = fc.property(all, fc.nat(), fc.nat(255), (message, at, byte) => {
      expect(decode(message)).toEqual(fromBinary(schema, message));
      const damaged = [message.with(at % Math.min(message.length, 24), byte), message.subarray(0, at % message.length)];
      const accepted = damaged.filter((one) => decode(one) !== null);
      expect(accepted.map((one) => decode(one))).toEqual(accepted.map((one) => fromBinary(schema, one)));
    });
    await fc.assert(property, { numRuns: 500 });
  },
);
