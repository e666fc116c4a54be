/** @file Opens the file or pipe from which a snapshot is read. */
import { randomUUID } from 'node:crypto';
import { constants, createReadStream, openSync } from 'node:fs';
import { access, open, stat, unlink, type FileHandle } from 'node:fs/promises';
import { Socket } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import { requireRoom } from '../commands/backups/local-files.ts';
import { usageError, type Context } from '../context.ts';
import { detectFileKind, kindOfStart, START_BYTES, type FileKind } from './file-kind.ts';

type Chunks = AsyncIterable<Uint8Array>;

export interface SnapshotInput {
  /** What messages call it. */
  readonly name: string;
  readonly kind: FileKind;
  readonly isPiped: boolean;
  /** Where the data can be opened. For a pipe that was copied, this is the copy. */
  readonly path: string;
  /** Reads from the start. A pipe that was not copied allows that once. */
  chunks(): Chunks;
}

const STDIN = /^(\/dev\/stdin|\/(dev|proc\/self)\/fd\/0)$/;
/** The free space is checked again after this much has been copied. */
const ROOM_STEP_BYTES = 4 * 1024 * 1024;
const NO_ROOM = 'Set TMPDIR to a writable directory with room for the whole snapshot, or save it to a file first.';

/** Describes a snapshot file as an input, which can be read more than once. */
export async function fileInput(path: string): Promise<SnapshotInput> {
  return { name: path, path, kind: await detectFileKind(path), isPiped: false, chunks: () => createReadStream(path) };
}

/**
 * Runs `use` with a file, a pipe or standard input. A pipe is first copied to disk if it is to be read more
 * than once, as a snapshot of etcd always is.
 */
export async function withInput<T>(
  context: Context,
  { path, isReadOnce }: { readonly path: string; readonly isReadOnce: boolean },
  use: (input: SnapshotInput) => Promise<T>,
): Promise<T> {
  // If `stat` fails for any reason, `fileInput` reports the error.
  const isPiped = STDIN.test(path) || (await stat(path).catch(() => null))?.isFIFO() === true;
  if (!isPiped) return use(await fileInput(path));

  const pipe = readPipe(context, path);
  try {
    const start = await readStart(pipe);
    const chunks = async function* (): Chunks {
      yield start;
      yield* pipe;
    };
    const input = { name: path, path, kind: kindOfStart(start), isPiped, chunks };
    if (input.kind === 'other') throw notASnapshot(path);
    if (isReadOnce && input.kind === 'snapshot') return await use(input);

    const folder = await temporaryFolder(context);
    await using copy = await copying(folder, () => openUnnamed(folder));
    await fill(copy, folder, chunks());
    const copied = `/dev/fd/${copy.fd}`;
    return await use({ ...input, path: copied, chunks: () => createReadStream(copied, { start: 0 }) });
  } finally {
    await pipe.return(undefined);
  }
}

/** Returns the error for an input that is a snapshot of neither HyperSync nor etcd. */
export function notASnapshot(name: string): HyperSyncError {
  return new HyperSyncError(codes.snapshotCorrupt, `${name} is not a snapshot, or its start is damaged.`, {
    hint: 'Name a file that hypersync snapshot save or etcdctl snapshot save has written. Decompress or decrypt it first if necessary.',
  });
}

/** Gives the system's error of a read its code. */
export function readFailure({ environment }: Context, name: string, cause: unknown): unknown {
  if (isHyperSyncError(cause) || environment.interrupted.aborted) return cause;
  return new HyperSyncError(codes.fileUnreadable, `${name} cannot be read: ${(cause as Error).message}.`, { cause });
}

async function* readPipe(context: Context, path: string): AsyncGenerator<Uint8Array> {
  const { stdin, interrupted } = context.environment;
  try {
    const stream = STDIN.test(path) ? stdin() : addAbortSignal(interrupted, openFifo(path));
    if ('isTTY' in stream && stream.isTTY === true)
      throw usageError(
        'A snapshot cannot be read from a terminal.',
        'Name a file, or pipe the snapshot into the command.',
      );
    yield* stream;
  } catch (cause) {
    throw readFailure(context, path, cause);
  }
}

/** A blocking read could not be interrupted while the writer is silent. */
function openFifo(path: string): Socket {
  return new Socket({ fd: openSync(path, constants.O_RDONLY | constants.O_NONBLOCK), writable: false });
}

async function readStart(pipe: AsyncIterator<Uint8Array>): Promise<Buffer> {
  let start = Buffer.alloc(0);
  while (start.length < START_BYTES) {
    const next = await pipe.next();
    if (next.done === true) break;
    start = Buffer.concat([start, next.value]);
  }
  return start;
}

/** Returns a folder for large temporary files. It prefers /var/tmp, because /tmp is often kept in memory. */
async function temporaryFolder({ environment }: Context): Promise<string> {
  const chosen = environment.env['TMPDIR'];
  if (chosen !== undefined && chosen !== '') return chosen;
  return access('/var/tmp', constants.W_OK).then(() => '/var/tmp', fallbackIf(isSystemCallError, '/tmp'));
}

/** The file loses its name while it is empty, so that not even a killed process leaves data behind. */
async function openUnnamed(folder: string): Promise<FileHandle> {
  const path = `${folder}/hypersync-${randomUUID()}`;
  const handle = await open(path, 'wx+', 0o600);
  await unlink(path);
  return handle;
}

async function fill(copy: FileHandle, folder: string, chunks: Chunks): Promise<void> {
  let unchecked = 0;
  for await (const chunk of chunks) {
    await copying(folder, () => copy.appendFile(chunk));
    unchecked += chunk.length;
    if (unchecked < ROOM_STEP_BYTES) continue;
    unchecked = 0;
    await requireRoom(folder, 0, NO_ROOM);
  }
}

function copying<T>(folder: string, operation: () => Promise<T>): Promise<T> {
  return operation().catch((cause: unknown) => {
    throw cannotWrite(folder, cause, NO_ROOM);
  });
}
