/** @file A member's backup settings: their file, and the flags that change them. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { cannotWrite, codes, HyperSyncError, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { parseDuration } from '@hypersync/base/duration';
import { count, decode, isObject, nullable, oneOf, optional, record, text } from '@hypersync/base/shape';
import { isStoreLocation, storeSettings } from '@hypersync/object-store';
import { absolute, integerFlag, usageError, type Context } from '../../context.ts';
import { readCredentials, type BucketCredentials } from './credentials.ts';
import type { BackupPaths } from './paths.ts';

export interface FolderTarget {
  readonly kind: 'folder';
  readonly location: string;
}

export interface BucketTarget {
  readonly kind: 'bucket';
  readonly location: string;
  readonly endpoint: string;
  readonly region: string;
  readonly credentials: BucketCredentials;
}

export type Target = FolderTarget | BucketTarget;

export interface BackupSettings {
  readonly target: Target;
  /** Null if the schedule is off. */
  readonly intervalSeconds: number | null;
  /** The time of day from which the intervals count, as `HH:MM` in UTC. Without it, the last backup starts one. */
  readonly at?: string | undefined;
  /** How many of its backups the member keeps. */
  readonly keep: number;
  /** The file with the passphrase of the key backup. Without it, the member saves no data keys. */
  readonly passphraseFile?: string | undefined;
  /** The folder of the key backup, if that is not the destination. */
  readonly keysTo?: string | undefined;
}

/** The flags that say how a bucket is reached. */
export interface BucketFlags {
  readonly endpoint?: string;
  readonly region?: string;
  readonly credentials?: string;
}

export interface ChangeFlags extends BucketFlags {
  readonly to?: string;
  readonly every?: string;
  readonly at?: string;
  readonly keep?: string;
  readonly passphraseFile?: string;
  readonly keysTo?: string;
}

/** The period of `hypersync-backup@.timer`, and so the shortest interval. */
const TICK_SECONDS = 300;
const DAY_SECONDS = 86_400;
const MAX_INTERVAL_SECONDS = 366 * DAY_SECONDS;
const MAX_KEEP = 10_000;
const DEFAULT_KEEP = 7;
const MAX_PATH_LENGTH = 512;
const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d$/;

const isCredentials = (value: unknown): value is BucketCredentials =>
  isObject(value) && Object.values(value).every((item) => typeof item === 'string');
const isFolder = record<FolderTarget>({ kind: oneOf('folder'), location: text });
const isBucket = record<BucketTarget>({
  kind: oneOf('bucket'),
  location: text,
  endpoint: text,
  region: text,
  credentials: isCredentials,
});
const isPositive = (value: unknown): value is number => count(value) && value > 0;
const isTimeOfDay = (value: unknown): value is string => typeof value === 'string' && TIME_OF_DAY.test(value);
const isSettings = record<BackupSettings>({
  target: (value): value is Target => isFolder(value) || isBucket(value),
  intervalSeconds: nullable(isPositive),
  at: optional(isTimeOfDay),
  keep: isPositive,
  passphraseFile: optional(text),
  keysTo: optional(text),
});

/**
 * Reads the settings, or returns the defaults if there is no file.
 * @throws HS-1004 if the file is unreadable, HS-2940 if it is damaged.
 */
export function readSettings({ settings: file, home }: BackupPaths): BackupSettings {
  if (isAbsent(file))
    return { target: { kind: 'folder', location: home }, intervalSeconds: DAY_SECONDS, keep: DEFAULT_KEEP };
  return parseSettings(readUserText(file, LIMITS.configBytes), file);
}

/** @throws HS-2940 if the file is damaged. */
export function parseSettings(content: string, file: string): BackupSettings {
  // A parser's message could quote the credentials.
  const settings = decode(toUtf8(content), isSettings);
  if (settings === null) throw new HyperSyncError(codes.backupSettingsDamaged, `${file} holds no valid settings.`);
  return settings;
}

function isAbsent(file: string): boolean {
  try {
    return statSync(file, { throwIfNoEntry: false }) === undefined;
  } catch {
    // Reading the file reports the error.
    return false;
  }
}

/** Only the file's owner can read it, so the node's user does not get the bucket's credentials. */
export function writeSettings({ settings: file }: BackupPaths, settings: BackupSettings): void {
  try {
    replaceFileSync(file, `${JSON.stringify({ schemaVersion: 1, ...settings }, null, 2)}\n`, { mode: 0o600 });
  } catch (cause) {
    throw cannotWrite(file, cause);
  }
}

/** Applies the flags to the settings. Whatever they do not name stays. */
export async function changeSettings(
  context: Context,
  flags: ChangeFlags,
  present: BackupSettings,
): Promise<BackupSettings> {
  const { passphraseFile, keysTo } = flags;
  if (passphraseFile === '' || passphraseFile === '-')
    throw usageError('--passphrase-file must name a file that each run can read.');
  if (keysTo !== undefined && isStoreLocation(keysTo))
    throw usageError('--keys-to must be a folder, because a bucket may keep versions that no erasure reaches.');
  const intervalSeconds = flags.every === undefined ? present.intervalSeconds : parseInterval(flags.every);
  const at = flags.at === undefined ? present.at : parseTimeOfDay(flags.at);
  if (at !== undefined && intervalSeconds !== null && DAY_SECONDS % intervalSeconds && intervalSeconds % DAY_SECONDS)
    throw usageError(
      `Backups can keep to ${at} only if their interval divides a day, or is a number of days.`,
      'Pass an interval such as --every 6h or --every 2d, or pass --at off.',
    );
  return {
    passphraseFile:
      passphraseFile === undefined ? present.passphraseFile : absolute(context.environment, passphraseFile),
    keysTo: keysTo === undefined ? present.keysTo : folderTarget(context, keysTo, {}).location,
    intervalSeconds,
    at,
    keep: flags.keep === undefined ? present.keep : integerFlag(flags.keep, '--keep', { most: MAX_KEEP }),
    target: await targetOf(context, flags.to ?? present.target.location, flags, present.target),
  };
}

/** Returns the interval in seconds, or null for `off`. */
function parseInterval(given: string): number | null {
  if (given === 'off') return null;
  // A text that is no duration counts as 0, which the range refuses.
  const seconds = Math.round((parseDuration(given) ?? 0) / 1000);
  if (seconds >= TICK_SECONDS && seconds <= MAX_INTERVAL_SECONDS) return seconds;
  throw usageError(
    `--every must be off or a time from 5m to 366d, such as 6h, not ${JSON.stringify(given.slice(0, 40))}.`,
  );
}

/** Returns undefined for `off`. */
function parseTimeOfDay(given: string): string | undefined {
  if (given === 'off') return undefined;
  if (TIME_OF_DAY.test(given)) return given;
  throw usageError(
    `--at must be off or a time of day in UTC, such as 02:30, not ${JSON.stringify(given.slice(0, 40))}.`,
  );
}

/** Whether the schedule asks for a backup, if the last one was taken at `lastAt`. Both times are in milliseconds. */
export function isDue(
  { intervalSeconds, at }: Pick<BackupSettings, 'intervalSeconds' | 'at'>,
  lastAt: number,
  now: number,
): boolean {
  if (intervalSeconds === null) return false;
  // A backup that is dated in the future is no reason to wait, because the clock has then stepped.
  if (lastAt > now) return true;
  // Half a period of the timer keeps each backup from being later in the day than the one before.
  if (at === undefined) return (now - lastAt) / 1000 >= intervalSeconds - TICK_SECONDS / 2;
  const intervalOf = (time: number): number =>
    Math.floor((time - Date.parse(`1970-01-01T${at}Z`)) / (1000 * intervalSeconds));
  return intervalOf(lastAt) < intervalOf(now);
}

/** Returns the target at a location. `known` supplies what the flags and the environment leave open. */
export async function targetOf(
  context: Context,
  location: string,
  flags: BucketFlags,
  known: Target | null,
): Promise<Target> {
  if (!isStoreLocation(location)) return folderTarget(context, location, flags);
  const { env } = context.environment;
  const before = known?.kind === 'bucket' && schemeOf(known.location) === schemeOf(location) ? known : null;
  const options = { location, endpoint: flags.endpoint ?? before?.endpoint, region: flags.region ?? before?.region };
  const { endpoint, region, ...checked } = storeSettings({ ...options, env });
  // Stored credentials are sent only to the service for which they were given.
  const stored = before?.endpoint === endpoint ? before.credentials : null;
  const credentials = await readCredentials(context, flags.credentials, { ...checked, endpoint }, stored);
  return { kind: 'bucket', location: checked.location, endpoint, region, credentials };
}

const schemeOf = (location: string): string => location.slice(0, location.indexOf(':'));

function folderTarget({ environment }: Context, path: string, flags: BucketFlags): FolderTarget {
  if ((flags.endpoint ?? flags.region ?? flags.credentials) !== undefined)
    throw usageError('--endpoint, --region and --credentials apply only to a bucket, such as s3://BUCKET/PREFIX.');
  const location = resolve(absolute(environment, path));
  if (path === '' || location.length > MAX_PATH_LENGTH || /\p{Cc}/u.test(location))
    throw usageError(`The folder must be a path of 1 to ${MAX_PATH_LENGTH} characters, without control characters.`);
  return { kind: 'folder', location };
}

/** The folders that `hypersync-backup@.service` cannot write. */
const READ_ONLY = /^\/(etc|usr|boot|efi|dev|proc|sys|var\/lib\/hypersync(-nodes|-clusters)?)(\/|$)/;

/** @throws HS-1002 if the backup service cannot write to a target. */
export function requireWritable({ location }: Target): void {
  if (READ_ONLY.test(location))
    throw usageError(`The backup service cannot write to ${location}.`, 'Choose a folder such as /srv/backups.');
}
