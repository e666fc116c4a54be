/** @file Durable changes to single files outside the installation. */
import { basename, dirname } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { makeFolders, replaceFiles, type FileSystem } from '@hypersync/store';
import { MAX_FILE_BYTES } from './paths.ts';

/** Returns null unless the path is a regular file of a plausible size. */
export function readText(fs: FileSystem, path: string): string | null {
  const stat = fs.stat(path);
  if (stat?.kind !== 'file' || stat.size > MAX_FILE_BYTES) return null;
  return new TextDecoder().decode(fs.readFile(path, MAX_FILE_BYTES));
}

export function linkTarget(fs: FileSystem, path: string): string | null {
  return fs.stat(path)?.kind === 'symlink' ? fs.readLink(path) : null;
}

export async function writeText(fs: FileSystem, path: string, text: string): Promise<void> {
  await makeFolders(fs, dirname(path));
  await replaceFiles(fs, dirname(path), new Map([[basename(path), toUtf8(text)]]), 0o644);
}

/** Creates a link, or replaces one atomically. */
export async function writeLink(fs: FileSystem, path: string, target: string): Promise<void> {
  const temporary = `${dirname(path)}/.new-${basename(path)}`;
  await makeFolders(fs, dirname(path));
  if (fs.stat(temporary) !== null) fs.remove(temporary);
  fs.makeLink(target, temporary);
  fs.rename(temporary, path);
  await fs.sync([dirname(path)]);
}

export async function removeFile(fs: FileSystem, path: string): Promise<void> {
  if (fs.stat(path) === null) return;
  fs.remove(path);
  await fs.sync([dirname(path)]);
}

/** Renames a file to an unused name that systemd ignores, and returns that name. */
export async function setAside(fs: FileSystem, path: string): Promise<string> {
  let saved = `${path}.saved`;
  for (let number = 2; fs.stat(saved) !== null; number++) saved = `${path}.${number}.saved`;
  fs.rename(path, saved);
  await fs.sync([dirname(path)]);
  return saved;
}
