import type { Lane, NodeId } from '@hypersync/interface';
import { MemoryNetwork, type Transport, type TransportHandlers } from '@hypersync/network';
import type { Simulation } from './simulation.ts';

interface End {
  readonly transport: Transport;
  readonly handlers: TransportHandlers;
  /** The peers that have been reported to this node as connected. */
  readonly known: Set<NodeId>;
}

/**
 * The in-memory network with realistic behavior: messages are delayed, are ordered only within a lane, and reconnects
 * are reported.
 */
export class SimulatedNetwork {
  readonly #simulation: Simulation;
  readonly #network = new MemoryNetwork();
  readonly #ends = new Map<NodeId, End>();
  /** For a receiver with a slow link, the bytes per ms. */
  readonly bulkRates = new Map<NodeId, number>();

  constructor(simulation: Simulation) {
    this.#simulation = simulation;
  }

  open(self: NodeId, handlers: TransportHandlers): Transport {
    const isOpen = (): boolean => this.#ends.get(self)?.transport === transport;
    const { clock } = this.#simulation;
    const arrivals = new Map<string, number>();
    const message = (from: NodeId, channel: number, bytes: Uint8Array, lane: Lane): void => {
      const rate = lane === 'bulk' ? this.bulkRates.get(self) : undefined;
      const start = Math.max(arrivals.get(`${lane} ${from}`) ?? 0, clock.now + this.#simulation.delay('message'));
      const at = start + Math.ceil((1000 * bytes.length) / (rate ?? Infinity));
      arrivals.set(`${lane} ${from}`, at);
      clock.after(at - clock.now, () => isOpen() && handlers.message(from, channel, bytes, lane));
    };
    const transport = this.#network.open(self, { ...handlers, message });
    this.#ends.set(self, { transport, handlers, known: new Set() });
    return {
      self,
      send: (...sent) => transport.send(...sent),
      peers: () => transport.peers(),
      bulkProgress: (from) => (this.bulkRates.has(self) ? Math.min(clock.now, arrivals.get(`bulk ${from}`) ?? 0) : 0),
      connect: (peers) => {
        transport.connect(peers);
        this.#changed();
      },
      close: async () => {
        if (!isOpen()) return;
        this.#ends.delete(self);
        await transport.close();
        this.#changed();
      },
    };
  }

  /** Silently cuts the link in both directions. */
  cut(one: NodeId, other: NodeId): void {
    this.#network.cut(one, other);
    this.#network.cut(other, one);
    this.#changed();
  }

  heal(): void {
    this.#network.heal();
    this.#changed();
  }

  /** Tells every node that messages to these members are waiting on a slow link. */
  reportCongestion(members: readonly NodeId[]): void {
    for (const { handlers } of this.#ends.values()) handlers.congestion?.(members);
  }

  #changed(): void {
    for (const { transport, known } of this.#ends.values()) {
      const connected = transport.peers().filter((peer) => peer.connected);
      for (const id of known) if (!connected.some((peer) => peer.id === id)) known.delete(id);
    }
    this.#simulation.clock.after(this.#simulation.delay('message'), () => this.#announce());
  }

  #announce(): void {
    for (const { transport, handlers, known } of this.#ends.values())
      for (const peer of transport.peers()) {
        if (!peer.connected || known.has(peer.id)) continue;
        known.add(peer.id);
        handlers.changed(peer);
        handlers.suspicion(peer.id, 0);
      }
  }
}
