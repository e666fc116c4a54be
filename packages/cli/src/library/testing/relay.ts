import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { formatAddress, loopbackHost } from '@hypersync/network';

/**
 * Carries the connections that one member opens to another. While it is cut, it holds their bytes back and reports
 * nothing, as TCP does in a partition.
 */
export class Relay {
  readonly #server: Server;
  /** Each open socket, and the socket to which its bytes go. */
  readonly #flows = new Map<Socket, Socket>();
  #isCut = false;

  /** Opens a relay to a loopback port. */
  static async open(port: number): Promise<Relay> {
    const relay = new Relay(port);
    await once(relay.#server.listen(0, loopbackHost()), 'listening');
    return relay;
  }

  private constructor(port: number) {
    this.#server = createServer({ noDelay: true }, (incoming) => {
      const outgoing = connect({ host: loopbackHost(), port, noDelay: true });
      this.#forward(incoming, outgoing);
      this.#forward(outgoing, incoming);
    });
  }

  get address(): string {
    return formatAddress({ host: loopbackHost(), port: (this.#server.address() as AddressInfo).port });
  }

  setCut(isCut: boolean): void {
    if (isCut === this.#isCut) return;
    this.#isCut = isCut;
    for (const [from, to] of this.#flows) {
      if (isCut) from.unpipe(to);
      else from.pipe(to);
    }
  }

  /** Resets the open connections, so that nothing more arrives on them. */
  reset(): void {
    for (const socket of this.#flows.keys()) socket.destroy();
  }

  async close(): Promise<void> {
    this.reset();
    await this.#server[Symbol.asyncDispose]();
  }

  #forward(from: Socket, to: Socket): void {
    this.#flows.set(from, to);
    // An error is followed by `close`, which passes it on to the member at the other end.
    from.on('error', () => {});
    from.once('close', () => {
      this.#flows.delete(from);
      to.destroySoon();
    });
    if (!this.#isCut) from.pipe(to);
  }
}
