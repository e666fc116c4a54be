/** @file Encodes the replies of a session. */
import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { StoreResponse } from '@hypersync/kv-model';
import type { Verdict } from '@hypersync/kv-model/claims';
import { encodeAnswer, rejectedOutcome } from '../rpc/codec.ts';
import { encodePage } from '../rpc/fast-list-codec.ts';
import { encodeExecuted } from '../rpc/fast-store-codec.ts';
import { executedOutcome } from '../rpc/store-responses.ts';

const LARGE_VALUE_HINT = 'Upgrade the client, or read a value of this size through the REST API or the etcd API.';

/** Creates HS-2212 for a client that has reached one of its limits. */
export const limitReached = (what: string): HyperSyncError =>
  new HyperSyncError(codes.inFlightLimitReached, `Limit reached: ${what}.`);
/** Creates HS-1008 for a reply that the client could not receive. */
export const tooLarge = ({ length }: Uint8Array, maxBytes: number): HyperSyncError =>
  new HyperSyncError(codes.limitExceeded, `The reply is ${length} bytes long; the limit is ${maxBytes}.`, {
    hint: LARGE_VALUE_HINT,
  });
/** Encodes the reply to a request that has failed. */
export const rejection = (id: number, thrown: unknown): Uint8Array => encodeAnswer(id, rejectedOutcome(thrown));
/** Encodes the response to a store request. */
export const executed = (id: number, response: StoreResponse): Uint8Array =>
  encodeExecuted(id, response) ??
  (response.type === 'range' ? encodePage(id, response) : encodeAnswer(id, executedOutcome(response)));

/** Encodes the response to a command. It has taken effect, so an oversized response must not look like a refusal. */
export function applied(id: number, response: StoreResponse, maxBytes: number): Uint8Array {
  const answer = executed(id, response);
  if (answer.length <= maxBytes) return answer;
  const message = `The request was carried out at revision ${response.revision}, but its result cannot be sent. ${tooLarge(answer, maxBytes).message}`;
  throw new HyperSyncError(codes.writeOutcomeUnknown, message, {
    hint: LARGE_VALUE_HINT,
    details: { retryable: false },
  });
}

/** Encodes a reply whose content is JSON. */
export const json = (id: number, value: JsonValue | object): Uint8Array =>
  encodeAnswer(id, { case: 'json', value: JSON.stringify(value) });

export const verdicts = (id: number, all: readonly Verdict[]): Uint8Array =>
  encodeAnswer(id, { case: 'verdicts', value: { verdicts: [...all] } });

/** Encodes a result, or a rejection if encoding it throws. */
export function orRejection<T>(
  encode: (id: number, result: T) => Uint8Array | null,
  id: number,
  result: T,
): Uint8Array | null {
  try {
    return encode(id, result);
  } catch (thrown) {
    return rejection(id, thrown);
  }
}
