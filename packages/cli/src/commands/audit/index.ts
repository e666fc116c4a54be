import { usageError, type Context } from '../../context.ts';
import { resolveDataDir, type AuditFlags } from './flags.ts';
import { changing, holds } from './holds.ts';
import { exportEntries, query } from './query.ts';
import { checkpoint, verify } from './verify.ts';

interface AuditAction {
  readonly perform: (context: Context, flags: AuditFlags, directory: string) => Promise<void>;
  readonly flags: readonly (keyof AuditFlags)[];
}

const FILTERS = ['event', 'by', 'prefix', 'since', 'until', 'after', 'archived'] as const;

export type AuditActionName = 'verify' | 'query' | 'export' | 'checkpoint' | 'hold' | 'release' | 'holds';

const ACTIONS: Readonly<Record<AuditActionName, AuditAction>> = {
  verify: { perform: verify, flags: ['head', 'checkpoints', 'publicKey', 'archived'] },
  query: { perform: query, flags: [...FILTERS, 'limit'] },
  export: { perform: exportEntries, flags: [...FILTERS, 'out'] },
  checkpoint: { perform: checkpoint, flags: ['key', 'out'] },
  hold: { perform: changing('placed'), flags: ['name', 'reason'] },
  release: { perform: changing('released'), flags: ['name', 'reason'] },
  holds: { perform: holds, flags: [] },
};

/** Runs an action on the audit log of a node. The node may be running. */
export async function audit(
  context: Context,
  flags: AuditFlags,
  name: AuditActionName,
  folder?: string,
): Promise<number> {
  const action = ACTIONS[name];
  const known = Object.values(ACTIONS).flatMap((one) => one.flags);
  const stray = known.find((flag) => flags[flag] !== undefined && !action.flags.includes(flag));
  if (stray !== undefined)
    throw usageError(`--${stray.replace(/[A-Z]/, '-$&').toLowerCase()} does not apply to the action ${name}.`);
  await action.perform(context, flags, `${resolveDataDir(context, flags, folder)}/audit`);
  return 0;
}
