import { verifyAudit } from '@hypersync/host';
import { absolute, wrongUsage, type Context } from '../context.ts';
import { dataDirOf } from '../data-directory.ts';
import { ownNode } from '../endpoints.ts';

export interface RecordFlags {
  readonly config?: string;
}

/** The folder that was named, or that of the node on this host. */
export function folderOf(context: Context, flags: RecordFlags, folder: string | undefined): string {
  if (folder !== undefined) return absolute(context.environment, folder);
  const configuration = ownNode(context, flags);
  if (configuration !== null) return dataDirOf(context, configuration);
  throw wrongUsage('Whose? Name the data folder of a node, or its configuration with --config.');
}

export interface AuditFlags extends RecordFlags {
  readonly head?: string;
}

/** Reads the whole audit log of a node; fails where an entry was changed, removed or added. */
export async function audit(context: Context, flags: AuditFlags, [action, folder]: readonly string[]): Promise<number> {
  if (action !== 'verify') throw wrongUsage('audit verify is all that can be done with it.');
  const directory = `${folderOf(context, flags, folder)}/audit`;
  const known = headOf(flags.head);
  const summary = await verifyAudit(directory, known === undefined ? {} : { known });
  const { entries, first, head, from, to, decisions, torn } = summary;
  const cut = torn === 0 ? '' : `\nA crash tore ${torn} lines; nothing had been said of them.`;
  const absent =
    first <= 1 ? '' : `\nEntries 1 to ${first - 1} are not here: unless they were archived, somebody removed them.`;
  const text = `${entries} entries from ${from ?? '-'} to ${to ?? '-'}, ${decisions} decisions: nothing was changed.
Head ${head.number}:${head.hash}. Written down elsewhere, it shows later that nothing was cut off (--head).${absent}${cut}`;
  context.report.result({ schemaVersion: 1, kind: 'audit', directory, ...summary }, text);
  return 0;
}

function headOf(text: string | undefined): { readonly number: number; readonly hash: string } | undefined {
  if (text === undefined) return undefined;
  const [, number, hash] = /^(\d{1,15}):([0-9a-f]{64})$/.exec(text) ?? [];
  if (hash === undefined) throw wrongUsage('--head: number:hash, as audit verify prints it.');
  return { number: Number(number), hash };
}
