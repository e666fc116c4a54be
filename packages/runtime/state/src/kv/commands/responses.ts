/** @file Turns what the store has computed into responses. */
import { codes, HyperSyncError } from '@hypersync/base';
import type {
  KeyEntry,
  KeyRequest,
  KeyResult,
  RangeRequest,
  StoreCommand,
  StoreResponse,
  StoreResult,
} from '@hypersync/kv-model';
import { complete, type Work } from '../../machine/work.ts';
import type { IsolatedKeyspace } from '../keyspace/isolated-keyspace.ts';
import { entryOf, type Keyspace } from '../keyspace/keyspace.ts';
import { encodePlainPut } from './put-result.ts';
import { readPage } from '../keyspace/queries.ts';
import type { Locator } from '../model/record.ts';
import { Refusal, throwIfRefused } from '../model/refusal.ts';
import { StepMeter } from '../keyspace/scans.ts';

/** The result of a command in the log. */
export type CommandResult =
  | StoreResult<Locator>
  | { readonly type: 'part'; readonly locator: Locator }
  | { readonly type: 'renew'; readonly ttlSeconds: readonly number[] };

/**
 * Encodes a result for the deduplication table, which is part of the state's digest. The decoders in this file read
 * only what this function has written, so they do not validate the JSON.
 */
export function encodeResult(result: CommandResult, revision: number): Uint8Array {
  if (result.type === 'put' && result.previous === undefined && result.truncated === undefined)
    return encodePlainPut(revision);
  return new Uint8Array(Buffer.from(JSON.stringify([revision, result])));
}

/** What a receipt states about the result of a command. It leaves out the entries that the command has read. */
export interface ResultSummary {
  readonly revision: number;
  /** For a transaction, whether its comparisons held, and then those of each nested one that has run, in order. */
  readonly comparisons?: readonly boolean[] | undefined;
  readonly deleted?: number | undefined;
}

/** Summarizes the output of `encodeResult`. Returns null for any other result of the store. */
export function summaryOf(encoded: Uint8Array | null): ResultSummary | null {
  if (encoded?.[0] !== '['.charCodeAt(0)) return null;
  const [revision, result] = JSON.parse(Buffer.from(encoded).toString()) as [number, CommandResult];
  if (result.type === 'txn') return { revision, comparisons: comparisonsIn(result) };
  return { revision, deleted: 'deleted' in result ? result.deleted : undefined };
}

function comparisonsIn(result: StoreResult<Locator>): readonly boolean[] {
  return result.type === 'txn' ? [result.succeeded, ...result.results.flatMap(comparisonsIn)] : [];
}

/** Returns the locator of a part of a large command. */
export function decodePartResult(encoded: Uint8Array | null): Locator {
  const [, result] = encoded === null ? [] : (JSON.parse(Buffer.from(encoded).toString()) as [number, CommandResult]);
  if (result?.type !== 'part') throw new Refusal('part-missing').toError();
  return result.locator;
}

/**
 * Returns the result of a `renew`: the TTL of each lease, or 0 for one that was not renewed.
 * @throws HS-2058 if it is no longer known.
 */
export function decodeRenewResult(encoded: Uint8Array | null): {
  readonly revision: number;
  readonly ttlSeconds: readonly number[];
} {
  if (encoded === null) throw resultLost();
  const [revision, result] = JSON.parse(Buffer.from(encoded).toString()) as [number, CommandResult];
  if (result.type !== 'renew') throw resultLost();
  return { revision, ttlSeconds: result.ttlSeconds };
}

/**
 * Returns the response to a command that has been applied.
 *
 * @throws The error for which the store refused it.
 * @throws HS-2058 if its result is no longer known.
 */
export function* readResponse(
  keyspace: Keyspace,
  command: StoreCommand,
  encoded: Uint8Array | null,
): Work<StoreResponse> {
  throwIfRefused(encoded);
  if (encoded === null) throw resultLost();
  const [revision, result] = JSON.parse(Buffer.from(encoded).toString()) as [number, StoreResult<Locator>];
  if (result.type !== command.type) throw resultLost();
  if (result.type !== 'put' && result.type !== 'delete' && result.type !== 'txn')
    return { ...(result as StoreResult), revision };
  return { ...(yield* expand({ keyspace, meter: new StepMeter() }, command as KeyRequest, result)), revision };
}

/** Like {@link readResponse}, but at once. */
export function responseTo(keyspace: Keyspace, command: StoreCommand, encoded: Uint8Array | null): StoreResponse {
  return complete(readResponse(keyspace, command, encoded));
}

interface Source {
  readonly keyspace: Keyspace;
  readonly meter: StepMeter;
}

function* expand(source: Source, request: KeyRequest | undefined, result: KeyResult<Locator>): Work<KeyResult> {
  switch (result.type) {
    case 'range': {
      const keysOnly = request?.type === 'range' && request.keysOnly === true;
      return { ...result, entries: yield* entriesAt(source, result.entries, keysOnly) };
    }
    case 'delete':
      return { ...result, previous: yield* entriesAt(source, result.previous) };
    case 'put': {
      const { previous, ...rest } = result;
      return previous === undefined ? rest : { ...rest, previous: (yield* entriesAt(source, [previous]))[0]! };
    }
    case 'txn': {
      const requests = request?.type === 'txn' ? request[result.succeeded ? 'success' : 'failure'] : undefined;
      const results: KeyResult[] = [];
      for (const [i, one] of result.results.entries()) results.push(yield* expand(source, requests?.[i], one));
      return { ...result, results };
    }
  }
}

function* entriesAt({ keyspace, meter }: Source, locators: readonly Locator[], keysOnly = false): Work<KeyEntry[]> {
  const entries: KeyEntry[] = [];
  for (const locator of locators) {
    const record = keyspace.recordAt(locator);
    if (record === null) throw resultLost();
    entries.push(entryOf(record.key, record, keysOnly ? undefined : record.value));
    if (meter.isFullAfter(record.length)) yield;
  }
  return entries;
}

/** Creates HS-2058 for a command that was decided, but whose result is no longer available. */
export function resultLost(): HyperSyncError {
  const message = 'The request was decided, but its result is no longer known.';
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { retryable: false } });
}

/**
 * Reads one page of a range at once, without counting.
 *
 * @throws Refusal if the revision is not available.
 */
export function pageOf(keyspace: IsolatedKeyspace, request: RangeRequest): StoreResponse<RangeRequest> {
  return complete(readPage(keyspace, request));
}
