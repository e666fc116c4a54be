import { codes, HyperSyncError } from '@hypersync/base';

/** @throws HS-2406 if the node ID or the environment is empty, which usually comes from a variable that was not set. */
export function refuseEmptyNames(call: string, options: object): void {
  const { nodeId, environment } = options as Readonly<Record<string, unknown>>;
  if (nodeId !== '' && environment !== '') return;
  const name = nodeId === '' ? 'nodeId' : 'environment';
  throw new HyperSyncError(codes.invalidArgument, `The option ${name} of ${call} is empty.`, {
    hint: 'Check the variable that holds it.',
  });
}
