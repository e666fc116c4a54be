import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import type { HandshakeMessage, PeerAddress, PeerState, Transport, TransportHandlers } from './transport.ts';

/**
 * In-process network for tests and embedded clusters. Every transport opened on it reaches every other, in order and
 * without loss, unless a link is cut. Delivery is asynchronous, as with a socket.
 */
export class MemoryNetwork {
  readonly #nodes = new Map<NodeId, MemoryTransport>();
  readonly #cut = new Set<string>();

  open(self: NodeId, handlers: TransportHandlers): Transport {
    const transport = new MemoryTransport(self, handlers, this);
    this.#nodes.set(self, transport);
    return transport;
  }

  /** Cuts the link in one direction. Cut both directions for a partition. */
  cut(from: NodeId, to: NodeId): void {
    this.#cut.add(`${from} ${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  reach(from: NodeId, to: NodeId): MemoryTransport | null {
    return this.#cut.has(`${from} ${to}`) ? null : (this.#nodes.get(to) ?? null);
  }

  leave(self: NodeId): void {
    this.#nodes.delete(self);
    for (const other of this.#nodes.values()) other.lose(self);
  }
}

class MemoryTransport implements Transport {
  readonly self: NodeId;
  readonly #handlers: TransportHandlers;
  readonly #network: MemoryNetwork;
  readonly #dropped = new Map<NodeId, number>();
  readonly #suspected = new Set<NodeId>();
  readonly #heard = new Set<NodeId>();
  /** The last handshake message received, by lane and sender. */
  readonly #handshakes = new Map<string, HandshakeMessage>();
  #peers: readonly PeerAddress[] = [];
  #closed = false;

  constructor(self: NodeId, handlers: TransportHandlers, network: MemoryNetwork) {
    this.self = self;
    this.#handlers = handlers;
    this.#network = network;
  }

  connect(peers: readonly PeerAddress[]): void {
    if (this.#closed) return;
    const gone = this.#peers.filter(({ id }) => !peers.some((peer) => peer.id === id));
    this.#peers = peers;
    for (const { id } of gone) this.#network.reach(this.self, id)?.lose(this.self);
  }

  send(to: NodeId, channel: number, bytes: Uint8Array, lane: Lane): boolean {
    const peer = this.#closed || !this.#knows(to) ? null : this.#network.reach(this.self, to);
    if (peer === null) {
      this.#dropped.set(to, (this.#dropped.get(to) ?? 0) + 1);
      return false;
    }
    const handshake = this.#handlers.greeting?.() ?? null;
    queueMicrotask(() => peer.#receive(this.self, channel, bytes, lane, handshake));
    return true;
  }

  peers(): readonly PeerState[] {
    return this.#peers.map((peer) => {
      const other = this.#network.reach(this.self, peer.id);
      const connected = other !== null && other.#knows(this.self);
      const refusal =
        other === null
          ? 'the link is cut or the peer has stopped'
          : `HS-2205: node "${peer.id}" does not list node "${this.self}" as a member`;
      const problem = connected ? null : refusal;
      const silent = this.#heard.has(peer.id) ? SUSPECT_PHI : Number.POSITIVE_INFINITY;
      const phi = connected ? 0 : silent;
      const dropped = this.#dropped.get(peer.id) ?? 0;
      return { ...peer, connected, phi, suspected: phi === SUSPECT_PHI, roundTrip: 0, queued: 0, dropped, problem };
    });
  }

  close(): Promise<void> {
    this.#closed = true;
    this.#peers = [];
    this.#network.leave(this.self);
    return Promise.resolve();
  }

  lose(id: NodeId): void {
    const peer = this.peers().find((one) => one.id === id);
    if (peer === undefined) return;
    queueMicrotask(() => {
      this.#handlers.changed(peer);
      this.#suspected.add(id);
      this.#handlers.suspicion(id, SUSPECT_PHI);
    });
  }

  #knows(id: NodeId): boolean {
    return this.#peers.some((peer) => peer.id === id);
  }

  #receive(from: NodeId, channel: number, bytes: Uint8Array, lane: Lane, handshake: HandshakeMessage | null): void {
    if (this.#closed || !this.#knows(from)) return;
    this.#heard.add(from);
    if (this.#suspected.delete(from)) this.#handlers.suspicion(from, 0);
    if (handshake !== null && handshake !== this.#handshakes.get(`${lane} ${from}`)) {
      this.#handshakes.set(`${lane} ${from}`, handshake);
      this.#handlers.message(from, handshake.channel, handshake.bytes, lane);
    }
    this.#handlers.message(from, channel, bytes, lane);
  }
}
