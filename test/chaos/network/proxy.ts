import { once } from 'node:events';
import { createServer, Socket, type Server } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';

export const LOOPBACK = '127.0.0.1';
/** Maximum bytes in flight per direction before backpressure, like a TCP window. */
const WINDOW_BYTES = 1024 * 1024;

/** One direction between two ends. */
export interface Way {
  /** Resolves when this direction is not partitioned. */
  passable(): Promise<void>;
  /** The delay for data sent now. */
  delayMs(): number;
}

/**
 * Forwards connections to a loopback port. A partition delays bytes without dropping them or closing the connection,
 * because TCP would retransmit them and neither end would be notified.
 */
export class Proxy {
  readonly address: string;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  private constructor(port: number, target: number, forth: Way, back: Way) {
    this.address = `${LOOPBACK}:${port}`;
    this.#server = createServer({ allowHalfOpen: true }, (near) => this.#passOn(near, target, forth, back));
    this.#server.listen(port, LOOPBACK);
  }

  static async open(target: number, forth: Way, back: Way): Promise<Proxy> {
    const proxy = new Proxy(await freePort(), target, forth, back);
    await once(proxy.#server, 'listening');
    return proxy;
  }

  hangUp(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    this.hangUp();
    await once(this.#server.close(), 'close');
  }

  #passOn(near: Socket, target: number, forth: Way, back: Way): void {
    const far = new Socket({ allowHalfOpen: true });
    for (const socket of [near, far]) {
      this.#sockets.add(socket.setNoDelay());
      // The other end learns of an error by the close that follows it.
      socket.on('error', () => {}).once('close', () => this.#sockets.delete(socket));
    }
    // A handshake needs both directions. If the caller gives up first, the target never sees the connection.
    const dialled = Promise.all([forth.passable(), back.passable()]).then(() => {
      if (near.readable) far.connect(target, LOOPBACK);
      else far.destroy();
    });
    carry(near, far, forth, dialled);
    carry(far, near, back, dialled);
  }
}

/** Forwards data and the final close in order. Delays apply per chunk and do not accumulate. */
function carry(from: Socket, to: Socket, way: Way, dialled: Promise<void>): void {
  let last = dialled;
  let underWay = 0;
  const send = (arrive: () => void): void => {
    const delay = way.delayMs();
    const travelled = delay > 0 ? Promise.all([last, pause(delay)]) : last;
    last = travelled.then(() => way.passable()).then(arrive);
  };
  from.on('data', (bytes: Buffer) => {
    underWay += bytes.length;
    if (underWay > WINDOW_BYTES) from.pause();
    const written = (): void => {
      underWay -= bytes.length;
      if (underWay <= WINDOW_BYTES) from.resume();
    };
    send(() => to.write(bytes, written));
  });
  from.once('end', () => send(() => to.end()));
  from.once('close', () => send(() => to.destroySoon()));
}
