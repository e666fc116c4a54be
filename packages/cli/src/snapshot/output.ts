/** @file Saves a snapshot to standard output, a pipe or an inherited file, none of which can be renamed or resumed. */
import { closeSync, constants, fchmodSync, fstatSync, fsyncSync, openSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Socket } from 'node:net';
import { addAbortSignal, Writable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { usageError, type Context } from '../context.ts';
import type { Output } from '../environment.ts';
import type { Remote } from '../remote/remote.ts';
import { progressOf } from './file.ts';
import { requestSnapshot, type SaveFlags } from './save.ts';
import { SavingReader, type SavedSnapshot } from './saving-reader.ts';

export type StreamKind = 'stdout' | 'pipe' | 'descriptor';

interface Sink extends Disposable {
  /** Settles when the system has taken the text, so that a slow reader slows the download. */
  write(text: string): Promise<void> | void;
  sync?(): void;
}

const STDOUT = /^(\/dev\/stdout|\/(dev|proc\/self)\/fd\/1)$/;
const DESCRIPTOR = /^(\/dev\/std(in|err)|\/(dev|proc\/\w+)\/fd\/\d+)$/;
const WRITE_BYTES = 64 * 1024;
const READER_POLL_MS = 50;
const INCOMPLETE = 'The snapshot is incomplete. Check the command or the disk that receives it, and save it again.';

const descriptorOf = (output: Output): number | undefined => (output as Partial<typeof process.stdout>).fd;

/** Returns the kind of stream that a path leads to, or null if it is to be saved as an ordinary file. */
export async function detectStream({ environment }: Context, path: string): Promise<StreamKind | null> {
  if (STDOUT.test(path)) return 'stdout';
  // If `stat` fails for any reason, the path is saved as a file, and that write reports any error.
  const found = await stat(path).catch(() => null);
  if (found === null || found.isCharacterDevice()) return null;
  const fd = descriptorOf(environment.stdout);
  const own = fd === undefined ? null : fstatSync(fd);
  if (own?.dev === found.dev && own.ino === found.ino) return 'stdout';
  if (found.isFIFO()) return 'pipe';
  return found.isFile() && DESCRIPTOR.test(path) ? 'descriptor' : null;
}

/** Checks each line before it is written, so the output has its trailer only if the snapshot is complete. */
export async function streamSnapshot(
  context: Context,
  connect: () => Remote,
  { kind, path }: { readonly kind: StreamKind; readonly path: string },
  flags: SaveFlags = {},
): Promise<SavedSnapshot> {
  if (kind === 'stdout' && context.environment.stdout.isTTY === true)
    throw usageError('A snapshot is not written to a terminal.', 'Name a file, or redirect or pipe the output.');
  // The pipe is opened first, so that its reader sees an end even if no node is configured.
  using sink = await writing(path, () => openSink(context, kind, path));
  const remote = connect();
  const reader = new SavingReader(remote.address);
  const progress = progressOf(context, 'Saved', () => reader.head);
  let buffered = '';
  for await (const line of requestSnapshot(remote, flags)) {
    reader.read(line);
    buffered += `${line}\n`;
    progress(reader.entries);
    if (buffered.length < WRITE_BYTES) continue;
    await writing(path, () => sink.write(buffered));
    buffered = '';
  }
  const summary = reader.summary(context);
  await writing(path, () => sink.write(buffered));
  await writing(path, () => sink.sync?.());
  return summary;
}

async function openSink({ environment }: Context, kind: StreamKind, path: string): Promise<Sink> {
  const { stdout, interrupted } = environment;
  if (kind === 'pipe') {
    const pipe = new Socket({ fd: await awaitReader(path, interrupted), readable: false });
    // The callback of the write reports the same error.
    addAbortSignal(interrupted, pipe).on('error', () => {});
    return { write: (text) => send(pipe, text), [Symbol.dispose]: () => void pipe.destroy() };
  }
  if (kind === 'descriptor') {
    const opened = openSync(path, 'a');
    return fileSink(opened, () => closeSync(opened));
  }
  const fd = descriptorOf(stdout);
  if (fd !== undefined && fstatSync(fd).isFile()) return fileSink(fd, () => {});
  return { write: (text) => send(stdout, text), [Symbol.dispose]: () => {} };
}

/** Writes directly, because `process.stdout` overlooks a short write to a full disk. */
function fileSink(fd: number, close: () => void): Sink {
  try {
    // A shell creates the target of a redirection with a mode that lets every user read it.
    fchmodSync(fd, 0o600);
  } catch (thrown) {
    // The file belongs to another user, or its file system has no modes.
    if (!hasSystemCode(thrown, 'EPERM', 'ENOTSUP')) throw thrown;
  }
  return { write: (text) => writeFileSync(fd, text), sync: () => fsyncSync(fd), [Symbol.dispose]: close };
}

/** Opens a named pipe once it has a reader. A blocking call could not be interrupted. */
async function awaitReader(path: string, signal: AbortSignal): Promise<number> {
  for (;;) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK);
    } catch (thrown) {
      if (!hasSystemCode(thrown, 'ENXIO')) throw thrown;
    }
    await delay(READER_POLL_MS, undefined, { signal });
  }
}

async function send(output: Output, text: string): Promise<void> {
  if (!(output instanceof Writable)) return void output.write(text);
  await new Promise<void>((resolve, reject) => {
    output.write(text, (error) => (error ? reject(error) : resolve()));
  });
  // Destroying a stream completes its pending write without an error.
  if (output.errored !== null) throw output.errored;
}

async function writing<T>(path: string, operation: () => Promise<T> | T): Promise<T> {
  try {
    return await operation();
  } catch (cause) {
    const { name, code } = cause as NodeJS.ErrnoException;
    if (name === 'AbortError') throw cause;
    if (code !== 'EPIPE') throw cannotWrite(path, cause, INCOMPLETE);
    throw new HyperSyncError(codes.fileUnwritable, `The reader of ${path} has closed the pipe.`, {
      hint: INCOMPLETE,
      cause,
    });
  }
}
