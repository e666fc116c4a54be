import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';

const PACKET_BYTES = 1500;
const TICK_MS = 5;

/** TCP proxies on loopback whose traffic shares one link, with a limited rate and an unlimited queue. */
export class SlowLink {
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #queue: { readonly to: Socket; readonly bytes: Buffer | null; readonly at: number }[] = [];
  readonly #timer = setInterval(() => this.#deliver(), TICK_MS);
  readonly #freeAt = new Map<Socket | null, number>();
  /** If false, each direction of each connection has the rate and a queue to itself. */
  isShared = true;
  bytesPerSecond = Infinity;
  /** A connection delivers nothing more in a direction once it has sent more than this at once, as with a wrong MTU. */
  largestBurst = { toServer: Infinity, toClient: Infinity };
  /** The bytes that have entered the link. */
  carried = 0;

  /** Returns an address that leads to `target` over this link. */
  async proxy(target: string): Promise<string> {
    const server = createServer((client) => {
      const upstream = connect(Number(target.split(':')[1]), '127.0.0.1');
      this.#forward(client, upstream, 'toServer');
      this.#forward(upstream, client, 'toClient');
    });
    this.#servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  close(): void {
    clearInterval(this.#timer);
    for (const server of this.#servers) server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #forward(from: Socket, to: Socket, direction: 'toServer' | 'toClient'): void {
    let isStuck = false;
    this.#sockets.add(from.setNoDelay(true));
    from.on('error', () => from.destroy());
    from.on('close', () => isStuck || this.#enqueue(to, null));
    from.on('data', (bytes: Buffer) => {
      isStuck ||= bytes.length > this.largestBurst[direction];
      if (isStuck) return;
      for (let at = 0; at < bytes.length; at += PACKET_BYTES) this.#enqueue(to, bytes.subarray(at, at + PACKET_BYTES));
      this.#deliver();
    });
  }

  #enqueue(to: Socket, bytes: Buffer | null): void {
    const length = bytes?.length ?? 0;
    this.carried += length;
    const lane = this.isShared ? null : to;
    const at = Math.max(this.#freeAt.get(lane) ?? 0, performance.now()) + (1000 * length) / this.bytesPerSecond;
    this.#freeAt.set(lane, at);
    this.#queue.splice(this.#queue.findLastIndex((packet) => packet.at <= at) + 1, 0, { to, bytes, at });
  }

  #deliver(): void {
    const now = performance.now();
    const waiting = this.#queue.findIndex(({ at }) => at > now);
    for (const { to, bytes } of this.#queue.splice(0, waiting === -1 ? Infinity : waiting)) {
      if (bytes === null) to.end();
      else to.write(bytes);
    }
  }
}
