/** @file The store requests that work without the built-in store: listing keys, and plain puts and deletes. */
import { isUtf8 } from 'node:buffer';
import { codes, HyperSyncError } from '@hypersync/base';
import { pickOptions } from '@hypersync/base/options';
import type { KeyedValues } from '@hypersync/interface';
import {
  aroundReserved,
  type KeyEntry,
  type RangeRequest,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { boundsOf, bytesOfKey, isWithin, keyOfText, ResponseBudget } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { deleteKeys, readKeys, stampOf } from '../mechanism-state/keys.ts';
import { isKeyed } from '../plugins/requests.ts';
import { CALL_OPTIONS, PROPOSE_OPTIONS, type CallOptions, type ProposeOptions } from '../requests/calls.ts';
import type { StoreHost } from './store-host.ts';

/**
 * Lists keys, or carries out a plain put or delete.
 *
 * @throws HS-2019, with the reason, for any other request.
 */
export async function executeWithoutStore(
  node: StoreHost,
  request: StoreRequest,
  options: ProposeOptions,
): Promise<StoreResponse> {
  const hasKeys = isKeyed(node.member.deps.plugin);
  if (request.type === 'range' && !request.revision)
    return hasKeys ? readKeys(node.mechanism.requests, request, options) : list(node, request, options);
  if (request.type === 'delete' && hasKeys && request.previous !== true && options.receipt === undefined)
    return deleteKeys(node.mechanism.requests, request, options);
  if (request.type === 'put' && request.value !== undefined && !request.lease && request.previous !== true) {
    const { position, certificate } = await node.propose(
      { key: textOf(request.key), value: request.value },
      pickOptions(options, PROPOSE_OPTIONS),
    );
    return { type: 'put', ...stampOf(position), ...(options.receipt && { receipt: certificate }) };
  }
  const missing = hasKeys ? 'previous values' : 'range deletes';
  throw noStoreError(node.member, `Revisions, ${missing}, transactions and leases`);
}

async function list(node: StoreHost, request: RangeRequest, options: CallOptions): Promise<StoreResponse> {
  const parts = (aroundReserved(request) ?? [request]).map(boundsOf);
  const matching = (await entriesOn(node, options))
    .map(({ key, values }) => ({ key: keyOfText(key), value: values.at(-1) }))
    .filter(({ key, value }) => value !== undefined && parts.some((bounds) => isWithin(bounds, key)))
    .sort((a, b) => (a.key < b.key ? -1 : 1));
  const budget = new ResponseBudget();
  const entries: KeyEntry[] = [];
  for (const { key, value: held } of matching.slice(0, request.limit || undefined)) {
    const value = request.keysOnly === true ? new Uint8Array() : held!;
    if (!budget.take(key.length + value.length)) break;
    entries.push({ key: bytesOfKey(key), value, createRevision: 0, modRevision: 0, version: 0, lease: 0 });
  }
  const more = entries.length < matching.length;
  return { type: 'range', entries, more, ...(request.count === true && { count: matching.length }), revision: 0 };
}

/** Returns all entries. Without total order, these are the entries of this node's replica. */
async function entriesOn(node: StoreHost, options: CallOptions): Promise<readonly KeyedValues[]> {
  const { member } = node;
  const { id, operations } = member.descriptor;
  const { hasLog, holdsKeys, waitsFor } = member.kind;
  if (!(hasLog || holdsKeys) || operations.every((kind) => kind === 'publish'))
    throw new HyperSyncError(codes.unsupportedOperation, `Mechanism "${id}" has no keys to list.`, {
      hint: 'Migrate to a mechanism with keys, such as crdt or raft.',
    });
  return (
    await (holdsKeys && waitsFor === 'quorum' ? member.exportState() : node.entries(pickOptions(options, CALL_OPTIONS)))
  ).entries;
}

function textOf(key: Uint8Array): string {
  if (isUtf8(key)) return Buffer.from(key).toString();
  throw new HyperSyncError(codes.unsupportedOperation, 'Without the built-in store, a key must be valid UTF-8.');
}

/** Returns the error that says why this member's epoch lacks the built-in store. */
export function noStoreError({ descriptor, kind }: EpochMember, what: string): HyperSyncError {
  const needs = (requirement: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.unsupportedOperation, `${what} need ${requirement}.`, {
      hint,
      details: { mechanism: descriptor.id },
    });
  if (!kind.hasLog)
    return needs(
      `a total order, which mechanism "${descriptor.id}" does not provide`,
      'Migrate to a total-order mechanism, such as raft.',
    );
  return needs(
    'the built-in store, and this cluster has its own state machine',
    'Submit commands of that state machine instead.',
  );
}
