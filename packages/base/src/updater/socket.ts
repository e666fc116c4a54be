import type { Socket } from 'node:net';
import { LIMITS } from '../limits.ts';
import { unixSocketAddress, type SocketAddress } from '../platform/index.ts';

const NEWLINE = 10;

/** Returns the address of the node's socket in a data directory. */
export function socketAddress(dataDir: string): SocketAddress {
  return unixSocketAddress(dataDir, 'updater.sock');
}

/** Calls back with each line that arrives. A line that is too long, like any error, closes the connection. */
export function receiveLines(socket: Socket, onLine: (line: Uint8Array) => void): void {
  let pending = Buffer.alloc(0);
  socket.on('error', () => socket.destroy());
  socket.on('data', (chunk: Buffer) => {
    pending = Buffer.concat([pending, chunk]);
    for (let end = pending.indexOf(NEWLINE); end >= 0; end = pending.indexOf(NEWLINE)) {
      const line = pending.subarray(0, end);
      pending = pending.subarray(end + 1);
      onLine(line);
    }
    if (pending.length > LIMITS.upgradeMessageBytes) socket.destroy();
  });
}
