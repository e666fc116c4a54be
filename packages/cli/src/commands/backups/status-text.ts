import type { BackupStatus } from '@hypersync/server/configuration';
import { plain, type Style } from '../../report.ts';

const DATA_KEYS_TEXT = 'The last backup cannot bring personal data back, because its data keys were not saved.';

const UNITS = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
] as const;

const counted = (count: number, unit: string): string => `${count} ${unit}${count === 1 ? '' : 's'}`;

/** Formats an interval in the largest unit that divides it. */
export function intervalText(seconds: number): string {
  const [unit, length] = UNITS.find(([, size]) => seconds % size === 0) ?? UNITS[3];
  return seconds === length ? unit : counted(seconds / length, unit);
}

function ageText(seconds: number): string {
  const [unit, length] = UNITS.find(([, size]) => seconds >= 2 * size) ?? UNITS[3];
  return counted(Math.floor(seconds / length), unit);
}

/** What `hypersync status` reports about this host's scheduled backups. */
export interface BackupReport extends Pick<BackupStatus, 'destination' | 'intervalSeconds' | 'failure'> {
  /** Null, like `ageSeconds`, if the destination has no backup of this member yet. */
  readonly lastAt: string | null;
  /** Negative if the clock has stepped back since. */
  readonly ageSeconds: number | null;
  readonly lacksDataKeys: boolean;
}

/** Turns the stored status of the backups into a report. Returns null if there is no status. */
export function backupReportOf(status: BackupStatus | null, now: number): BackupReport | null {
  if (status === null) return null;
  const { destination, intervalSeconds, failure, last } = status;
  return {
    destination,
    intervalSeconds,
    failure: failure && { code: failure.code, message: failure.message },
    lastAt: last && new Date(last.at).toISOString(),
    ageSeconds: last && Math.floor((now - last.at) / 1000),
    lacksDataKeys: last?.lacksDataKeys ?? false,
  };
}

/** Formats the report on the backups for `hypersync status`. */
export function backupLines(report: BackupReport | null, style: Style): readonly string[] {
  if (report === null) return [];
  const { failure, intervalSeconds, lacksDataKeys } = report;
  return [
    ageLine(report, style),
    ...(intervalSeconds === null ? ['Scheduled backups are off.'] : []),
    ...(failure === null
      ? []
      : [style.red(`The last attempt at a backup failed. ${failure.code}: ${failure.message}`)]),
    ...(lacksDataKeys ? [style.red(DATA_KEYS_TEXT)] : []),
  ];
}

function ageLine({ destination, intervalSeconds, lastAt, ageSeconds }: BackupReport, style: Style): string {
  const place = plain(destination);
  if (ageSeconds === null) return style.yellow(`This member has no backup in ${place} yet.`);
  if (ageSeconds < 0) return style.yellow(`The last backup in ${place} is dated ${lastAt}, which is in the future.`);
  const line = `The last backup in ${place} is ${ageText(ageSeconds)} old.`;
  // The alert rule has the same threshold.
  if (intervalSeconds === null || ageSeconds <= 2 * intervalSeconds) return line;
  return style.red(`${line} One is due every ${intervalText(intervalSeconds)}; try hypersync backups run.`);
}
