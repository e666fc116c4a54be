import type { Context } from '../../context.ts';
import { resolveDataDir, type AuditFlags } from './flags.ts';
import { changing, holds } from './holds.ts';
import { exportEntries, query } from './query.ts';
import { checkpoint, verify } from './verify.ts';

type AuditAction = (context: Context, flags: AuditFlags, directory: string) => Promise<void>;

export type AuditActionName = 'verify' | 'query' | 'export' | 'checkpoint' | 'hold' | 'release' | 'holds';

const ACTIONS: Readonly<Record<AuditActionName, AuditAction>> = {
  verify,
  query,
  export: exportEntries,
  checkpoint,
  hold: changing('placed'),
  release: changing('released'),
  holds,
};

/** Runs an action on the audit log of a node. The node may be running. */
export async function audit(
  context: Context,
  flags: AuditFlags,
  name: AuditActionName,
  folder?: string,
): Promise<number> {
  await ACTIONS[name](context, flags, `${resolveDataDir(context, flags, folder)}/audit`);
  return 0;
}
