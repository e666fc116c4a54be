import type { CallArguments, Migrated, Results } from '@hypersync/api/rest';
import { codes, errorFrom } from '@hypersync/base';
import { authorizersOf, type AuthorizerFlags, type EpochChange } from './authorizers.ts';
import type { Context } from '../context.ts';
import { JoinMonitor } from './join-progress.ts';

/** The operations that end the current epoch. */
type EpochOperation = 'startMigration' | 'changeGovernance' | 'changeSecuritySettings' | 'changeUnattendedUpgrades';

/** The sentence with which a dry run ends. */
export const DRY_RUN = 'This was a dry run. Nothing has changed.';

/**
 * Ends the epoch while the cluster keeps serving. Resolves when the contacted nodes are in the next epoch. With
 * `--dry-run`, one node only checks the change.
 */
export async function changeEpoch<Id extends EpochOperation>(
  context: Context,
  flags: AuthorizerFlags,
  change: EpochChange,
  id: Id,
  ...request: CallArguments<Id>
): Promise<Results[Id]> {
  const remotes = await authorizersOf(context, flags, change);
  if (flags.dryRun === true) {
    const [{ body }] = request as CallArguments<EpochOperation>;
    return remotes[0]!.call(id, ...([{ body: { ...body, dryRun: true } }] as CallArguments<Id>));
  }
  context.report.note('Checking the members that can be reached, then switching to the next epoch.');
  using monitor =
    change.addsMembers === true ? new JoinMonitor(remotes[0]!, (text) => context.report.note(text)) : null;
  const isWorking = (): boolean => monitor?.isWorking === true;
  const asked = remotes.map((remote) => remote.waitingWhile(isWorking).call(id, ...request));
  try {
    const result = (await Promise.all(asked.map((one) => unlessExpelled(one, asked))))[0]!;
    for (const warning of warningsOf(result)) context.report.warn(warning);
    return result;
  } catch (thrown) {
    // The operator has cancelled at one member, and the others would go on.
    if (remotes.length > 1 && errorFrom(thrown).code === codes.migrationCancelled)
      await Promise.allSettled(remotes.map((remote) => remote.call('cancelMigration')));
    throw thrown;
  }
}

/** Prints the result of a change that a dry run has checked, and returns the exit code. */
export function reportDryRun({ report }: Context, { epoch, mechanism, effect }: Migrated): number {
  const changed = effect !== 'unchanged';
  const outcome = changed ? `The cluster would start epoch ${epoch} of ${mechanism}.` : 'There is nothing to change.';
  report.result({ schemaVersion: 1, kind: 'migrated', changed, epoch, mechanism, effect }, `${outcome} ${DRY_RUN}`);
  return 0;
}

/** The epoch that a change ends may have convicted a member that was asked. The others' answer then counts. */
async function unlessExpelled<T>(answer: Promise<T>, all: readonly Promise<T>[]): Promise<T> {
  try {
    return await answer;
  } catch (thrown) {
    if (errorFrom(thrown).code !== codes.nodeNotInCluster) throw thrown;
    const other = (await Promise.allSettled(all)).find((one) => one.status === 'fulfilled');
    if (other === undefined) throw thrown;
    return other.value;
  }
}

function warningsOf({ epoch, mechanism, unchecked = [], unready = [] }: Migrated): readonly string[] {
  return [
    ...unchecked.map(
      (id) =>
        `Node "${id}" is unreachable, so it was not checked. It enters epoch ${epoch} when it returns, provided that it can run ${mechanism}. Until then, the cluster tolerates fewer failures; see hypersync status.`,
    ),
    ...unready.map(
      (id) => `Node "${id}" is a member, but does not serve yet. Run hypersync status on its host to see why.`,
    ),
  ];
}
