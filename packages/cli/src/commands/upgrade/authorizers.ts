import { codes, HyperSyncError } from '@hypersync/base';
import type { Context } from '../../context.ts';
import { authorizersOf, type AuthorizerFlags, type EpochChange } from '../../remote/authorizers.ts';
import type { Remote } from '../../remote/remote.ts';
import type { Sighting } from './watcher.ts';

/** Returns the members that must each receive a request to start or abort an upgrade. */
export async function upgradeAuthorizers(
  context: Context,
  flags: AuthorizerFlags,
  { remote, status }: Sighting,
  command: EpochChange,
): Promise<readonly Remote[]> {
  return status.requests === undefined
    ? [remote]
    : authorizersOf(context, flags, { ...command, isCountedByHosts: true });
}

/** @throws HS-2800 if one of several members would start an upgrade of its own instead of waiting for the others. */
export async function requireJointStart(remotes: readonly Remote[]): Promise<void> {
  if (remotes.length === 1) return;
  for (const remote of remotes) {
    const { requests } = await remote.call('getUpgrade');
    if (requests === undefined)
      throw new HyperSyncError(
        codes.upgradeNotPossible,
        `The node at ${remote.address} runs an older release, which cannot authorize an upgrade together with others.`,
        { hint: 'With --api, name members that run the same release and hold more than a third of the weight.' },
      );
  }
}
