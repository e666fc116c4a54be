/** @file Tells the operator about personal values whose data key is missing, in commands about the whole cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import type { Remote } from '../../remote/remote.ts';
import { counted } from './shared.ts';

/** How often a restore asks while the members copy or count. */
const ATTEMPTS = 5;
const RETRY_MS = 300;

/** Explains that personal values are unreadable because their data keys are missing. */
export function missingValuesText(count: number): string {
  return `The cluster cannot read ${counted(count, 'personal value')}, because data keys are missing. With personal data enabled on every member, run hypersync personal-data keys restore FILE.`;
}

/** Returns why a result is only partial, if the cluster has values whose key is missing. */
export function missingValuesError(count: number | null | undefined): HyperSyncError | undefined {
  if (count == null || count === 0) return undefined;
  const message = `The cluster cannot read ${counted(count, 'personal value')}, because data keys are missing.`;
  return new HyperSyncError(codes.dataKeysMissing, message);
}

/** Returns the number of values whose key a node lacks; null if it cannot tell. */
export async function askMissingValues(remote: Remote): Promise<number | null> {
  try {
    const { missingValues } = await remote.call('getDataKeys');
    return missingValues ?? null;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    // A node leaves the count out of this error if it holds no personal values.
    return thrown.code === codes.personalDataDisabled ? Number(thrown.details['missingValues'] ?? 0) : null;
  }
}

/**
 * Warns after a restore if personal values cannot be read, and returns the fields for the JSON result.
 *
 * @param personalValues The number of personal values in the file.
 */
export async function reportRestoredValues(context: Context, flags: NodeFlags, personalValues: number) {
  if (personalValues === 0) return {};
  const missingValues = await countAfterRestore(context, flags);
  if (missingValues === null)
    context.report.note(
      `The file holds ${counted(personalValues, 'personal value')}, but not their data keys. Run hypersync personal-data status to see whether the cluster has those.`,
    );
  else if (missingValues > 0) context.report.note(missingValuesText(missingValues));
  return { personalValues, missingValues };
}

/** Returns the number of values whose key is missing, or null if no node of that cluster can tell. */
export async function countAfterRestore(context: Context, flags: NodeFlags): Promise<number | null> {
  // The REST API that is configured on this host may belong to another cluster than the client services.
  if (flags.clients !== undefined && flags.api === undefined) return null;
  try {
    const remote = remoteOf(context, flags);
    for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
      const count = await askMissingValues(remote);
      if (count !== null) return count;
      await sleep(RETRY_MS, undefined, { signal: context.environment.interrupted });
    }
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code !== codes.invalidUsage) throw thrown;
  }
  return null;
}
