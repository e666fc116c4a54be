import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

/**
 * Throws unless this process has that many TCP connections to the port of an address. A library may share one
 * connection among its clients.
 */
export function requireSockets(address: string, count: number): void {
  const port = Number(address.split(':').at(-1));
  // One of the listed descriptors is that of the listing, which is closed by now.
  const files = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return null;
    }
  });
  const rows = readFileSync('/proc/self/net/tcp', 'utf8').trim().split('\n').slice(1);
  const sockets = rows
    .map((row) => row.trim().split(/\s+/))
    .filter((row) => Number.parseInt(row[2]!.split(':')[1]!, 16) === port && files.includes(`socket:[${row[9]}]`));
  if (sockets.length < count) throw new Error(`${count} clients use only ${sockets.length} TCP connections.`);
}
