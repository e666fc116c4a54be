import { SocketAddress, type Socket } from 'node:net';
import { endianness } from 'node:os';
import { tcpTable } from '@hypersync/base/platform';
import type { Claim, MemoryPool } from './pool.ts';
import { SocketHolder } from './socket-holder.ts';

/** The size up to which a queue is not counted, because the fixed cost of its connection covers it. */
const FREE_QUEUE_BYTES = 32 * 1024;
/** How often queues that are counted are read again: while responses wait, and otherwise. */
const SAMPLE_MS = { contended: 100, calm: 500 };

/** A row of the kernel's table with a send queue: the local port, the remote address and port, and the queue's size. */
const ROW = /^ *\d+: \w+:(\w+) (\w+):(\w+) \w+ (?!0{8})(\w+):/gm;

/** TLS wraps a socket in another object, which has the same ends. */
const endsOf = ({ localPort, remoteAddress, remotePort }: Socket): string =>
  `${localPort} ${remoteAddress} ${remotePort}`;

function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.length === 4) return bytes.join('.');
  return new SocketAddress({ family: 'ipv6', address: bytes.toString('hex').replaceAll(/.{4}\B/g, '$&:') }).address;
}

/** Returns the sizes of the send queues by the ends of their connections. Only Linux tells them. */
async function readQueues(): Promise<ReadonlyMap<string, number>> {
  const table = await tcpTable();
  const queues = new Map<string, number>();
  for (const [, localPort, address = '', port, bytes] of table.matchAll(ROW))
    queues.set(`${Number(`0x${localPort}`)} ${addressOf(address)} ${Number(`0x${port}`)}`, Number(`0x${bytes}`));
  return queues;
}

interface Connection {
  readonly socket: Socket;
  readonly claim: Claim;
  readonly holder: SocketHolder;
}

/**
 * Counts the kernel's send queues toward the memory for responses. A queue can hold megabytes that the client has not
 * read. Cgroup v2 charges that memory to the node, and Node.js can neither limit nor see it.
 */
export class SendQueues {
  readonly #pool: MemoryPool;
  readonly #connections = new Map<string, Connection>();
  #sinceSample = 0;
  #isSampling = false;
  #timer: NodeJS.Timeout | undefined;

  constructor(pool: MemoryPool) {
    this.#pool = pool;
  }

  /** Follows a TCP socket until it closes. */
  add(socket: Socket, client: string): void {
    const ends = endsOf(socket);
    const claim = this.#pool.open(client);
    this.#connections.set(ends, { socket, claim, holder: new SocketHolder(socket, () => this.reset(socket)) });
    socket.once('close', () => {
      if (this.#connections.get(ends)?.socket === socket) this.#connections.delete(ends);
      claim.release();
    });
  }

  /** Closes a connection and drops its queue, which the kernel would otherwise keep for minutes. */
  reset(socket: Socket): void {
    const tcp = this.#connections.get(endsOf(socket))?.socket;
    if (tcp?.destroyed === false) tcp.resetAndDestroy();
    socket.destroy();
  }

  /** Counts output. The kernel's table takes milliseconds to read, so it is read only after half a pool of output. */
  noteOutput(bytes: number): void {
    this.#sinceSample += bytes;
    if (this.#sinceSample >= this.#pool.limit / 2 && !this.#isSampling) void this.#sample();
  }

  async #sample(): Promise<void> {
    clearTimeout(this.#timer);
    this.#sinceSample = 0;
    this.#isSampling = true;
    const queues = await readQueues();
    this.#isSampling = false;

    let isCounting = false;
    for (const [ends, { claim, holder }] of this.#connections) {
      const bytes = Math.max(0, (queues.get(ends) ?? 0) - FREE_QUEUE_BYTES);
      isCounting ||= bytes > 0;
      if (bytes === claim.bytes) continue;
      holder.noteProgress();
      claim.settle(bytes, holder);
    }
    const delayMs = this.#pool.hasWaiters ? SAMPLE_MS.contended : SAMPLE_MS.calm;
    if (isCounting) this.#timer = setTimeout(() => void this.#sample(), delayMs).unref();
    this.noteOutput(0);
  }
}
