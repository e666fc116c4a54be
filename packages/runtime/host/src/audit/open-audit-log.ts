import { basename } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { LIMITS } from '@hypersync/base/limits';
import type { NodeId } from '@hypersync/interface';
import { nodeLogFiles, storageError, type LogFiles } from '@hypersync/storage';
import { systemTime, type Time } from '../primitives/time.ts';
import { AuditLog, type AuditHead } from './audit-log.ts';
import { ZERO_HASH, type AuditEntry } from './entry.ts';
import { auditFiles, highestNumberIn, lastEntry, linesOf } from './files.ts';
import { AuditInventory, type LostFile } from './inventory.ts';

export interface AuditLogOptions {
  readonly directory: string;
  readonly node: NodeId;
  /**
   * A file outside the directory, in which the log remembers its files. With it, a file that was removed or replaced is
   * noticed also if it is not the open one, and if that happened while the log was closed.
   */
  readonly inventory?: string;
  /** Called for each file that is found damaged, removed or replaced. */
  readonly onDamage?: (file: string, problem: string) => void;
  readonly files?: LogFiles;
  readonly time?: Time;
}

/** Where the log continues. If the tail counts as full, the log starts a new file. */
interface LogEnd {
  readonly head: AuditHead;
  readonly tail: { readonly path: string; readonly size: number };
  readonly damage?: { readonly file: string; readonly problem: string };
}

const NEW_FILE = { path: '', size: LIMITS.auditFileBytes };

/**
 * Opens the audit log, an append-only hash chain. Each entry contains the hash of its predecessor, so modifying,
 * removing or inserting an entry requires rewriting all later ones. Administrative actions are made durable before they
 * are carried out; decisions are logged as one digest per batch. Open each directory only once at a time.
 *
 * If the newest file is damaged, it stays as evidence, and the log continues in a new one with the entry
 * `audit.damaged`. Verification then fails until the damaged file and those before it are archived.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function openAuditLog(options: AuditLogOptions): Promise<AuditLog> {
  const { directory, node, onDamage, files = nodeLogFiles, time = systemTime } = options;
  try {
    await files.makeFolder(directory);
  } catch (thrown) {
    throw storageError(thrown, `Cannot create ${directory}`);
  }
  const found = await findEnd(directory, files, time);
  const inventory = options.inventory === undefined ? null : await AuditInventory.open(options.inventory, directory);
  const lost = inventory === null ? [] : await checkInventory(inventory, directory, files);
  // If the newest file was lost, numbering continues after the last entry known to have been written. Its numbers are
  // then not used again, so a verifier sees the gap.
  const known = inventory?.head ?? found.head;
  const isNewestLost = lost.some(({ isNewest }) => isNewest);
  const { head, tail } = isNewestLost
    ? { head: known.number >= found.head.number ? known : found.head, tail: NEW_FILE }
    : found;
  const log = new AuditLog({ directory, node, files, time, head, tail, inventory, onDamage });
  if (found.damage !== undefined) log.noteDamage(found.damage);
  for (const file of lost) if (file.file !== found.damage?.file) log.noteDamage(file);
  return log;
}

async function checkInventory(
  inventory: AuditInventory,
  directory: string,
  files: LogFiles,
): Promise<readonly LostFile[]> {
  try {
    const lost = await inventory.findLost();
    await inventory.adopt(await auditFiles(directory, files));
    return lost;
  } catch (thrown) {
    throw storageError(thrown, `Cannot read ${directory}`);
  }
}

/**
 * Finds the last entry, starting at the newest file. A damaged file hides its last entry, so the log then continues
 * above every number that the file can contain, with a new hash chain.
 */
async function findEnd(directory: string, files: LogFiles, time: Time): Promise<LogEnd> {
  for (const path of (await auditFiles(directory, files)).toReversed()) {
    const end = await endOf(path, files);
    if (end instanceof HyperSyncError) {
      const head = { number: await highestNumberIn(path, files), hash: ZERO_HASH };
      return { head, tail: NEW_FILE, damage: { file: basename(path), problem: end.message } };
    }
    const { last, size, torn } = end;
    // Leave a torn tail in place and continue in a new file.
    if (last !== null)
      return { head: { number: last.number, hash: last.hash }, tail: torn ? NEW_FILE : { path, size } };
    // The file's first entry was torn by a crash or is damaged. Its name is needed again, so move it aside instead of
    // overwriting data that may matter.
    if (torn) await setAside(path, `${path}.torn-${time.wall().at}`, files);
  }
  return { head: { number: 0, hash: ZERO_HASH }, tail: NEW_FILE };
}

/** Reads the end of an audit file. Returns HS-2081 if the file is damaged. */
async function endOf(
  path: string,
  files: LogFiles,
): Promise<{ readonly last: AuditEntry | null; readonly size: number; readonly torn: boolean } | HyperSyncError> {
  try {
    const { lines, size, torn } = await linesOf(path, files);
    return { last: lastEntry(lines, path), size, torn };
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.auditLogModified) return thrown;
    throw thrown;
  }
}

async function setAside(path: string, to: string, files: LogFiles): Promise<void> {
  try {
    await files.rename(path, to);
  } catch (thrown) {
    throw storageError(thrown, `Cannot rename ${path}`);
  }
}
