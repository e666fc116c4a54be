import { codes, errorFrom } from '@hypersync/base';
import { authorizersOf, type AuthorizerFlags, type EpochChange } from './authorizers.ts';
import type { Context } from '../context.ts';
import { plain } from '../report.ts';
import { JoinMonitor } from './join-progress.ts';

export interface Migrated {
  readonly epoch: number;
  readonly mechanism: string;
  readonly effect: string;
  readonly savedTo?: string;
  /** The members of the new epoch that did not answer the check. Nodes of earlier releases do not report them. */
  readonly unchecked?: readonly string[];
  /** The new members that do not serve yet. Nodes of earlier releases do not report them. */
  readonly unready?: readonly string[];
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
  context.report.note('Checking the members that can be reached, then switching to the next epoch.');
  using monitor =
    change.addsMembers === true ? new JoinMonitor(remotes[0]!, (text) => context.report.note(text)) : null;
  const isWorking = (): boolean => monitor?.isWorking === true;
  const asked = remotes.map((remote) => remote.waitingWhile(isWorking).request<Result>('POST', path, target));
  try {
    const result = (await Promise.all(asked))[0]!;
    for (const id of result.unchecked ?? [])
      context.report.note(
        plain(
          `Warning: Node "${id}" is unreachable, so it was not checked. It enters epoch ${result.epoch} when it returns, provided that it can run ${result.mechanism}. Until then, the cluster tolerates fewer failures; see hypersync status.`,
        ),
      );
    for (const id of result.unready ?? [])
      context.report.note(
        plain(
          `Warning: Node "${id}" is a member, but does not serve yet. Run hypersync status on its host to see why.`,
        ),
      );
    return result;
  } catch (thrown) {
    // The operator has cancelled at one member, and the others would go on.
    if (remotes.length > 1 && errorFrom(thrown).code === codes.migrationCancelled)
      await Promise.allSettled(remotes.map((remote) => remote.request('POST', '/v1/cluster/migration/cancel')));
    throw thrown;
  }
}
