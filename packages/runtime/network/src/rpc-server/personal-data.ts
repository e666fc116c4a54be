import { codes, HyperSyncError } from '@hypersync/base';
import type { AccessGuard, ClientIdentity } from '@hypersync/access';
import type { PersonalData } from '../generated/client_pb.ts';
import type { Outcome } from '../rpc/codec.ts';
import { decodePersonalData, personalResultOutcome } from '../rpc/personal-data.ts';
import type { ClientHandler } from './handler.ts';

interface Caller {
  readonly handler: ClientHandler;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
}

/**
 * Answers a request for personal data.
 *
 * @param admitProposal Counts a change against the client's rate, and throws if that is exceeded.
 */
export async function servePersonalData(
  message: PersonalData,
  { handler, client, guard }: Caller,
  admitProposal: () => void,
): Promise<Outcome> {
  const request = decodePersonalData(message);
  if (handler.personalData === undefined)
    throw new HyperSyncError(codes.personalDataDisabled, 'This service does not offer personal data.');
  if (!['get', 'list', 'export'].includes(request.operation)) admitProposal();
  return personalResultOutcome(await handler.personalData(request, client, guard));
}
