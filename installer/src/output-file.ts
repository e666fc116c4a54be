import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Context } from './context.ts';

/** Writes an `--out` file atomically. It replaces only regular files, so that root cannot overwrite a device. */
export function writeOutput({ environment: { fs } }: Context, path: string, bytes: Uint8Array, mode = 0o644): void {
  const temporary = `${path}.new-${process.pid}`;
  try {
    const kind = fs.stat(path)?.kind ?? 'file';
    if (kind !== 'file')
      throw new HyperSyncError(codes.fileUnwritable, `Cannot write ${path}: it exists and is not a regular file.`);
    if (fs.stat(temporary) !== null) fs.remove(temporary);
    fs.writeFile(temporary, bytes, mode);
    fs.rename(temporary, path);
  } catch (thrown) {
    throw isHyperSyncError(thrown) ? thrown : cannotWrite(path, thrown);
  }
}
