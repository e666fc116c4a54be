import { createReadStream, fstatSync, statSync, writeSync, type Stats } from 'node:fs';
import { addAbortSignal } from 'node:stream';
import { codes, HyperSyncError } from '@hypersync/base';
import { hasSystemCode, isSystemCallError } from '@hypersync/base/system-error';

/**
 * Yields the chunks of standard input, until it ends or `signal` aborts.
 * @throws HS-1004 if it cannot be read.
 */
export async function* readStandardInput(signal: AbortSignal): AsyncGenerator<Uint8Array> {
  try {
    // `process.stdin` presents a directory or a block device as empty input.
    const kind = fstatSync(0);
    if (wasClosed(kind))
      throw new HyperSyncError(codes.fileUnreadable, 'Standard input cannot be read, because it is closed.', {
        hint: 'Pipe the input into the command, or redirect it from a file.',
      });
    const stream = kind.isDirectory() || kind.isBlockDevice() ? createReadStream('', { fd: 0 }) : process.stdin;
    yield* addAbortSignal(signal, stream) as AsyncIterable<Uint8Array>;
  } catch (cause) {
    if (!isSystemCallError(cause)) throw cause;
    throw new HyperSyncError(codes.fileUnreadable, `Standard input cannot be read: ${(cause as Error).message}.`, {
      cause,
    });
  }
}

/** Node.js replaces a closed descriptor by /dev/null. Unlike `</dev/null`, it opens that for writing too. */
function wasClosed(kind: Stats): boolean {
  if (!kind.isCharacterDevice() || kind.rdev !== statSync('/dev/null').rdev) return false;
  try {
    return writeSync(0, '\n') > 0;
  } catch (error) {
    if (hasSystemCode(error, 'EBADF')) return false;
    throw error;
  }
}
