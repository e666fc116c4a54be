import { accessSync } from 'node:fs';
import { userInfo } from 'node:os';
import { systemClock } from '@hypersync/base';
import { hasSystemCode, isMissingFile } from '@hypersync/base/system-error';
import { activeHolds, changeHold, readHoldChanges, type HoldChange } from '@hypersync/compliance/audit';
import { usageError, type Context } from '../../context.ts';
import { cannotRead } from '../../files/system-errors.ts';
import { plain } from '../../report.ts';
import { asNodeUser, required, type AuditFlags } from './flags.ts';

/** Lists the legal holds in force. */
export async function holds({ report }: Context, _flags: AuditFlags, directory: string): Promise<void> {
  requireLog(directory);
  const active = activeHolds(await asNodeUser(directory, () => readHoldChanges(directory))).map(
    ({ name, reason, user, at }) => ({
      name,
      reason,
      user,
      at,
    }),
  );
  const lines = active.map(
    ({ name, reason, user, at }) => `${name}: placed by ${user} at ${at}, ${JSON.stringify(reason)}`,
  );
  const text = lines.length === 0 ? 'No legal hold is in force.' : plain(lines.join('\n'));
  report.result({ schemaVersion: 1, kind: 'audit-holds', directory, holds: active }, text);
}

/** Returns the action that places or releases a hold, and then lists those in force. */
export function changing(change: HoldChange['change']): typeof holds {
  return async (context, flags, directory) => {
    const [name, reason] = [required(flags.name, '--name'), required(flags.reason, '--reason')];
    requireLog(directory);
    const wanted = { change, name, reason, user: userName(), at: new Date(systemClock.now()).toISOString() };
    await asNodeUser(directory, () => changeHold(directory, wanted));
    await holds(context, flags, directory);
  };
}

function requireLog(directory: string): void {
  try {
    accessSync(directory);
  } catch (thrown) {
    if (isMissingFile(thrown)) throw usageError(`There is no audit log in ${directory}.`);
    if (!hasSystemCode(thrown, 'EACCES')) throw cannotRead(directory, thrown);
    throw usageError(`This user may not open ${directory}.`, "Run the command as root, or as the node's user.");
  }
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    // A container may run under an ID that has no account.
    return `uid ${process.getuid?.()}`;
  }
}
