import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { AccessGuard, ClientIdentity } from '@hypersync/access';
import type { PersonalOperation } from '@hypersync/kv-model';
import type { PersonalData } from '../generated/client_pb.ts';
import type { ResponseRoom } from '../memory/response-room.ts';
import type { Outcome } from '../rpc/codec.ts';
import { decodePersonalData, personalResultOutcome } from '../rpc/personal-data.ts';
import type { ClientHandler } from './handler.ts';

interface Caller {
  readonly handler: ClientHandler;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
}

const READS: readonly PersonalOperation[] = ['get', 'list', 'export'];

/** Returns what to wait for until there is memory for the largest response to an operation, or null. */
export function roomForPersonalData(room: ResponseRoom, operation: PersonalOperation): Promise<void> | null {
  if (!READS.includes(operation)) return null;
  return room.reserve(operation === 'get' ? LIMITS.personalValueBytes : LIMITS.rangeBytes);
}

/**
 * Answers a request for personal data.
 *
 * @param admitProposal Counts a change against the client's rate, and throws if that is exceeded.
 */
export async function servePersonalData(
  message: PersonalData,
  { handler, client, guard }: Caller,
  room: ResponseRoom,
  admitProposal: () => void,
): Promise<Outcome> {
  const request = decodePersonalData(message);
  if (handler.personalData === undefined)
    throw new HyperSyncError(codes.personalDataDisabled, 'This service does not offer personal data.');
  if (!READS.includes(request.operation)) admitProposal();
  await roomForPersonalData(room, request.operation);
  return personalResultOutcome(await handler.personalData(request, client, guard));
}
