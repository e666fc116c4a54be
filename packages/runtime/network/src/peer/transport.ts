import type { Lane, NodeId } from '@hypersync/interface';

/**
 * Where a member listens for peers. `address` is `host:port`, or empty if it must be discovered. A host name is
 * resolved on every connection attempt.
 */
export interface PeerAddress {
  readonly id: NodeId;
  readonly address: string;
  /** If the member cannot be reached there, also try the address that it names when it asks to be dialed. */
  readonly mayMove?: boolean;
  /** Takes turns with `address` while the member cannot be reached. */
  readonly fallbackAddress?: string;
  /** Tells the member that its address for this node may be out of date, so that it acts as with `mayMove`. */
  readonly announcesMove?: boolean;
  /** The epoch in which this node lists the member. It is sent to the member, which may have lost its own list. */
  readonly listedIn?: number;
  /** Retries about once a second, because the peer might not know that it has to dial back. */
  readonly isEager?: boolean;
}

/** An authenticated call from a node that is not a peer, or from a second process of a connected peer. */
export interface UnexpectedCall {
  readonly id: NodeId;
  /** Where the caller listens; empty if it does not say. */
  readonly address: string;
  /** The epoch in which the caller lists this node as a member; 0 if it names none. */
  readonly listedIn: number;
  /** The ID of the caller's cluster; null if it names none. */
  readonly clusterId?: string | null;
  /** Whether the caller is proven to run beside the connected process of the same name. */
  readonly isDuplicate: boolean;
}

/** Why a former member has lost its seat, and what it needs in order to return. */
export interface Expulsion {
  /** The name of the proven misbehavior: up to 64 letters, digits, hyphens and underscores. */
  readonly offence: string;
  /** The epoch in which the node was convicted. */
  readonly epoch: number;
  /** The amount to which its stake must be raised; null if it has enough, or needs none. */
  readonly requiredStake: number | null;
}

/** Callbacks of a transport. They run on the transport's thread and, except for `greeting`, never inside `send`. */
export interface TransportHandlers {
  /**
   * Receives a message. `from` is authenticated by the peer's certificate. The handler may keep `bytes`, but they can
   * be a view into a frame of up to 64 KiB, so copy small messages that are kept for long.
   */
  message(from: NodeId, channel: number, bytes: Uint8Array, lane: Lane): void;
  /**
   * Reports a significant change in a peer's suspicion level, which is only a hint. The value is scaled so that
   * `SUSPECT_PHI`, the only threshold that mechanisms know, corresponds to the configured threshold. A closed
   * connection is reported as `SUSPECT_PHI` immediately, because live processes rarely drop theirs. The level then
   * stays at least that high until a heartbeat arrives.
   */
  suspicion(peer: NodeId, phi: number): void;
  /** Called when a peer connects, disconnects or is rejected. */
  changed(peer: PeerState): void;
  /** Called before an unknown node is refused. The handler can prevent the refusal by making the node a peer. */
  unexpected?(call: UnexpectedCall): void;
  /**
   * Returns whether this node, or the connected process of a peer, takes part in its epoch. A process that does takes
   * the link from one of the same name that does not.
   */
  votes?(id: NodeId): boolean;
  /** Returns why a non-member was expelled, or null if it was not. The refusal of its calls tells it. */
  expulsionOf?(id: NodeId): Expulsion | null;
  /**
   * Returns the handshake message, which a peer must receive before anything else. Called inside `send`. It is sent
   * before the first message on each lane of each connection, and again whenever a different object is returned. If it
   * cannot be queued, the message is dropped too.
   */
  greeting?(): HandshakeMessage | null;
  /**
   * Reports the members, possibly including this node, for which messages are waiting on a link that is slow but moves.
   * It is a hint, and partly rests on what peers say of themselves.
   */
  congestion?(members: readonly NodeId[]): void;
}

/** Message that precedes all others on a connection. See `TransportHandlers.greeting`. */
export interface HandshakeMessage {
  readonly channel: number;
  readonly bytes: Uint8Array;
}

/** Connection state and health of a peer. */
export interface PeerState extends PeerAddress {
  readonly connected: boolean;
  /** Current suspicion level (Hayashibara 2004); Infinity if the peer has never sent a heartbeat. */
  readonly phi: number;
  /** Whether the peer has sent heartbeats before and phi has since reached the configured threshold. */
  readonly suspected: boolean;
  /** Round-trip time of the last answered heartbeat, in microseconds; null before the first. */
  readonly roundTrip: number | null;
  /** Bytes queued on both lanes. */
  readonly queued: number;
  /** Number of messages dropped because the queue was full or the peer was unreachable. */
  readonly dropped: number;
  /** Human-readable reason why the peer is not connected; null while it is. */
  readonly problem: string | null;
}

/** The `problem` of a peer until the first attempt to connect has succeeded or failed. */
export const NOT_CONNECTED_YET = 'not connected yet';

/**
 * Authenticated messaging between cluster members. A message arrives intact, from its stated sender, at most once, and
 * in order per peer, channel and lane. `control` never waits behind `bulk`.
 * Delivery is not guaranteed: nothing is buffered for an unreachable peer or resent after a reconnect. Mechanisms
 * retransmit what they need.
 */
export interface Transport {
  readonly self: NodeId;
  /**
   * Sets the peers (excluding this node): connects new ones and disconnects the rest. Has no effect after `close`.
   * @param epoch Is named to refused nodes, which can then tell their removal from a list that is out of date.
   * @param clusterId Is named in every call and refusal, because an epoch's number means nothing without its cluster.
   */
  connect(peers: readonly PeerAddress[], epoch?: number, clusterId?: string): void;
  /**
   * Queues a message without copying it, so `bytes` must not be modified afterwards. A large message is not
   * sent again while an identical one is still crossing a slow link.
   * @param channel Unsigned 32-bit number that separates independent traffic, such as the epochs of a cluster.
   * @returns False if the message was dropped: the peer is unknown or disconnected, or its queue is full.
   */
  send(to: NodeId, channel: number, bytes: Uint8Array, lane: Lane): boolean;
  peers(): readonly PeerState[];
  /** Returns a count of bytes that grows while a large message from the peer is arriving on the bulk lane. */
  bulkProgress?(from: NodeId): number;
  /** Drains the queues for at most `drainMs`, then closes all connections. */
  close(options?: { readonly drainMs?: number }): Promise<void>;
}
