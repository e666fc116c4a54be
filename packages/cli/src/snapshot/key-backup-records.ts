/** @file Warns when a restore sets back the record of key backups, as it does at feature version 2. */
import { isHyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { KEY_BACKUP_RECORDS } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { plain } from '../report.ts';

/** Runs a restore, and names the key backups whose record it has changed. */
export async function watchingKeyBackups<T>(
  { report }: Context,
  client: Client,
  restore: () => Promise<T>,
): Promise<T> {
  const before = await readRecords(client);
  const result = await restore();
  if (before === null || before.length === 0) return result;
  const after = await readRecords(client);
  const changed = after === null ? [] : before.filter((record) => !after.includes(record));
  if (changed.length === 0) return result;
  const head =
    'The record of these key backups was set back or changed, so an erasure may not name them. Run hypersync personal-data keys save on each file again:';
  report.warn([head, ...changed.map(locationIn)].join('\n'));
  return result;
}

/** Returns null if the cluster refuses or fails. A restore needs no right to read, and must not fail for a warning. */
async function readRecords(client: Client): Promise<readonly string[] | null> {
  try {
    const { entries } = await client.execute({ type: 'range', ...KEY_BACKUP_RECORDS });
    return entries.map(({ value }) => Buffer.from(value).toString());
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function locationIn(record: string): string {
  return plain(/"location":("(?:[^"\\]|\\.)*")/.exec(record)?.[1] ?? 'A file at an unknown location');
}
