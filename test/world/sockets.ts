import http from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import net, { type AddressInfo, type Server } from 'node:net';
import { Duplex } from 'node:stream';
import type { Simulation } from './simulation.ts';
import { replace } from './virtual-clock.ts';

const HOST = '127.0.0.1';
const FIRST_FREE_PORT = 40_000;

const addressAt = (port: number): AddressInfo => ({ address: HOST, family: 'IPv4', port });

/** One end of a connection in memory. What it sends arrives in order, after the delay of a message. */
class SimulatedSocket extends Duplex {
  readonly localAddress = HOST;
  readonly remoteAddress = HOST;
  readonly localPort: number;
  readonly remotePort: number;
  bytesRead = 0;
  other: SimulatedSocket | null = null;
  readonly #simulation: Simulation;
  #lastArrival = 0;

  constructor(simulation: Simulation, localPort: number, remotePort: number) {
    super({ allowHalfOpen: false });
    this.#simulation = simulation;
    this.localPort = localPort;
    this.remotePort = remotePort;
  }

  override _read(): void {}

  override _write(chunk: Buffer, _: string, done: () => void): void {
    // The writer may reuse its buffer.
    const bytes = Buffer.from(chunk);
    this.#send((other) => {
      other.bytesRead += bytes.length;
      other.push(bytes);
    });
    done();
  }

  override _final(done: () => void): void {
    this.#send((other) => other.push(null));
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send((other) => other.push(null));
    done(error);
  }

  setTimeout(): this {
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  #send(arrive: (other: SimulatedSocket) => void): void {
    const { clock } = this.#simulation;
    this.#lastArrival = Math.max(this.#lastArrival, clock.now + this.#simulation.delay('message'));
    clock.after(this.#lastArrival - clock.now, () => this.other?.destroyed === false && arrive(this.other));
  }
}

/**
 * Replaces the process's TCP until it is disposed of. Servers listen on ports in memory, and a connection to any other
 * port is refused, whatever its host.
 */
export class SimulatedSockets implements Disposable {
  readonly #simulation: Simulation;
  readonly #servers = new Map<number, Server>();
  /** The servers' ends of the open connections. */
  readonly #accepted = new Set<SimulatedSocket>();
  readonly #undo: (() => void)[];
  #nextPort = FIRST_FREE_PORT;

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
    const listen = this.#listen.bind(this);
    const connect = this.#connect.bind(this);
    this.#undo = [
      replace(net.Server.prototype, 'listen', function (this: Server, { port }: AddressInfo, listening?: () => void) {
        return listen(this, port, listening);
      }),
      replace(net, 'connect', connect),
      replace(net, 'createConnection', connect),
      useOwnAgent(),
      passOnAddress('_getpeername', (socket) => socket.remotePort),
      passOnAddress('_getsockname', (socket) => socket.localPort),
    ];
    syncBuiltinESMExports();
  }

  /** Closes a port and its connections at once, as the death of a process does. */
  drop(port: number): void {
    this.#servers.delete(port);
    for (const socket of this.#accepted) if (socket.localPort === port) socket.destroy();
  }

  [Symbol.dispose](): void {
    for (const restore of this.#undo) restore();
    syncBuiltinESMExports();
  }

  #listen(server: Server, wanted: number, listening?: () => void): Server {
    const port = wanted === 0 ? this.#nextPort++ : wanted;
    if (this.#servers.has(port)) throw new Error(`port ${port} is in use`);
    this.#servers.set(port, server);
    // A server's `address`, `listening` and `close` use its handle.
    Reflect.set(server, '_handle', {
      getsockname: (result: object) => void Object.assign(result, addressAt(port)),
      close: () => this.#servers.get(port) === server && this.#servers.delete(port),
    });
    if (listening !== undefined) server.once('listening', listening);
    process.nextTick(() => server.emit('listening'));
    return server;
  }

  #connect({ port }: { readonly port: number | string }, connected?: () => void): SimulatedSocket {
    const client = new SimulatedSocket(this.#simulation, this.#nextPort++, Number(port));
    if (connected !== undefined) client.once('connect', connected);
    // It precedes everything that the client sends.
    this.#simulation.clock.after(0, () => this.#accept(client));
    return client;
  }

  #accept(client: SimulatedSocket): void {
    const { localPort, remotePort } = client;
    const server = this.#servers.get(remotePort);
    if (server === undefined) {
      const refusal = new Error(`connect ECONNREFUSED ${HOST}:${remotePort}`);
      return void client.destroy(Object.assign(refusal, { code: 'ECONNREFUSED' }));
    }
    if (client.destroyed) return;

    const accepted = new SimulatedSocket(this.#simulation, remotePort, localPort);
    [client.other, accepted.other] = [accepted, client];
    this.#accepted.add(accepted.once('close', () => this.#accepted.delete(accepted)));
    server.emit('connection', accepted);
    client.emit('connect');
  }
}

/** Keeps the connections of a simulation out of the process's pool. */
function useOwnAgent(): () => void {
  const { globalAgent } = http;
  http.globalAgent = new http.Agent();
  return () => void (http.globalAgent = globalAgent);
}

/** HTTP/2 wraps a stream in a socket that has no address, but the gRPC listener finds a call's connection by that. */
function passOnAddress(method: string, portOf: (socket: SimulatedSocket) => number): () => void {
  const original = Reflect.get(net.Socket.prototype, method) as (this: unknown) => unknown;
  return replace(net.Socket.prototype, method, function (this: { readonly stream?: unknown }) {
    return this.stream instanceof SimulatedSocket ? addressAt(portOf(this.stream)) : original.call(this);
  });
}
