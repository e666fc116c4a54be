import type { Lane, NodeId } from '@hypersync/interface';
import type { Declaration, PeerMessage, Progress, StatusMessage } from '../epoch/peer-messages.ts';
import { withBuild, type PeerStatus } from './peer-status.ts';

/** A changed report is sent at the next tick, and an unchanged one after `REPORT_MS`. */
export const REPORT_MS = 1000;

/** What a node announces of itself, in this order. */
export interface OwnStatus {
  /** It comes first, so that a peer never takes the node for an older one. */
  readonly declaration: Declaration;
  readonly starts: Extract<StatusMessage, { t: 'starts' }> | null;
  readonly progress: Progress;
}

export interface ExchangeDeps {
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  /** Returns null if the node announces nothing. */
  readonly own: () => OwnStatus | null;
  readonly connectedPeers: () => readonly NodeId[];
  readonly send: (to: NodeId, message: PeerMessage, lane: Lane) => boolean;
}

const UNKNOWN: PeerStatus = {};

/**
 * Announces this node's status to its peers, and keeps the last that each has announced. The parts of a status are
 * separate messages, because a released node drops a message that has further fields.
 */
export class StatusExchange {
  readonly #deps: ExchangeDeps;
  readonly #peers = new Map<NodeId, PeerStatus>();
  /** The peers that were sent the whole status on each lane of the current connection. */
  readonly #introduced: Readonly<Record<Lane, Set<NodeId>>> = { control: new Set(), bulk: new Set() };
  #reported = { at: Number.NEGATIVE_INFINITY, text: '' };
  #declaredAt = Number.NEGATIVE_INFINITY;

  constructor(deps: ExchangeDeps) {
    this.#deps = deps;
  }

  get all(): ReadonlyMap<NodeId, PeerStatus> {
    return this.#peers;
  }

  of(peer: NodeId): PeerStatus {
    return this.#peers.get(peer) ?? UNKNOWN;
  }

  /** Call with every control message. The build of a peer is of interest even while its status is not. */
  observe(from: NodeId, message: PeerMessage): void {
    const status = withBuild(this.of(from), message);
    if (status !== this.of(from)) this.#peers.set(from, status);
  }

  record(from: NodeId, message: StatusMessage): void {
    this.#peers.set(from, { ...this.of(from), [message.t]: { ...message, at: this.#deps.now() } });
  }

  broadcast(message: StatusMessage): void {
    for (const peer of this.#deps.connectedPeers()) this.#deps.send(peer, message, 'control');
  }

  /**
   * Call before sending a mechanism message. It puts the status in front of the first message on each lane, so that a
   * peer never accepts a vote from an outdated member.
   */
  introduce(to: NodeId, lane: Lane): void {
    if (this.#introduced[lane].has(to)) return;
    const own = this.#deps.own();
    const messages = own === null ? [] : [own.declaration, own.starts ?? [], own.progress].flat();
    if (messages.every((message) => this.#deps.send(to, message, lane))) this.#introduced[lane].add(to);
  }

  /** Call when a connection has changed, or without a peer when this node has entered an epoch. */
  introduceAgain(peer?: NodeId): void {
    for (const peers of Object.values(this.#introduced)) {
      if (peer === undefined) peers.clear();
      else peers.delete(peer);
    }
  }

  /** Sends what is due. Returns whether that includes a report of progress. */
  tick(): boolean {
    const { own, now, connectedPeers, send } = this.#deps;
    const status = own();
    if (status === null) return false;
    if (now() - this.#declaredAt >= REPORT_MS) {
      this.#declaredAt = now();
      for (const peer of connectedPeers()) send(peer, status.declaration, 'control');
    }
    const text = JSON.stringify(status.progress);
    if (text === this.#reported.text && now() - this.#reported.at < REPORT_MS) return false;
    this.#reported = { at: now(), text };
    for (const peer of connectedPeers()) {
      if (this.#introduced.control.has(peer)) send(peer, status.progress, 'control');
      else this.introduce(peer, 'control');
    }
    return true;
  }
}
