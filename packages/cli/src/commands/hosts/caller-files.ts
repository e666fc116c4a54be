/** @file Writes secrets that root has made for the person who ran sudo. */
import { accessSync, constants, lchownSync, lstatSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { cannotWrite } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { usageError, type Context } from '../../context.ts';

/** Checks a path before the command changes anything. A device or a link would be replaced, not written to. */
export function checkWritable(path: string): void {
  try {
    accessSync(`${dirname(path)}/.`, constants.W_OK);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false)
    throw usageError(`${path} is not a regular file.`, 'Name a file that may be created or replaced.');
}

/** Writes a file that only its owner can read, and gives it to the user who ran the command. */
export function writeForCaller(context: Context, path: string, content: string): void {
  try {
    replaceFileSync(path, content, { mode: 0o600 });
    giveToCaller(context, path);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}

/** Creates a directory unless it exists. Its parents get the usual mode. */
export function createFolderForCaller(context: Context, path: string): void {
  try {
    if (lstatSync(path, { throwIfNoEntry: false }) !== undefined) return;
    mkdirSync(dirname(path), { recursive: true });
    mkdirSync(path, { mode: 0o700 });
    giveToCaller(context, path);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}

function giveToCaller({ environment: { env } }: Context, path: string): void {
  const [uid, gid] = [env['SUDO_UID'] ?? '', env['SUDO_GID'] ?? ''];
  if (/^\d+$/.test(uid) && /^\d+$/.test(gid)) lchownSync(path, Number(uid), Number(gid));
}
