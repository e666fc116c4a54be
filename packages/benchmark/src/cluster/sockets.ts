import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { unlessMissing } from '@hypersync/base/system-error';

/**
 * Throws unless this process has at least `count` TCP connections to the port of an address. A library might share one
 * connection among its clients, which would falsify a measurement of many connections.
 */
export function requireSockets(address: string, count: number): void {
  const port = Number(address.split(':').at(-1));
  // The listing includes the descriptor that was used to read the directory, which is closed by now.
  const files = readdirSync('/proc/self/fd').map((fd) => unlessMissing(() => readlinkSync(`/proc/self/fd/${fd}`)));
  const rows = readFileSync('/proc/self/net/tcp', 'utf8').trim().split('\n').slice(1);
  const sockets = rows
    .map((row) => row.trim().split(/\s+/))
    .filter((row) => Number.parseInt(row[2]!.split(':')[1]!, 16) === port && files.includes(`socket:[${row[9]}]`));
  if (sockets.length < count) throw new Error(`${count} clients use only ${sockets.length} TCP connections.`);
}
