/** @file Converts store responses to and from the messages of client.proto, and decodes the batches of key watches. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import type { Position } from '@hypersync/interface';
import type * as pb from '../generated/client_pb.ts';
import {
  CLAIM_STATES,
  type ClaimResult,
  type KeyChange,
  type KeyEntry,
  type KeyResult,
  type KeyWatchBatch,
  type LeaseInfo,
  type StoreResponse,
  type StoreResult,
} from '@hypersync/kv-model';
import type { Outcome } from './codec.ts';
import { decodeSibling } from './siblings.ts';

type ResultInit = NonNullable<MessageInitShape<typeof pb.ExecutedSchema>['result']>;
type KeyResultInit = NonNullable<MessageInitShape<typeof pb.KeyResultSchema>['result']>;

/** Converts a store response to its message. */
export function executedOutcome(response: StoreResponse): Outcome {
  const position = response.position === undefined ? '' : JSON.stringify(response.position);
  const { revision, receipt = new Uint8Array() } = response;
  return { case: 'executed', value: { revision: BigInt(revision), position, receipt, result: encodeResult(response) } };
}

function encodeResult(result: StoreResult): ResultInit {
  switch (result.type) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
      return encodeKeyResult(result);
    case 'grant':
      return { case: 'grant', value: encodeRenewal(result) };
    case 'keep-alive':
      return {
        case: 'keepAlive',
        value: { ...encodeRenewal(result), ...(result.claim && { claim: encodeClaim(result.claim) }) },
      };
    case 'revoke':
      return { case: 'revoke', value: { deleted: BigInt(result.deleted) } };
    case 'lease':
      return { case: 'lease', value: { info: encodeLease(result), keys: [...result.keys], more: result.more } };
    case 'leases':
      return { case: 'leases', value: { leases: result.leases.map(encodeLease) } };
    case 'compact':
      return { case: 'compact', value: {} };
    case 'skip-revisions':
      return { case: 'skipRevisions', value: {} };
    case 'restore-begin':
      return { case: 'restoreBegin', value: { offset: BigInt(result.offset) } };
    case 'restore-chunk':
      return { case: 'restoreChunk', value: { offset: BigInt(result.offset) } };
    case 'restore-commit':
      return { case: 'restoreCommit', value: { keys: BigInt(result.keys) } };
  }
}

function encodeKeyResult(result: KeyResult): KeyResultInit {
  switch (result.type) {
    case 'range': {
      const { entries, more, count } = result;
      const counted = count === undefined ? {} : { count: BigInt(count) };
      return { case: 'range', value: { entries: entries.map(encodeEntry), more, ...counted } };
    }
    case 'put': {
      const { previous, truncated = false } = result;
      return { case: 'put', value: { ...(previous && { previous: encodeEntry(previous) }), truncated } };
    }
    case 'delete': {
      const { deleted, more, previous } = result;
      return { case: 'delete', value: { deleted: BigInt(deleted), more, previous: previous.map(encodeEntry) } };
    }
    case 'txn': {
      const results = result.results.map((one) => ({ result: encodeKeyResult(one) }));
      return { case: 'txn', value: { succeeded: result.succeeded, results } };
    }
  }
}

function encodeEntry(entry: KeyEntry): MessageInitShape<typeof pb.KeyEntrySchema> {
  return {
    key: entry.key,
    value: entry.value,
    createRevision: BigInt(entry.createRevision),
    modRevision: BigInt(entry.modRevision),
    version: BigInt(entry.version),
    lease: BigInt(entry.lease),
    type: entry.type ?? '',
    siblings: [...(entry.siblings ?? [])],
  };
}

function encodeRenewal({ lease, ttlSeconds }: Omit<LeaseInfo, 'remainingSeconds'>) {
  return { lease: BigInt(lease), ttlSeconds: BigInt(ttlSeconds) };
}

function encodeClaim(claim: ClaimResult): MessageInitShape<typeof pb.ClaimResultSchema> {
  const state = CLAIM_STATES.indexOf(claim.state) as pb.ClaimResult_State;
  if (claim.state !== 'blocked') return { state };
  return { state, lease: BigInt(claim.lease), remainingMs: BigInt(claim.remainingMs) };
}

function encodeLease(info: LeaseInfo): MessageInitShape<typeof pb.LeaseInfoSchema> {
  return { ...encodeRenewal(info), remainingSeconds: BigInt(info.remainingSeconds) };
}

/**
 * Converts a reply to a store response. Returns undefined if the reply is of another kind.
 * @throws RangeError if a part of it is missing.
 */
export function storeResponse({ outcome }: pb.Answer): StoreResponse | undefined {
  if (outcome.case !== 'executed') return undefined;
  const { revision, position, receipt } = outcome.value;
  const response = { ...decodeResult(outcome.value), revision: Number(revision) };
  if (receipt.length > 0) return { ...response, receipt };
  return position === '' ? response : { ...response, position: JSON.parse(position) as Position<'causal'> };
}

function decodeResult({ result }: pb.Executed): StoreResult {
  switch (result.case) {
    case 'range':
    case 'put':
    case 'delete':
    case 'txn':
    case undefined:
      return decodeKeyResult({ result });
    case 'grant':
      return { type: 'grant', ...decodeRenewal(result.value) };
    case 'keepAlive':
      return {
        type: 'keep-alive',
        ...decodeRenewal(result.value),
        ...(result.value.claim && { claim: decodeClaim(result.value.claim) }),
      };
    case 'revoke':
      return { type: 'revoke', deleted: Number(result.value.deleted) };
    case 'lease': {
      const { info, keys, more } = result.value;
      return { type: 'lease', ...decodeLease(info ?? missing()), keys, more };
    }
    case 'leases':
      return { type: 'leases', leases: result.value.leases.map(decodeLease) };
    case 'compact':
      return { type: 'compact' };
    case 'skipRevisions':
      return { type: 'skip-revisions' };
    case 'restoreBegin':
      return { type: 'restore-begin', offset: Number(result.value.offset) };
    case 'restoreChunk':
      return { type: 'restore-chunk', offset: Number(result.value.offset) };
    case 'restoreCommit':
      return { type: 'restore-commit', keys: Number(result.value.keys) };
  }
}

function decodeKeyResult({ result }: Pick<pb.KeyResult, 'result'>): KeyResult {
  switch (result.case) {
    case 'range': {
      const { entries, more, count } = result.value;
      const counted = count === undefined ? {} : { count: Number(count) };
      return { type: 'range', entries: entries.map(decodeEntry), more, ...counted };
    }
    case 'put': {
      const { previous, truncated } = result.value;
      return { type: 'put', ...(previous && { previous: decodeEntry(previous) }), ...(truncated && { truncated }) };
    }
    case 'delete': {
      const { deleted, more, previous } = result.value;
      return { type: 'delete', deleted: Number(deleted), more, previous: previous.map(decodeEntry) };
    }
    case 'txn':
      return { type: 'txn', succeeded: result.value.succeeded, results: result.value.results.map(decodeKeyResult) };
    case undefined:
      return missing();
  }
}

function decodeEntry(entry: pb.KeyEntry): KeyEntry {
  return {
    key: entry.key,
    value: entry.value,
    createRevision: Number(entry.createRevision),
    modRevision: Number(entry.modRevision),
    version: Number(entry.version),
    lease: Number(entry.lease),
    ...(entry.type !== '' && { type: entry.type }),
    ...(entry.siblings.length > 0 && { siblings: entry.siblings.map(decodeSibling) }),
  };
}

function decodeRenewal({ lease, ttlSeconds }: pb.RenewalResult | pb.LeaseInfo): Omit<LeaseInfo, 'remainingSeconds'> {
  return { lease: Number(lease), ttlSeconds: Number(ttlSeconds) };
}

function decodeClaim(claim: pb.ClaimResult): ClaimResult {
  const state = CLAIM_STATES.find((_, number) => number === claim.state) ?? missing();
  if (state !== 'blocked') return { state };
  return { state, lease: Number(claim.lease), remainingMs: Number(claim.remainingMs) };
}

function decodeLease(info: pb.LeaseInfo): LeaseInfo {
  return { ...decodeRenewal(info), remainingSeconds: Number(info.remainingSeconds) };
}

/** Converts a reply to a batch of a key watch. It returns undefined and throws like {@link storeResponse}. */
export function keyWatchBatch({ outcome }: pb.Answer): KeyWatchBatch | undefined {
  if (outcome.case !== 'keyChanges') return undefined;
  const changes = outcome.value.changes.map(({ deleted, entry, previous }): KeyChange => ({
    type: deleted ? 'delete' : 'put',
    entry: decodeEntry(entry ?? missing()),
    ...(previous && { previous: decodeEntry(previous) }),
  }));
  return { changes, revision: Number(outcome.value.revision) };
}

function missing(): never {
  throw new RangeError('a part of the reply is missing');
}
