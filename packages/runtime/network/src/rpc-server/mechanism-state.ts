import type { AccessGuard, ClientIdentity } from '@hypersync/access';
import { codes, HyperSyncError } from '@hypersync/base';
import { parseOperationInput } from '@hypersync/kv-model';
import type { Request } from '../generated/client_pb.ts';
import type { ResponseRoom } from '../memory/response-room.ts';
import { decodeExecuteOptions } from '../rpc/store-requests.ts';
import type { ClientHandler } from './handler.ts';

interface Deps {
  readonly handler: ClientHandler;
  readonly client: ClientIdentity;
  readonly guard: AccessGuard;
}

/** Serves a request to a mechanism that holds its own state. The result is sent as JSON. */
export function serveMechanismState(
  ask: Extract<Request['ask'], { case: 'operations' | 'call' | 'snapshotPart' }>,
  { handler, client, guard }: Deps,
  room: ResponseRoom,
  admitWrite: () => void,
): Promise<object> {
  guard.require(guard.anyKeyAccess());
  switch (ask.case) {
    case 'operations':
      return handler.operations?.() ?? notOffered();
    case 'call': {
      const call = { name: ask.value.name, input: parseOperationInput(ask.value.input || '{}') };
      const options = decodeExecuteOptions({ ...ask.value, level: '', receipt: 0 });
      return handler.call?.(call, options, client, guard, admitWrite, room) ?? notOffered();
    }
    case 'snapshotPart':
      return handler.restore?.({ ...ask.value, offset: Number(ask.value.offset) }, client, guard) ?? notOffered();
  }
}

function notOffered(): never {
  throw new HyperSyncError(codes.unsupportedOperation, 'This service does not pass requests to its mechanism.');
}
