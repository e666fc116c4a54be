/** @file Adds the revocations and key records of a backup to the cluster's, whichever settings the cluster keeps. */
import { isDeepStrictEqual } from 'node:util';
import { HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { KEY_RECORD, mergeKeyRecords, type KeyRecord } from '@hypersync/base/key-records';
import { list } from '@hypersync/base/shape';
import { isSecuritySettings } from '@hypersync/host';
import { commitChange, planChange } from '../commands/access/change.ts';
import { usageError, type Context } from '../context.ts';
import { readCredentialRecord } from '../remote/credential-record.ts';
import { namedApis, remoteOf } from '../remote/endpoints.ts';
import { changeEpoch } from '../remote/epoch-change.ts';
import { KEEP_ADVICE, type SecurityFlags } from './restore-security.ts';
import type { Restorable } from './restore.ts';

/** @throws If the backup has revocations that cannot be compared or applied, unless `--security keep` waives them. */
export async function restoreRevocations(
  context: Context,
  flags: SecurityFlags,
  { head, input }: Restorable,
): Promise<void> {
  const now = context.environment.clock.now();
  const revoked = ((isSecuritySettings(head.security) && head.security.revoked) || []).filter(
    ({ expires }) => expires > now,
  );
  const keys = list(KEY_RECORD)(head.credentials) ? head.credentials : [];
  if (revoked.length + keys.length === 0) return;
  const command = { words: ['snapshot', 'restore', input.name], flags: {} };
  try {
    if (flags.clients !== undefined && namedApis(context, flags) === null)
      throw usageError('That needs --api beside --clients.');
    const remote = remoteOf(context, flags);
    const present = await readCredentialRecord(remote);
    if (revoked.some(({ sha256 }) => !present.revoked.some((key) => key.sha256 === sha256)))
      await commitChange(context, flags, command, await planChange(context, flags, { revoked }));

    const credentials = keys.filter((key) => isOfSameCa(key, present.keys));
    if (isDeepStrictEqual(mergeKeyRecords(present.keys, credentials), mergeKeyRecords(present.keys))) return;
    const { mechanism } = await remote.call('getMechanismInUse');
    await changeEpoch(context, flags, command, 'startMigration', { body: { mechanism, credentials } });
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || context.environment.interrupted.aborted) throw thrown;
    const hasRevocations = revoked.length > 0 || keys.some((key) => key.isRevoked === true && key.expires > now);
    if (hasRevocations && flags.security !== 'keep')
      throw new HyperSyncError(
        thrown.code,
        `The revocations of the backup, and so its keys, were not restored. ${thrown.message}`,
        { hint: `${thrown.hint} ${KEEP_ADVICE}` },
      );
    context.report.note(
      `The backup's record of issued and revoked keys was not restored. That matters only in a cluster that was rebuilt with its old CA. ${thrown.message}`,
    );
  }
}

/** The retirement of a CA stays out, because the operator may have rebuilt the cluster with that very CA. */
function isOfSameCa({ role, authority }: KeyRecord, present: readonly KeyRecord[]): boolean {
  return (
    role !== 'authority' && role !== 'issuer' && authority !== '' && present.some((key) => key.authority === authority)
  );
}
