import type { Lane, NodeId } from '@hypersync/interface';

/**
 * Where a member listens for its peers. `address` is `host:port`, or empty where only discovery can tell; a name is looked up at
 * every connection attempt.
 */
export interface PeerAddress {
  readonly id: NodeId;
  readonly address: string;
}

/** What a transport tells its owner. Called on the thread of the transport, never from within `send`. */
export interface TransportHandlers {
  /**
   * `from` is who the channel proved to be (its certificate), whatever the bytes say. The bytes are the handler's to keep; they
   * may be a view into something larger (at most 64 KiB), so whoever keeps small ones for long copies them.
   */
  message(from: NodeId, channel: number, bytes: Uint8Array, lane: Lane): void;
  /**
   * The failure detector's value for a peer has changed notably: advice, never proof. Mechanisms know only `SUSPECT_PHI`, so it is scaled:
   * that stands for the configured threshold. When a connection ends, which those of live processes hardly do, it is `SUSPECT_PHI` at once.
   */
  suspicion(peer: NodeId, phi: number): void;
  /** A peer came, went, or was refused. */
  changed(peer: PeerState): void;
  /**
   * What a peer has to know before it hears anything else; the only one that is asked within `send`. It goes ahead of the first message on
   * each lane of each connection, and again whenever it is another object. Where it cannot be sent, neither is the message.
   */
  greeting?(): Greeting | null;
}

export interface Greeting {
  readonly channel: number;
  readonly bytes: Uint8Array;
}

export interface PeerState extends PeerAddress {
  readonly connected: boolean;
  /** Phi (Hayashibara 2004) now; Infinity for a peer never heard. */
  readonly phi: number;
  /** Heard before, and silent since until phi reached the configured threshold. */
  readonly suspected: boolean;
  /** Round trip of the last heartbeat, microseconds; null before one. */
  readonly roundTrip: number | null;
  /** Waiting to leave, bytes, both lanes. */
  readonly queued: number;
  /** Messages not sent because the queue was full or the peer away. */
  readonly dropped: number;
  /** Why it is not connected, for people; null while it is. */
  readonly problem: string | null;
}

/**
 * Authenticated messages between the members of a cluster. What it promises: a message arrives whole, from whom it says, at
 * most once, and in order per peer, channel and lane; `control` never waits behind `bulk`. What it does not: that it
 * arrives. Nothing is kept for a peer that is away and nothing is repeated over a new connection: mechanisms repeat what
 * they need.
 */
export interface Transport {
  readonly self: NodeId;
  /** From now on these are the peers (without self): new ones are connected, others let go. Nothing once it closes. */
  connect(peers: readonly PeerAddress[]): void;
  /**
   * `channel` keeps apart what must not mix (the epochs of a cluster); a 32-bit unsigned integer. False when the message was
   * dropped: no such peer, not connected, or its queue is full. Copies nothing: the bytes must not change afterwards.
   */
  send(to: NodeId, channel: number, bytes: Uint8Array, lane: Lane): boolean;
  peers(): readonly PeerState[];
  /** Sends what is queued, for at most `drainMs`, then closes everything. */
  close(options?: { readonly drainMs?: number }): Promise<void>;
}
