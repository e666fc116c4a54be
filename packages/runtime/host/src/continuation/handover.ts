/** @file Makes sure that no write is lost with a member that leaves the cluster. */
import { AbiReader, AbiWriter, readVector, writeVector, type NodeId, type VersionVector } from '@hypersync/interface';
import { includesWrites } from '../epoch/lineage.ts';

/**
 * Asks a member for its frontier, which is the version vector of its writes. With `leaves`, the member first stops
 * accepting writes for the rest of the epoch.
 */
export interface FrontierRequest {
  readonly epoch: number;
  readonly leaves: boolean;
}

/** A member's frontier, or `joining` if the member has no state yet and has accepted no write. */
export type FrontierReply = VersionVector | 'joining';

type Ask = (member: NodeId, request: Pick<FrontierRequest, 'leaves'>) => Promise<FrontierReply | null>;

/** Whether a member that stays has the state, including all writes that the leaving members have. */
export async function isHandedOver(leaving: readonly NodeId[], staying: readonly NodeId[], ask: Ask): Promise<boolean> {
  const finals = await Promise.all(leaving.map((id) => ask(id, { leaves: true })));
  const hasAll = (reply: FrontierReply | null): boolean =>
    reply !== null &&
    reply !== 'joining' &&
    finals.every((final) => final === 'joining' || (final !== null && includesWrites(reply, final)));
  for (const id of staying) if (hasAll(await ask(id, { leaves: false }))) return true;
  return false;
}

export function encodeFrontierRequest({ epoch, leaves }: FrontierRequest): Uint8Array {
  const writer = new AbiWriter(16, 16);
  writer.uint(epoch);
  writer.flag(leaves);
  return writer.written();
}

export function decodeFrontierRequest(bytes: Uint8Array): FrontierRequest {
  const reader = new AbiReader(bytes, false);
  return { epoch: reader.uint(), leaves: reader.flag() };
}

export function encodeFrontierReply(reply: FrontierReply): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 256);
  if (reply !== 'joining') writeVector(writer, reply);
  return writer.written();
}

export function decodeFrontierReply(bytes: Uint8Array): FrontierReply {
  return bytes.length === 0 ? 'joining' : readVector(new AbiReader(bytes, false));
}
