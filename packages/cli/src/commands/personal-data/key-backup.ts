/** @file Writes and restores backups of the data keys. The passphrase never leaves this process. */
import { randomBytes } from 'node:crypto';
import { open, readdir, realpath, rename, rm, type FileHandle } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import type { DataKeyPage, KeyBackup, RestoredKeys } from '@hypersync/api/rest';
import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import {
  BackupReader,
  decodeEntries,
  encodeEntries,
  encryptBackup,
  ENTRY_BYTES,
} from '@hypersync/compliance/personal-data';
import type { BackupHead, BackupRecord, KeyEntry } from '@hypersync/compliance/personal-data';
import { absolute, type Context } from '../../context.ts';
import { cannotRead } from '../../files/system-errors.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { progressOf } from '../../snapshot/file.ts';
import { askMissingValues, missingValuesError, missingValuesText } from './missing-values.ts';
import { checkStrength, readPassphrase, type PassphraseFlags } from './passphrase.ts';
import { backupLines, counted, print, secondsIn } from './shared.ts';

export interface BackupFlags extends NodeFlags, PassphraseFlags {
  readonly validFor?: string;
  readonly acceptExpired?: boolean;
}

const DEFAULT_VALIDITY = '30d';
/** A restore sends buckets together until they have this size. */
const PAGE_BYTES = 256 * 1024;
const WIPE_BYTES = 1024 * 1024;

/** Counts the entries of a backup. */
class Contents {
  liveKeys = 0;
  destroyedKeys = 0;

  add(bucket: Buffer): void {
    for (const { state } of decodeEntries(bucket)) this[state === 'live' ? 'liveKeys' : 'destroyedKeys']++;
  }
}

/** Writes all keys to a file, and prints the result. */
export async function backUpKeys(context: Context, flags: BackupFlags, name: string): Promise<number> {
  const validMs = 1000 * secondsIn(flags.validFor ?? DEFAULT_VALIDITY, '--valid-for');
  const passphrase = await readPassphrase(context, flags);
  const { facts, lines } = await saveKeyFile(context, flags, { name, passphrase }, validMs);
  const missingValues = await askMissingValues(remoteOf(context, flags));
  if (missingValues !== null && missingValues > 0) context.report.note(missingValuesText(missingValues));
  return print(context, { ...facts, missingValues }, lines.join('\n'));
}

/** Restores the keys of a file, and prints the result. */
export async function restoreKeys(context: Context, flags: BackupFlags, name: string): Promise<number> {
  const { facts, lines } = await loadKeyFile(context, flags, {
    name,
    passphrase: await readPassphrase(context, flags),
  });
  const missingValues = await askMissingValues(remoteOf(context, flags));
  return print(context, { ...facts, missingValues }, lines.join('\n'), missingValuesError(missingValues));
}

interface KeyFile {
  readonly name: string;
  readonly passphrase: string;
}

/** The fields of a JSON result, and its text. */
interface Outcome {
  readonly facts: object;
  readonly lines: readonly string[];
}

/** Writes all keys to a file. An earlier backup at that path is replaced, which is how erasures reach it. */
export async function saveKeyFile(
  context: Context,
  flags: NodeFlags,
  { name, passphrase }: KeyFile,
  validMs: number,
): Promise<Outcome> {
  checkStrength(passphrase);
  const file = await resolveLinks(absolute(context.environment, name));
  await using oldFile = await openIfExists(file);
  const old = oldFile && (await BackupReader.open(oldFile, file, passphrase));
  const now = context.environment.clock.now();
  const id = old?.head.id ?? randomBytes(8).toString('hex');
  const head = { id, takenAt: new Date(now).toISOString(), expiresAt: new Date(now + validMs).toISOString() };
  const contents = new Contents();
  const buckets = checkedBuckets(context, flags, contents, old, file);
  const register = () => registerBackup(context, flags, recordOf(head, file, contents));
  // Whenever this is interrupted, the record describes a file that is at least as old as the real one.
  await replaceFile(file, encryptBackup(head, passphrase, buckets), old === null ? register : null);
  if (oldFile !== null) await wipe(oldFile);
  const backups = await register();
  const { liveKeys, destroyedKeys } = contents;
  const lines = [
    `${file} was ${old === null ? 'saved' : 'renewed'}: ${counted(liveKeys, 'data key')}, and the IDs of ${destroyedKeys} destroyed ones.`,
    ...backupLines(backups),
  ];
  const backup = { ...head, id: idOnRecord(backups, head, file), file, liveKeys, destroyedKeys };
  return { facts: { backup, backups }, lines };
}

/** Verifies the whole file, and then adds its keys and erasures to the cluster. */
export async function loadKeyFile(
  context: Context,
  flags: BackupFlags,
  { name, passphrase }: KeyFile,
): Promise<Outcome> {
  const file = await resolveLinks(absolute(context.environment, name));
  await using handle = await open(file, 'r').catch((cause: unknown) => Promise.reject(cannotRead(file, cause)));
  if (!(await handle.stat()).isFile()) throw notAFile(file);
  const reader = await BackupReader.open(handle, file, passphrase);
  const contents = new Contents();
  for await (const bucket of reader.buckets()) contents.add(bucket);
  const { head } = reader;
  if (Date.parse(head.expiresAt) <= context.environment.clock.now() && flags.acceptExpired !== true)
    throw new HyperSyncError(codes.keyBackupUnusable, `${file} expired at ${head.expiresAt}. Nothing was changed.`, {
      hint: `Use a newer backup. If there is none, pass --accept-expired, and repeat every erasure since ${head.takenAt}.`,
    });
  const keys = await sendKeys(context, flags, head, reader.buckets());
  const backups = await registerBackup(context, flags, recordOf(head, file, contents));
  const lines = [
    `${file} was restored: ${counted(keys.restored, 'data key')} added, ${keys.present} already present, ${keys.erased} erased since and ${keys.expired} past their retention.`,
    `The backup knows the erasures until ${head.takenAt}. Repeat any later ones that another cluster carried out.`,
    ...backupLines(backups),
  ];
  const backup = {
    ...head,
    id: idOnRecord(backups, head, file),
    file,
    liveKeys: contents.liveKeys,
    destroyedKeys: contents.destroyedKeys,
  };
  return { facts: { backup, restoredKeys: keys, backups }, lines };
}

/**
 * Yields the cluster's buckets, with the erasures that only the old backup knows, and applies those to the cluster
 * before it ends.
 *
 * @throws HS-2668 if the old backup has a key that the cluster does not know, as a new cluster does not.
 */
async function* checkedBuckets(
  context: Context,
  flags: NodeFlags,
  contents: Contents,
  old: BackupReader | null,
  file: string,
): AsyncGenerator<Buffer> {
  const oldBuckets = old?.buckets();
  const progress = progressOf(context, 'Saved');
  const erasures: Buffer[] = [];
  for (let from: number | null = 0; from !== null;) {
    const page: DataKeyPage = await remoteOf(context, flags).call('readDataKeys', { body: { from } });
    for (const text of page.buckets) {
      const oldBucket = await oldBuckets?.next();
      const oldEntries = oldBucket?.done === false ? decodeEntries(oldBucket.value) : [];
      const { bucket, tombstones } = mergeBucket(Buffer.from(text, 'base64'), oldEntries, file);
      if (tombstones.length > 0) erasures.push(encodeEntries(tombstones));
      contents.add(bucket);
      yield bucket;
    }
    progress(contents.liveKeys);
    from = page.next;
  }
  if (old !== null && erasures.length > 0) await applyErasures(context, flags, old.head, erasures, file);
}

/** Returns a bucket of the cluster with the tombstones of the old backup, and those that the cluster lacks. */
function mergeBucket(current: Buffer, oldEntries: readonly KeyEntry[], file: string) {
  const entries = new Map(decodeEntries(current).map((entry) => [entry.id, entry]));
  if (oldEntries.some(({ id, state }) => state === 'live' && !entries.has(id)))
    throw new HyperSyncError(
      codes.keyBackupUnusable,
      `${file} holds data keys that this cluster does not have, so it was not replaced.`,
      { hint: 'Restore it first with hypersync personal-data keys restore, or name another file.' },
    );
  const tombstones = oldEntries.filter(({ id, state }) => state === 'destroyed' && entries.get(id)?.state !== state);
  for (const tombstone of tombstones) entries.set(tombstone.id, tombstone);
  return { bucket: tombstones.length === 0 ? current : encodeEntries([...entries.values()]), tombstones };
}

/** @throws HS-2668 if the caller may not restore keys. */
async function applyErasures(
  context: Context,
  flags: NodeFlags,
  head: BackupHead,
  erasures: readonly Buffer[],
  file: string,
): Promise<void> {
  const count = erasures.reduce((sum, { length }) => sum + length / ENTRY_BYTES, 0);
  const missed = `${file} records the erasure of ${counted(count, 'data key')} that this cluster had missed`;
  try {
    await sendKeys(context, flags, head, erasures);
  } catch (cause) {
    if (!isHyperSyncError(cause) || cause.code !== codes.apiForbidden) throw cause;
    throw new HyperSyncError(codes.keyBackupUnusable, `${missed}, so it was not replaced.`, {
      cause,
      hint: 'This client may not apply erasures. Have an administrator run hypersync personal-data keys restore on this file, and then repeat the backup.',
    });
  }
  context.report.note(`${missed}. The cluster has now applied it.`);
}

async function sendKeys(
  context: Context,
  flags: NodeFlags,
  head: BackupHead,
  buckets: AsyncIterable<Buffer> | Iterable<Buffer>,
): Promise<RestoredKeys> {
  const total = { restored: 0, present: 0, erased: 0, expired: 0 };
  const progress = progressOf(context, 'Restored');
  const { id: backup, expiresAt } = head;
  const send = async (page: Buffer): Promise<void> => {
    const request = { backup, expiresAt, entries: page.toString('base64') };
    const counts = await remoteOf(context, flags).call('restoreDataKeys', { body: request });
    for (const name of Object.keys(total) as (keyof RestoredKeys)[]) total[name] += counts[name];
    progress(total.restored);
  };
  let pending = Buffer.alloc(0);
  for await (const bucket of buckets) {
    pending = Buffer.concat([pending, bucket]);
    for (; pending.length > PAGE_BYTES; pending = pending.subarray(PAGE_BYTES))
      await send(pending.subarray(0, PAGE_BYTES));
  }
  await send(pending);
  return total;
}

/** The record tells files apart by their paths, so a file must have the same path before and after it is created. */
async function resolveLinks(path: string): Promise<string> {
  // A path that cannot be resolved is used as it is. Opening the file then reports what is wrong with it.
  const directory = await realpath(dirname(path)).catch(fallbackIf(isSystemCallError, dirname(path)));
  return realpath(path).catch(fallbackIf(isSystemCallError, join(directory, basename(path))));
}

const locationOf = (file: string): string => `${hostname()}:${file}`.slice(0, 1024);

/** Whether an erasure may not have reached a key backup of this host. */
export async function isKeyFileOutdated(context: Context, flags: NodeFlags, name: string): Promise<boolean> {
  const location = locationOf(await resolveLinks(name));
  const { backups } = await remoteOf(context, flags).call('getDataKeys');
  return backups?.some((one) => one.location === location && one.pendingErasures === 0) === false;
}

/** A copy is on record under another ID than the one in its header. */
function idOnRecord(backups: readonly KeyBackup[], head: BackupHead, file: string): string {
  const location = locationOf(file);
  return backups.findLast((one) => one.location === location && one.takenAt === head.takenAt)?.id ?? head.id;
}

function recordOf(head: BackupHead, file: string, { destroyedKeys }: Contents): BackupRecord {
  return { ...head, location: locationOf(file), destroyedKeys };
}

async function registerBackup(context: Context, flags: NodeFlags, record: BackupRecord): Promise<readonly KeyBackup[]> {
  return (await remoteOf(context, flags).call('registerKeyBackup', { body: record })).backups;
}

/** Opens a file for writing too, so that it can be wiped. */
async function openIfExists(file: string): Promise<FileHandle | null> {
  let handle: FileHandle;
  try {
    handle = await open(file, 'r+');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw cannotWrite(file, cause);
  }
  if ((await handle.stat()).isFile()) return handle;
  await handle.close();
  throw notAFile(file);
}

/** Replaces a file atomically and durably. It removes what an interrupted run has left, because that holds keys. */
async function replaceFile(
  file: string,
  chunks: AsyncIterable<Buffer>,
  beforeRename: (() => Promise<unknown>) | null,
): Promise<void> {
  const directory = dirname(file);
  const prefix = `.${basename(file)}.partial-`;
  const temporary = join(directory, prefix + randomBytes(4).toString('hex'));
  try {
    for (const name of await readdir(directory)) if (name.startsWith(prefix)) await rm(join(directory, name));
    await using handle = await open(temporary, 'wx', 0o600);
    for await (const chunk of chunks) await handle.appendFile(chunk);
    await handle.sync();
    await beforeRename?.();
    await rename(temporary, file);
    await flush(directory);
  } catch (thrown) {
    // The first error is the one to report. The next run removes a temporary file that remains.
    await rm(temporary, { force: true }).catch(() => {});
    throw isHyperSyncError(thrown) ? thrown : cannotWrite(file, thrown);
  }
}

/** Overwrites a file that has been replaced, unless a hard link keeps it as a copy of its own. */
async function wipe(handle: FileHandle): Promise<void> {
  const { size, nlink } = await handle.stat();
  if (nlink > 0) return;
  const zeros = Buffer.alloc(WIPE_BYTES);
  for (let at = 0; at < size; at += WIPE_BYTES) await handle.write(zeros, 0, Math.min(WIPE_BYTES, size - at), at);
  await handle.sync();
}

const notAFile = (file: string): HyperSyncError =>
  new HyperSyncError(codes.keyBackupUnusable, `${file} is not a regular file. Nothing was changed.`);
