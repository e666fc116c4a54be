import { fromBinary, toBinary } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { committedAnswer, proposeRequest, readRequest, valuesAnswer } from '../src/rpc/codec.ts';
import { AnswersSchema, RequestsSchema, type Propose, type Read } from '../src/generated/client_pb.ts';
import { encodeCommitted, encodeProposal, encodeRead, encodeValues } from '../src/rpc/fast-codec.ts';

const id = fc.integer({ min: 0, max: 0xffff_ffff });
const count = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
const bytes = fc.uint8Array({ maxLength: 300, size: 'max' });
const position = fc.record({ class: fc.constant('total-order'), epoch: count, index: count });

it('writes a proposal as generated code does', () => {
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
  fc.assert(property);
});

it('and its answer', () => {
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
  fc.assert(property);
});

it('writes a read as generated code does', () => {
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
  fc.assert(property);
});

it('and its values, empty ones too', () => {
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
  fc.assert(property);
});
