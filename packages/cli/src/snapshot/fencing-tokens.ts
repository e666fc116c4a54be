/** @file Keeps a cluster that is restored from a backup from repeating revisions, which are fencing tokens. */
import { codes, errorFrom, type ErrorCode } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { NodeReport, SnapshotHead } from '@hypersync/host';
import { rebuiltRevision } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { requireConsent, type ConsentFlags } from './losses.ts';

const CANNOT_SKIP: ReadonlySet<ErrorCode> = new Set([codes.clientForbidden, codes.unsupportedOperation]);

const AS_ADMIN = 'Restore with the admin role, or into a cluster without keys.';
const NOT_SKIPPED =
  'The revision was not advanced. If this cluster replaces the saved one, it can repeat its fencing tokens. ' +
  'To prevent that, restore the file atomically, with the admin role.';

/**
 * Returns the revision above which the cluster continues after an atomic restore.
 *
 * @param bytes What the file's keys count against the quota.
 */
export async function revisionToPass(
  { environment }: Context,
  client: Client,
  { revision = 0, at }: SnapshotHead,
  bytes: number,
): Promise<number> {
  // Only an upload without a revision may exceed the quota, as the cluster that saved it could.
  if (revision === 0 && (await mayExceedQuota(client, bytes))) return 0;
  return rebuiltRevision(revision, environment.clock.now(), Date.parse(at));
}

/**
 * Advances the revision of an empty cluster before its keys are written one by one, or warns that it cannot.
 * @throws HS-2947 if the cluster stays below the saved revision, so that it is certain to repeat fencing tokens.
 */
export async function skipRevisions(
  { environment, report }: Context,
  client: Client,
  { revision, at }: SnapshotHead,
  flags: ConsentFlags,
): Promise<void> {
  if (revision === undefined) return;
  const reached = await trySkip(client, rebuiltRevision(revision, environment.clock.now(), Date.parse(at)));
  if (reached !== null && reached < revision)
    requireConsent(
      flags,
      ['the order of fencing tokens, because this cluster stays below the saved revision'],
      AS_ADMIN,
    );
  // An interrupted run has skipped by an earlier time and left keys, so the smallest jump counts.
  if (reached === null || reached < rebuiltRevision(revision, 0)) report.warn(NOT_SKIPPED);
}

/** Returns the cluster's revision afterwards, or null if the cluster or this client cannot skip. */
async function trySkip(client: Client, revision: number): Promise<number | null> {
  try {
    return (await client.execute({ type: 'skip-revisions', revision })).revision;
  } catch (thrown) {
    if (!CANNOT_SKIP.has(errorFrom(thrown).code)) throw thrown;
    return null;
  }
}

async function mayExceedQuota(client: Client, bytes: number): Promise<boolean> {
  try {
    const { state } = (await client.status()) as Pick<NodeReport, 'state'>;
    return state == null || state.bytes + bytes > state.quotaBytes;
  } catch (thrown) {
    if (errorFrom(thrown).code !== codes.clientForbidden) throw thrown;
    return true;
  }
}
