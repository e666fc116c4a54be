/** @file Reads keys, ranges and call options from a request's URL and headers. */
import { isUtf8 } from 'node:buffer';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { executeFor, type StoreOptions } from '@hypersync/host';
import type { ReadLevel } from '@hypersync/interface';
import { prefixRange, type KeyRange, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import type { ApiContext, Call } from '../call.ts';
import { requestOf, sessionOf } from '../idempotency.ts';
import { afterOf } from './session-token.ts';

const NO_BOUND = new Uint8Array();

/** Returns HS-2306 with this message. */
export const invalidRequest = (message: string): HyperSyncError => new HyperSyncError(codes.invalidRequest, message);

/** Returns the key in a parameter, or undefined if the URL does not have it. */
export function keyIn({ parameters }: Call, name: string): Uint8Array | undefined {
  if (parameters[name] === undefined) return undefined;
  const text = String(parameters[name]);
  if (parameters['keyEncoding'] !== 'base64url') return toUtf8(text);
  const key = Buffer.from(text, 'base64url');
  if (key.toString('base64url') === text.replace(/={1,2}$/, '')) return key;
  throw invalidRequest(`The request URL: $.${name} is not valid base64url.`);
}

/** Returns a key for a cluster without the built-in store, whose keys are text. */
export function keyAsText(key: Uint8Array): string {
  if (isUtf8(key)) return Buffer.from(key).toString();
  throw invalidRequest('The key is not valid UTF-8, which this cluster requires.');
}

/**
 * Returns the range that the fields `key`, `prefix`, `from` and `to` select; null if there is none of them.
 *
 * @param source Names the fields' place in error messages.
 */
export function rangeOf(
  field: (name: 'key' | 'prefix' | 'from' | 'to') => Uint8Array | undefined,
  source: string,
): KeyRange | null {
  const [key, prefix, from, to] = [field('key'), field('prefix'), field('from'), field('to')];
  if ([key, prefix, from ?? to].filter((given) => given !== undefined).length > 1)
    throw invalidRequest(`${source} may have only one of key, prefix, and from with to.`);
  if (to?.length === 0) throw invalidRequest(`${source} has an empty to. Omit it for a range without an end.`);
  if (key !== undefined) return { key };
  if (prefix !== undefined) return prefixRange(prefix);
  return (from ?? to) === undefined ? null : { key: from ?? NO_BOUND, end: to ?? NO_BOUND };
}

/** Returns the range that the URL selects, by default all keys. */
export function rangeIn(call: Call): KeyRange {
  return rangeOf((name) => keyIn(call, name), 'The request URL') ?? prefixRange(NO_BOUND);
}

/** Converts the parameter or field `receipt`, which the contract has checked. */
export function receiptOption(receipt: string | undefined): Pick<StoreOptions, 'receipt'> {
  return receipt === undefined ? {} : { receipt: receipt === 'multi-signed' ? receipt : true };
}

/** Returns the options of a store request from the URL and the headers of a call. */
export function optionsOf(call: Call): StoreOptions {
  const { caller, idempotencyKey, parameters, trace } = call;
  const { level, timeoutMs, receipt } = parameters as { level?: ReadLevel; timeoutMs?: number; receipt?: string };
  return {
    ...receiptOption(receipt),
    ...(level !== undefined && { level }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(idempotencyKey !== null && { session: sessionOf(caller, idempotencyKey, requestOf(call)) }),
    ...afterOf(call),
    ...trace,
  };
}

/** Carries out a store request with the caller's identity and options, if the policy allows it. */
export function execute<Request extends StoreRequest>(
  call: Call,
  { node, audit }: ApiContext,
  request: Request,
): Promise<StoreResponse<Request>> {
  return call.guard.execute(request, {
    run: (actor, reauthorize) =>
      executeFor({ by: call.caller.name, audit }, node(), request, {
        ...optionsOf(call),
        actor,
        readmit: reauthorize,
        poolsBytes: true,
        room: call.memory.room,
      }),
    query: (query, actor) => node().store.execute(query, { actor }),
  });
}
