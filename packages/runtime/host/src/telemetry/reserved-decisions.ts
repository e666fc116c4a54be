/** @file Keeps the reserved keys out of the decision stream of a client that may not back them up. */
import type { Decision } from '@hypersync/interface';
import { decodeWrite, isReserved, RESERVED_PREFIX, type KeyRequest } from '@hypersync/kv-model';
import { decodeCommand, isCommand, isOffer, isSlice } from '@hypersync/state';

const NOTHING = new Uint8Array();

/** Blanks the key, value and certificate of a decision that can hold reserved keys, unless `maySee` returns true. */
export function withoutReserved(decision: Decision, maySee: () => boolean): Decision {
  if (!canHoldReserved(decision) || maySee()) return decision;
  return { ...decision, key: '', value: NOTHING, certificate: NOTHING };
}

export function canHoldReserved({ position, key, value }: Decision): boolean {
  if (position.class !== 'total-order') return isReserved(key);
  // An offer or a slice can be cut at any byte, so the reserved prefix may be in another part.
  if (isOffer(value) || isSlice(value)) return true;
  if (!Buffer.from(value.buffer, value.byteOffset, value.length).includes(RESERVED_PREFIX)) return false;
  if (!isCommand(value)) return isReserved(decodeWrite(value)?.key ?? '');
  const command = decodeCommand(value);
  return (command?.type === 'put' || command?.type === 'delete' || command?.type === 'txn') && namesReserved(command);
}

function namesReserved(request: KeyRequest): boolean {
  return request.type === 'txn' ? [...request.success, ...request.failure].some(namesReserved) : isReserved(request);
}
