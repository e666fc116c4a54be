import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from './context.ts';

/** What `--out` asked for, whole or not at all. Only a file gives way to it: root could replace a device. */
export function writeOutput({ environment: { fs } }: Context, path: string, bytes: Uint8Array): void {
  const temporary = `${path}.new-${process.pid}`;
  try {
    const kind = fs.stat(path)?.kind ?? 'file';
    if (kind !== 'file')
      throw new HyperSyncError(codes.fileUnwritable, `${path} cannot be written: it is there, and no file.`);
    if (fs.stat(temporary) !== null) fs.remove(temporary);
    fs.writeFile(temporary, bytes, 0o644);
    fs.rename(temporary, path);
  } catch (thrown) {
    throw isHyperSyncError(thrown) ? thrown : cannotWrite(path, thrown);
  }
}
