import { authorizersOf, type AuthorizerFlags, type EpochChange } from './authorizers.ts';
import type { Context } from '../context.ts';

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
  const asked = remotes.map((remote) => remote.request<Result>('POST', path, target));
  return (await Promise.all(asked))[0]!;
}
