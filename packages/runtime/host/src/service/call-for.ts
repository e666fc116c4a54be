import { LIMITS } from '@hypersync/base';
import { pickOptions } from '@hypersync/base/options';
import type { OperationAnswer, OperationCall } from '@hypersync/kv-model';
import type { ResponseRoom } from '@hypersync/network';
import { permissionsFor, type AccessGuard } from '@hypersync/access';
import { keyOfCall, requireOperation } from '../mechanism-state/operations.ts';
import type { Node } from '../node/node.ts';
import { PROPOSE_OPTIONS, type ProposeOptions } from '../requests/calls.ts';

interface Client {
  readonly guard: AccessGuard;
  readonly room?: ResponseRoom | undefined;
  /** Runs an operation that changes the state. It may refuse it, or return the answer to an earlier attempt. */
  readonly write: (send: () => Promise<OperationAnswer>) => Promise<OperationAnswer>;
}

/** Calls `Node.call` on behalf of a client, which needs the right that the operation declares. */
export async function callFor(
  { guard, write, room }: Client,
  node: Node,
  { name, input }: OperationCall,
  options: ProposeOptions,
): Promise<OperationAnswer> {
  const spec = requireOperation(node.member.deps.plugin, name);
  const right = spec.follows === true ? 'watch' : spec.access;
  return guard.perform(permissionsFor(`keys:${right}`, keyOfCall(spec, input)), async (reauthorize) => {
    const send = (): Promise<OperationAnswer> =>
      node.call(name, input, { ...pickOptions(options, PROPOSE_OPTIONS), readmit: reauthorize });
    if (spec.access !== 'read') return write(send);
    // A request that waits for an event reserves no memory, because it would block other requests for the whole wait.
    if (spec.follows !== true) await room?.reserve(LIMITS.proposalBytes);
    const answer = await send();
    // The right may have been revoked while the request waited for an event.
    if (spec.follows === true) reauthorize();
    return answer;
  });
}
