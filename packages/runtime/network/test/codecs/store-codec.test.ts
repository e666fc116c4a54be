import { LIMITS } from '@hypersync/base';
import { expect, it } from 'vitest';
import { decodeAnswers, decodeRequests, encodeAnswer, encodeRequest } from '../../src/rpc/codec.ts';
import { decodeExecuteOptions, decodeStoreRequest, executeAsk } from '../../src/rpc/store-requests.ts';
import { executedOutcome, storeResponse } from '../../src/rpc/store-responses.ts';
import type { Execute } from '../../src/generated/client_pb.ts';
import type { StoreRequest, StoreResult } from '@hypersync/kv-model';

const [key, value, empty] = [Uint8Array.of(0, 0xff), Uint8Array.of(1), new Uint8Array()];
const LARGE = Number.MAX_SAFE_INTEGER;
const entry = { key, value, createRevision: 2, modRevision: LARGE, version: 3, lease: 4 };
const lease = { lease: LARGE, ttlSeconds: 9, remainingSeconds: 0 };
const received = (frame: Uint8Array) => decodeRequests(frame)[0]!.ask.value as Execute;

it.each<StoreRequest>([
  { type: 'range', key, revision: 0, limit: 0, keysOnly: false, count: false },
  { type: 'range', key: empty, end: empty, revision: LARGE, limit: 2, keysOnly: true, count: true },
  { type: 'put', key, value: empty, lease: 0, previous: false },
  { type: 'put', key, lease: 'keep', previous: true },
  { type: 'delete', key, end: value, limit: 3, previous: true },
  { type: 'delete', key: new Uint8Array(), end: new Uint8Array(), previous: false, all: true },
  {
    type: 'txn',
    compare: [
      { key, target: 'value', operator: '=', operand: empty },
      { key, end: empty, target: 'version', operator: '!=', operand: 0 },
      { key, target: 'createRevision', operator: '<', operand: 1 },
      { key, target: 'modRevision', operator: '>', operand: 2 },
      { key, target: 'lease', operator: '=', operand: LARGE },
    ],
    success: [{ type: 'delete', key, previous: false }],
    failure: [{ type: 'txn', compare: [], success: [], failure: [] }],
  },
  { type: 'grant', lease: LARGE, ttlSeconds: 5, holdsHistory: true },
  { type: 'keep-alive', lease: 1 },
  { type: 'revoke', lease: 1 },
  { type: 'lease', lease: 1, keys: true },
  { type: 'leases' },
  { type: 'compact', revision: 7 },
  { type: 'restore-begin', id: 1, exact: true, revision: 2 },
  { type: 'restore-chunk', id: 1, offset: 2 ** 33, bytes: value },
  { type: 'restore-commit', id: 1, length: 2 ** 33 },
  { type: 'skip-revisions', revision: 2 ** 41 },
])('a $type request survives a round trip (%#)', (request) => {
  const options = { session: { id: 5, sequence: 6 }, repeats: 7, level: 'eventual' };
  const message = received(encodeRequest(1, executeAsk(request, options)));
  expect([decodeStoreRequest(message), decodeExecuteOptions(message)]).toStrictEqual([request, options]);
});

it.each<StoreResult>([
  { type: 'range', entries: [entry], more: true },
  { type: 'range', entries: [], more: false, count: 0 },
  { type: 'put', previous: entry },
  { type: 'delete', deleted: 2, more: true, previous: [entry] },
  { type: 'txn', succeeded: true, results: [{ type: 'put' }, { type: 'put', truncated: true }] },
  { type: 'grant', lease: 1, ttlSeconds: 2 },
  { type: 'keep-alive', lease: 1, ttlSeconds: 2 },
  { type: 'revoke', deleted: 3 },
  { type: 'lease', ...lease, keys: [key], more: true },
  { type: 'leases', leases: [lease] },
  { type: 'compact' },
  { type: 'restore-begin', offset: 1 },
  { type: 'restore-chunk', offset: 2 ** 33 },
  { type: 'restore-commit', keys: 4 },
  { type: 'skip-revisions' },
])('a $type response survives a round trip (%#)', (result) => {
  const response = { ...result, revision: LARGE };
  expect(storeResponse(decodeAnswers(encodeAnswer(1, executedOutcome(response)))[0]!)).toStrictEqual(response);
});

it.each([
  {},
  { request: { case: 'txn', value: { success: [{}] } } },
  { request: { case: 'txn', value: { compare: [{ key }] } } },
] as const)('an incomplete request is invalid (%#)', (execute) => {
  const message = received(encodeRequest(1, { case: 'execute', value: execute as never }));
  expect(() => decodeStoreRequest(message)).toThrow(expect.objectContaining({ code: 'HS-2400' }));
});

it('a frame with too many nested messages is refused before they are decoded', () => {
  const success = Array.from({ length: 70_000 }, () => ({}));
  const frame = encodeRequest(1, { case: 'execute', value: { request: { case: 'txn', value: { success } } } });
  expect(frame.length).toBeLessThan(LIMITS.proposalBytes);
  expect(() => decodeRequests(frame)).toThrow('messages in a frame');
});
