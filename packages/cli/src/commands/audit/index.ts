import { usageError, type Context } from '../../context.ts';
import { resolveSource, type AuditFlags, type AuditSource } from './flags.ts';
import { changing, holds } from './holds.ts';
import { exportEntries, query } from './query.ts';
import { checkpoint, verify } from './verify.ts';

type AuditAction<Source> = (context: Context, flags: AuditFlags, source: Source) => Promise<void>;

export type AuditActionName = 'verify' | 'query' | 'export' | 'checkpoint' | 'hold' | 'release' | 'holds';

function onNode(action: AuditAction<string>): AuditAction<AuditSource> {
  return (context, flags, { directory, file }) => {
    if (file !== undefined) throw usageError(`${file} is not a directory. This command needs a node's data directory.`);
    return action(context, flags, directory);
  };
}

const ACTIONS: Readonly<Record<AuditActionName, AuditAction<AuditSource>>> = {
  verify,
  query,
  export: exportEntries,
  checkpoint: onNode(checkpoint),
  hold: onNode(changing('placed')),
  release: onNode(changing('released')),
  holds: onNode(holds),
};

/** Runs an action on the audit log of a node, which may be running, or on an export. */
export async function audit(
  context: Context,
  flags: AuditFlags,
  name: AuditActionName,
  path?: string,
): Promise<number> {
  await ACTIONS[name](context, flags, resolveSource(context, flags, path));
  return 0;
}
