import { closeSync, mkdtempSync, openSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { IS_LINUX } from './support.ts';

/** A socket's address holds 108 bytes on Linux, and 104 on macOS. */
const MAX_PATH_BYTES = 100;

/** The address of a Unix socket. It is valid until it is disposed of. */
export interface SocketAddress extends Disposable {
  readonly path: string;
}

/** Returns the address of a socket in a directory. A long path is shortened through a descriptor or a symbolic link. */
export function unixSocketAddress(directory: string, name: string): SocketAddress {
  const path = `${directory}/${name}`;
  if (Buffer.byteLength(path) <= MAX_PATH_BYTES) return { path, [Symbol.dispose]: () => {} };
  if (IS_LINUX) {
    const descriptor = openSync(directory, 'r');
    return { path: `/proc/self/fd/${descriptor}/${name}`, [Symbol.dispose]: () => closeSync(descriptor) };
  }

  const target = realpathSync(directory);
  // TMPDIR may be too long itself.
  const folder = mkdtempSync('/tmp/hypersync-');
  symlinkSync(target, `${folder}/to`);
  return { path: `${folder}/to/${name}`, [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
}

/**
 * Reserves a name among the processes of this machine until this one ends or `signal` aborts. Returns false if another
 * process has it. The reservation is an abstract socket, so it always succeeds outside Linux.
 */
export async function reserveName(name: string, signal?: AbortSignal): Promise<boolean> {
  if (!IS_LINUX) return true;
  const { createServer } = await import('node:net');
  return new Promise((resolve) => {
    createServer((socket) => socket.destroy())
      .once('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'EADDRINUSE'))
      .listen({ path: `\0${name}`, signal }, () => resolve(true))
      .unref();
  });
}
