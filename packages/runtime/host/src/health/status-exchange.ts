import { isDeepStrictEqual } from 'node:util';
import type { Lane, NodeId } from '@hypersync/interface';
import type { Declaration, PeerMessage, Progress, StatusMessage } from '../epoch/peer-messages.ts';
import { intervalFor } from '../primitives/repeat-interval.ts';
import { MAX_LAG_MS } from './head-history.ts';
import { withBuild, type PeerStatus } from './peer-status.ts';
import { TICK_MS } from './running-clock.ts';

/** The longest delay of a changed status, and the interval at which a small cluster repeats an unchanged one. */
export const REPORT_MS = 1000;

/** What a node announces of itself, in this order. */
export interface OwnStatus {
  /** The declaration comes first, because it names the run to which the others belong. */
  readonly declaration: Declaration;
  readonly starts: Extract<StatusMessage, { t: 'starts' }> | null;
  readonly progress: Progress;
}

export interface ExchangeDeps {
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  /** Returns null if the node announces nothing. */
  readonly own: () => OwnStatus | null;
  /** Returns the number of other members in the node's epoch. */
  readonly peerCount: () => number;
  readonly connectedPeers: () => readonly NodeId[];
  readonly send: (to: NodeId, message: PeerMessage, lane: Lane) => boolean;
}

type Announcement = StatusMessage | Declaration;

/** The last announcement of one type that the transport has accepted for a peer. */
interface Sent {
  readonly text: string;
  readonly at: number;
}

const UNKNOWN: PeerStatus = {};

/**
 * Announces this node's status to its peers, and keeps the last that each has announced. The parts of a status are
 * separate messages, because a released node drops a message that has further fields.
 *
 * A peer gets a part when it has changed, and on a new connection. An unchanged part is repeated only in case the peer
 * has ignored it. The larger the cluster is, the less often that happens.
 */
export class StatusExchange {
  readonly #deps: ExchangeDeps;
  readonly #peers = new Map<NodeId, PeerStatus>();
  readonly #sent = new Map<NodeId, Partial<Record<Announcement['t'], Sent>>>();
  /** The peers that were sent the whole status on each lane of the current connection. */
  readonly #introduced: Readonly<Record<Lane, Set<NodeId>>> = { control: new Set(), bulk: new Set() };
  #reported: { readonly at: number; readonly progress: Progress } | null = null;

  constructor(deps: ExchangeDeps) {
    this.#deps = deps;
  }

  get all(): ReadonlyMap<NodeId, PeerStatus> {
    return this.#peers;
  }

  /** The least time between two announcements of figures that change all the time under load, in ms. */
  get paceMs(): number {
    // The margin keeps a tick that comes slightly early from doubling the interval.
    return Math.min(REPORT_MS, intervalFor(this.#deps.peerCount(), TICK_MS)) - TICK_MS / 2;
  }

  of(peer: NodeId): PeerStatus {
    return this.#peers.get(peer) ?? UNKNOWN;
  }

  /** Whether something that arrived at this time is so recent that its sender need not have repeated it yet. */
  isCurrent(at: number): boolean {
    return this.#deps.now() - at < MAX_LAG_MS - REPORT_MS + intervalFor(this.#deps.peerCount(), REPORT_MS);
  }

  /**
   * Records what a control message reveals about the sender's build. Call it with every control message, even if the
   * sender's status is being ignored.
   */
  observe(from: NodeId, message: PeerMessage): void {
    const status = withBuild(this.of(from), message);
    if (status !== this.of(from)) this.#peers.set(from, status);
  }

  record(from: NodeId, message: StatusMessage): void {
    this.#peers.set(from, { ...this.of(from), [message.t]: { ...message, at: this.#deps.now() } });
  }

  /** Sends a message to all peers, even to peers that have already received it. */
  broadcast(message: StatusMessage): void {
    for (const peer of this.#deps.connectedPeers()) this.#deps.send(peer, message, 'control');
  }

  /** Sends a part of the status to the peers that lack it, or for which a repetition is due. */
  announce(message: Announcement, peers = this.#deps.connectedPeers()): void {
    const [text, now] = [JSON.stringify(message), this.#deps.now()];
    for (const peer of peers) {
      const sent = this.#sent.get(peer) ?? {};
      const last = sent[message.t];
      if (last?.text === text && now - last.at < intervalFor(this.#deps.peerCount(), REPORT_MS) - TICK_MS / 2) continue;
      if (this.#deps.send(peer, message, 'control')) this.#sent.set(peer, { ...sent, [message.t]: { text, at: now } });
    }
  }

  /** Makes the next `announce` send its message to a peer in any case. */
  announceAgain(peer: NodeId): void {
    this.#sent.delete(peer);
  }

  /**
   * Sends the whole status to a peer, unless that has happened on this lane already. Call it before sending a mechanism
   * message, so that the peer can detect an outdated member before it accepts a vote.
   */
  introduce(to: NodeId, lane: Lane): void {
    if (this.#introduced[lane].has(to)) return;
    const own = this.#deps.own();
    const messages = own === null ? [] : [own.declaration, own.starts ?? [], own.progress].flat();
    if (messages.every((message) => this.#deps.send(to, message, lane))) this.#introduced[lane].add(to);
  }

  /**
   * Makes the node send its whole status again. Call it with a peer whose connection has changed, or without a peer
   * when this node has entered an epoch.
   */
  introduceAgain(peer?: NodeId): void {
    for (const peers of [this.#sent, ...Object.values(this.#introduced)]) {
      if (peer === undefined) peers.clear();
      else peers.delete(peer);
    }
  }

  /**
   * Sends what is due. Returns whether the node's progress was due, in which case the caller sends the other parts of
   * the status.
   */
  tick(): boolean {
    const status = this.#deps.own();
    if (status === null || !this.#isDue(status.progress)) return false;
    this.#reported = { at: this.#deps.now(), progress: status.progress };
    const peers = this.#deps.connectedPeers();
    const introduced = peers.filter((peer) => this.#introduced.control.has(peer));
    this.announce(status.declaration, introduced);
    this.announce(status.progress, introduced);
    for (const peer of peers) this.introduce(peer, 'control');
    return true;
  }

  #isDue(progress: Progress): boolean {
    if (this.#reported === null) return true;
    const { at, progress: last } = this.#reported;
    const elapsedMs = this.#deps.now() - at;
    const { records, applied } = last;
    if (!isDeepStrictEqual({ ...progress, records, applied }, last)) return true;
    const hasAdvanced = progress.records !== records || progress.applied !== applied;
    return elapsedMs >= (hasAdvanced ? this.paceMs : REPORT_MS);
  }
}
