import { fromBinary, toBinary } from '@bufbuild/protobuf';
import { COMPARISON_OPERATORS, type KeyRequest, type KeyResult } from '@hypersync/kv-model';
import type { Comparison, StoreRequest, StoreResponse, StoreResult } from '@hypersync/kv-model';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { AnswerSchema, AnswersSchema, RequestSchema, RequestsSchema } from '../../src/generated/client_pb.ts';
import { encodeAnswer, encodeRequest } from '../../src/rpc/codec.ts';
import { decodeFrequentAnswer, decodeFrequentRequest } from '../../src/rpc/fast-decoder.ts';
import { encodeKeyChanges, encodePage } from '../../src/rpc/fast-list-codec.ts';
import { encodeExecute, encodeExecuted } from '../../src/rpc/fast-store-codec.ts';
import { executeAsk } from '../../src/rpc/store-requests.ts';
import { executedOutcome, keyWatchBatch } from '../../src/rpc/store-responses.ts';

const id = fc.integer({ min: 1, max: 0xffff_ffff });
const count = fc.oneof(fc.constant(0), fc.maxSafeNat());
const bytes = fc.oneof(fc.uint8Array({ maxLength: 2 }), fc.uint8Array({ maxLength: 200, size: 'max' }));
const flag = fc.boolean();
const optional = <T>(some: fc.Arbitrary<T>) => fc.option(some, { nil: undefined, freq: 2 });
const few = <T>(item: fc.Arbitrary<T>, maxLength = 3) => fc.array(item, { maxLength });

const keys = { key: bytes, end: optional(bytes) };
const previous = optional(flag);
const range = fc.record({
  type: fc.constant('range'),
  ...keys,
  revision: optional(count),
  limit: optional(count),
  keysOnly: optional(flag),
  count: optional(flag),
});
const lease = optional(fc.oneof(count, fc.constant('keep')));
const put = fc.record({ type: fc.constant('put'), key: bytes, value: optional(bytes), lease, previous });
const operation: fc.Arbitrary<KeyRequest> = fc.oneof(
  range,
  put,
  fc.record({ type: fc.constant('delete'), ...keys, limit: optional(count), previous }),
);
const compared = { ...keys, operator: fc.constantFrom(...COMPARISON_OPERATORS) };
const numeric = fc.constantFrom('version', 'createRevision', 'modRevision', 'lease');
const comparison: fc.Arbitrary<Comparison> = fc.oneof(
  fc.record({ ...compared, target: fc.constant('value'), operand: bytes }),
  fc.record({ ...compared, target: numeric, operand: count }),
);
const requests: fc.Arbitrary<StoreRequest> = fc.oneof(
  operation,
  fc.record({ type: fc.constant('txn'), compare: few(comparison), success: few(operation), failure: few(operation) }),
  fc.record({ type: fc.constant('keep-alive'), lease: count }),
);
const session = fc.record({ id: count, sequence: count });

const revisions = { createRevision: count, modRevision: count, version: count };
const entry = fc.record({ key: bytes, value: bytes, ...revisions, lease: count });
const page = { type: fc.constant('range'), entries: few(entry, 1), more: flag };
const putResult = fc.record(
  { type: fc.constant('put'), previous: entry, truncated: fc.constant(true) },
  { requiredKeys: ['type'] },
);
const keyResult: fc.Arbitrary<KeyResult> = fc.oneof(
  fc.record(page),
  fc.record({ ...page, count }),
  putResult,
  fc.record({ type: fc.constant('delete'), deleted: count, more: flag, previous: few(entry, 1) }),
);
const responsesWith = (results: fc.Arbitrary<StoreResult>): fc.Arbitrary<StoreResponse> =>
  fc.tuple(results, count).map(([result, revision]) => ({ ...result, revision }));

it('encodes a store request like the generated code', async () => {
  const after = fc.record({ epoch: count, seen: fc.constant({ a: 1 }) });
  const options = fc.record({ session, repeats: fc.nat(), level: fc.string(), after }, { requiredKeys: [] });
  const property = fc.property(id, requests, options, (number, request, given) => {
    expect(encodeExecute(number, request, given)).toEqual(encodeRequest(number, executeAsk(request, given)));
  });
  await fc.assert(property, { numRuns: 300 });
});

it('encodes a small response like the generated code', async () => {
  const results = fc.oneof(
    keyResult,
    fc.record({ type: fc.constant('txn'), succeeded: flag, results: few(keyResult) }),
    fc.record({ type: fc.constant('keep-alive'), lease: count, ttlSeconds: count }),
  );
  const property = fc.property(id, responsesWith(results), (number, response) => {
    expect(encodeExecuted(number, response)).toEqual(encodeAnswer(number, executedOutcome(response)));
  });
  await fc.assert(property, { numRuns: 300 });
});

it('encodes a page like the generated code', async () => {
  const pages = fc.record(
    { ...page, entries: few(entry, 5), count, revision: count },
    { requiredKeys: ['type', 'entries', 'more', 'revision'] },
  );
  const property = fc.property(id, pages, (number, response) => {
    expect(new Uint8Array(encodePage(number, response))).toEqual(encodeAnswer(number, executedOutcome(response)));
  });
  await fc.assert(property, { numRuns: 200 });
});

it('encodes the changes of a key watch like the generated code, also for the second watch that shares them', async () => {
  const type = fc.constantFrom('put', 'delete');
  const change = fc.record({ type, entry, previous: entry }, { requiredKeys: ['type', 'entry'] });
  const property = fc.property(id, id, fc.record({ changes: few(change), revision: count }), (first, second, batch) => {
    for (const number of [first, second]) {
      const encoded = new Uint8Array(encodeKeyChanges(number, batch));
      const list = fromBinary(AnswersSchema, encoded);
      expect(list.answers.map((answer) => [answer.id, keyWatchBatch(answer)])).toEqual([[number, batch]]);
      expect(encoded).toEqual(toBinary(AnswersSchema, list));
    }
  });
  await fc.assert(property, { numRuns: 200 });
});

it('leaves nested transactions and lock claims to the library', () => {
  const txn = { type: 'txn', compare: [], success: [], failure: [] } as const;
  const claim = { key: Uint8Array.of(1), fencingToken: 1, isHolder: true };
  const result = { type: 'txn', succeeded: true, results: [], revision: 1 } as const;
  expect([
    encodeExecute(1, { ...txn, failure: [txn] }, {}),
    encodeExecute(1, { type: 'keep-alive', lease: 1, claim }, {}),
    encodeExecuted(1, { ...result, results: [result] }),
    encodeExecuted(1, { type: 'keep-alive', lease: 1, ttlSeconds: 1, claim: { state: 'held' }, revision: 1 }),
  ]).toEqual([null, null, null, null]);
});

const encodedRequests = fc
  .tuple(id, fc.oneof(put, range), fc.record({ session }))
  .map(([number, request, options]) => fromBinary(RequestsSchema, encodeRequest(number, executeAsk(request, options))))
  .map((list) => toBinary(RequestSchema, list.requests[0]!));
const encodedAnswers = fc
  .tuple(id, responsesWith(fc.oneof(putResult, fc.record(page))))
  .map(([number, response]) => fromBinary(AnswersSchema, encodeAnswer(number, executedOutcome(response))))
  .map((list) => toBinary(AnswerSchema, list.answers[0]!));

it.each([
  ['a put or a read', encodedRequests, decodeFrequentRequest, RequestSchema],
  ['their replies', encodedAnswers, decodeFrequentAnswer, AnswerSchema],
] as const)('decodes %s like the library, also after any one byte has changed', async (_, messages, decode, schema) => {
  const property = fc.property(messages, fc.nat(), fc.nat(255), (message, at, byte) => {
    expect(decode(message)).toEqual(fromBinary(schema, message));
    const changed = message.with(at % message.length, byte);
    expect(decode(changed)).toEqual(decode(changed) && fromBinary(schema, changed));
  });
  await fc.assert(property, { numRuns: 500 });
});
