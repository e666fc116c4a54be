import { codes, errorFrom } from '@hypersync/base';
import { authorizersOf, type AuthorizerFlags, type EpochChange } from './authorizers.ts';
import type { Context } from '../context.ts';
import { JoinMonitor } from './join-progress.ts';

export interface Migrated {
  readonly epoch: number;
  readonly mechanism: string;
  readonly effect: string;
  readonly savedTo?: string;
}

/** Starts a migration while the cluster keeps serving. Resolves when the contacted nodes are in the next epoch. */
export async function changeEpoch<Result extends Migrated = Migrated>(
  context: Context,
  flags: AuthorizerFlags,
  change: EpochChange,
  target: object,
  path = '/v1/cluster/migration',
): Promise<Result> {
  const remotes = await authorizersOf(context, flags, change);
  context.report.note('Checking that every member is ready, then switching to the next epoch.');
  using monitor =
    change.addsMembers === true ? new JoinMonitor(remotes[0]!, (text) => context.report.note(text)) : null;
  const isWorking = (): boolean => monitor?.isWorking === true;
  const asked = remotes.map((remote) => remote.waitingWhile(isWorking).request<Result>('POST', path, target));
  try {
    return (await Promise.all(asked))[0]!;
  } catch (thrown) {
    // The operator has cancelled at one member, and the others would go on.
    if (remotes.length > 1 && errorFrom(thrown).code === codes.migrationCancelled)
      await Promise.allSettled(remotes.map((remote) => remote.request('POST', '/v1/cluster/migration/cancel')));
    throw thrown;
  }
}
