import { requireWholeState } from '@hypersync/host';
import { absolute, usageError, type Context } from '../context.ts';
import { remoteOf, withClient } from '../remote/endpoints.ts';
import { detectFileKind } from '../snapshot/file-kind.ts';
import { keysText, verifyFile, type SnapshotResult } from '../snapshot/file.ts';
import { reportMovedLeases } from '../snapshot/moved-leases.ts';
import { prepareRestore, restoreSnapshot } from '../snapshot/restore.ts';
import { restoreSecurity, type SecurityFlags } from '../snapshot/restore-security.ts';
import { saveSnapshot } from '../snapshot/save.ts';
import { reportRestoredValues } from './personal-data/missing-values.ts';

export interface SnapshotFlags extends SecurityFlags {
  readonly exact?: boolean;
  readonly skipUnfit?: boolean;
}

/**
 * Runs a snapshot subcommand: `save` all keys and values, `verify` a file, or `restore` it into a running cluster.
 * @param backup The name of the scheduled backup that the file holds. The result then names it instead of the file.
 */
export async function snapshot(
  context: Context,
  flags: SnapshotFlags,
  args: readonly string[],
  backup?: string,
): Promise<number> {
  const [action = '', name = ''] = args;
  const file = absolute(context.environment, name);
  const perform = new Map(Object.entries({ save, verify, restore })).get(action);
  if (perform === undefined) throw usageError('The action of snapshot must be save, verify or restore.');
  if (flags.exact === true && perform !== restore) throw usageError('--exact applies only to snapshot restore.');
  if (flags.security !== undefined && perform !== restore)
    throw usageError('--security applies only to snapshot restore.');
  if (flags.skipUnfit === true && (perform !== restore || (await detectFileKind(file)) === 'snapshot'))
    throw usageError('--skip-unfit applies only to snapshot restore of a snapshot of etcd.');
  const { head, entries, outcome, fields } = await perform(context, flags, file);
  const { mechanism, position, at, revision } = head;
  context.report.result(
    {
      schemaVersion: 1,
      kind: 'snapshot',
      action,
      file: backup ?? file,
      entries,
      mechanism,
      position,
      at,
      revision,
      ...fields,
    },
    `${backup === undefined ? file : `Backup ${backup}`} ${outcome}: ${keysText(entries)} as of ${at}.`,
  );
  return 0;
}

async function save(context: Context, flags: SnapshotFlags, file: string): Promise<SnapshotResult> {
  return { ...(await saveSnapshot(context, remoteOf(context, flags), file)), outcome: 'was saved' };
}

async function verify(context: Context, _flags: SnapshotFlags, file: string): Promise<SnapshotResult> {
  if ((await detectFileKind(file)) !== 'etcd') return { ...(await verifyFile(context, file)), outcome: 'is intact' };
  const { verifyEtcdSnapshot } = await import('../snapshot/etcd/import.ts');
  return verifyEtcdSnapshot(context, file);
}

async function restore(context: Context, flags: SnapshotFlags, file: string): Promise<SnapshotResult> {
  if ((await detectFileKind(file)) === 'etcd') {
    const { importEtcdSnapshot } = await import('../snapshot/etcd/import.ts');
    return withClient(context, flags, (client) => importEtcdSnapshot(context, client, file, flags));
  }
  const { exact = false } = flags;
  const source = await prepareRestore(context, file);
  if (exact) requireWholeState(source.head);
  const security = await restoreSecurity(context, flags, source);
  const { atomic, losses, moved } = await withClient(context, flags, async (client) => {
    const restored = await restoreSnapshot(context, client, source, exact);
    const isMerge = restored.atomic && !exact;
    return { ...restored, moved: isMerge ? await reportMovedLeases(context, client, source) : {} };
  }).catch((thrown: unknown) => {
    if (security === 'restored')
      context.report.note(
        'The security settings of the backup stay in force, although the restore of its keys has failed.',
      );
    throw thrown;
  });
  const skipped = atomic ? 0 : source.survey.reservedKeys;
  if (skipped > 0)
    return {
      ...source,
      outcome: 'was restored without its personal data',
      fields: { exact, atomic, security, skipped, ...losses },
    };
  const personal = await reportRestoredValues(context, flags, source.survey.personalValues);
  return { ...source, outcome: 'was restored', fields: { exact, atomic, security, ...losses, ...moved, ...personal } };
}
