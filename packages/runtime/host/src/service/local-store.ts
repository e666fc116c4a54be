/** @file Reads of this node's copy of the built-in store, for needs that `NodeStore.execute` does not meet. */
import type { Position } from '@hypersync/interface';
import { checkStoreRequest, type KeyEntry, type RangeRequest, type StoreResponse } from '@hypersync/kv-model';
import type { ResponseRoom } from '@hypersync/network';
import { pageOf, Refusal, Store, type StoreState } from '@hypersync/state';
import type { Node } from '../node/node.ts';
import { noStoreError } from '../node/store-fallback.ts';
import type { ReadOptions } from '../requests/calls.ts';

/**
 * Returns this node's copy of the built-in store.
 *
 * @throws HS-2019 if the epoch has no store, or the reason why the node has ended or is loading its state.
 */
export function localState({ ended, member }: Node): StoreState {
  if (ended !== null) throw ended;
  if (member.state.machine instanceof Store) return member.state.machine.state;
  throw noStoreError(member, 'Reads at a revision');
}

/**
 * Reads a page without a read barrier. That is as good as a linearizable read if the request names a revision.
 *
 * @throws HS-2401 or HS-2402 if this node does not have the revision.
 */
export function localPage(node: Node, request: RangeRequest): StoreResponse<RangeRequest> {
  checkStoreRequest(request);
  try {
    return pageOf(localState(node).keyspace, request);
  } catch (thrown) {
    throw thrown instanceof Refusal ? thrown.toError() : thrown;
  }
}

/** The result of `readEntry`. */
export interface EntryReading {
  readonly entry: KeyEntry | undefined;
  /** The revision that was read. */
  readonly revision: number;
  readonly position: Position;
}

/** Like `Node.read`, but returns the key's entry in the store, by default at the current revision. */
export async function readEntry(
  node: Node,
  { key, revision }: Pick<RangeRequest, 'key' | 'revision'>,
  options: ReadOptions,
  room?: ResponseRoom,
): Promise<EntryReading> {
  const { position } = await node.readBarrier(options);
  await node.store.roomFor({ type: 'range', key, revision }, room);
  const page = localPage(node, { type: 'range', key, revision });
  return { entry: page.entries[0], revision: revision ?? page.revision, position };
}
