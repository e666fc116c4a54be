import { verifyAudit } from '@hypersync/host';
import { absolute, usageError, type Context } from '../context.ts';
import { dataDirOf } from '../data-directory.ts';
import { ownNode } from '../endpoints.ts';

export interface DataDirFlags {
  readonly config?: string;
}

/** Returns the given path, or else the data directory of the node configured on this host. */
export function resolveDataDir(context: Context, flags: DataDirFlags, folder: string | undefined): string {
  if (folder !== undefined) return absolute(context.environment, folder);
  const configuration = ownNode(context, flags);
  if (configuration !== null) return dataDirOf(context, configuration);
  throw usageError('No node was specified. Pass its data directory, or its configuration file with --config.');
}

export interface AuditFlags extends DataDirFlags {
  readonly head?: string;
}

/** Verifies a node's whole audit log. Fails if an entry was changed, removed or inserted. */
export async function audit(context: Context, flags: AuditFlags, [action, folder]: readonly string[]): Promise<number> {
  if (action !== 'verify') throw usageError('The action of audit must be verify.');
  const directory = `${resolveDataDir(context, flags, folder)}/audit`;
  const known = headOf(flags.head);
  const summary = await verifyAudit(directory, known === undefined ? {} : { known });
  const { entries, first, head, from, to, decisions, torn } = summary;
  const cut = torn === 0 ? '' : `\n${torn} lines were left incomplete by a crash; they had not been acknowledged.`;
  const absent =
    first <= 1 ? '' : `\nEntries 1 to ${first - 1} are missing. Unless they were archived, someone deleted them.`;
  const text = `The audit log is intact: ${entries} entries from ${from ?? '-'} to ${to ?? '-'}, covering ${decisions} decisions.\nHead ${head.number}:${head.hash}. Record it elsewhere and pass it to --head later to detect truncation.${absent}${cut}`;
  context.report.result({ schemaVersion: 1, kind: 'audit', directory, ...summary }, text);
  return 0;
}

function headOf(text: string | undefined): { readonly number: number; readonly hash: string } | undefined {
  if (text === undefined) return undefined;
  const [, number, hash] = /^(\d{1,15}):([0-9a-f]{64})$/.exec(text) ?? [];
  if (hash === undefined)
    throw usageError('--head must be of the form number:hash, as printed by hypersync audit verify.');
  return { number: Number(number), hash };
}
