/** @file What the `personal-data` commands have in common. */
import type { KeyBackup } from '@hypersync/api/rest';
import { LIMITS, type HyperSyncError } from '@hypersync/base';
import { parseDuration } from '@hypersync/base/duration';
import { exitAfter, integerFlag, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';

/** Prints the result of a command, and returns its exit code. */
export function print(context: Context, facts: object, text: string | Buffer, shortfall?: HyperSyncError): number {
  context.report.result({ schemaVersion: 1, kind: 'personal-data', ...facts }, text);
  return exitAfter(context, shortfall);
}

/** Parses a period such as `90d`. `what` names it in an error. */
export function secondsIn(period: string, what = 'A retention period'): number {
  const ms = parseDuration(period);
  if (ms === null) throw usageError(`${what} is a number with s, m, h or d, such as 90d.`);
  return integerFlag(String(ms / 1000), `${what} in seconds`, { most: LIMITS.retentionSeconds });
}

/** Returns a number with its noun, such as "2 data keys". */
export const counted = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

function pendingText(count: number | null): string {
  if (count === null)
    return 'It is unknown whether it holds a destroyed key, because the cluster lacks keys or erasures from that time. Restore the newest key backup.';
  return count === 0 ? 'It holds no destroyed key.' : `It may hold ${counted(count, 'destroyed key')}.`;
}

/** Describes the backups, and says what to do about those that an erasure has not reached. */
export function backupLines(backups: readonly KeyBackup[]): readonly string[] {
  const lines = backups.map(({ id, location, takenAt, expiresAt, pendingErasures }) => {
    const state = pendingText(pendingErasures);
    return plain(`Key backup ${id} at ${location} is from ${takenAt} and expires at ${expiresAt}. ${state}`);
  });
  if (backups.every(({ pendingErasures }) => pendingErasures === 0)) return lines;
  const advice =
    'An erasure reaches a backup when you run hypersync personal-data keys save on that file again, or delete it and run hypersync personal-data keys forget ID.';
  return [...lines, advice];
}
