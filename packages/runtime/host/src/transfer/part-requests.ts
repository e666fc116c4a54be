/** @file Reads the parts of a blob or a genesis, for which the peer protocol has messages of their own. */
import type { NodeId } from '@hypersync/interface';
import type { Part } from '../epoch/messages/state-copies.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import type { TransferPeers } from './links.ts';

/** How often a transfer checks for progress while it waits. */
export const POLL_MS = 250;
/** After this long without a byte, a request is repeated. After `GIVE_UP_MS`, the peer counts as silent. */
const RESEND_MS = 2_000;
const GIVE_UP_MS = 10_000;
/**
 * The longest that a peer gets for one part while bytes keep arriving. The bytes may belong to other messages, or a
 * faulty peer may be sending slowly on purpose.
 */
const MAX_PART_MS = 120_000;

type Request = Extract<PeerMessage, { t: 'want' | 'want-blob' }>;

/** Matches parts with the requests for them, and repeats a request, because the transport may drop either message. */
export class PartRequests {
  readonly #peers: TransferPeers;
  readonly #notifier = new ChangeNotifier();
  /** The unanswered requests, by content, offset and peer. */
  readonly #pending = new Map<string, { answer: Part | null }>();

  constructor(peers: TransferPeers) {
    this.#peers = peers;
  }

  /** @param name The hash of the blob, or the digest of the genesis. */
  receive(from: NodeId, name: string, offset: number, part: Part): void {
    const pending = this.#pending.get(keyOf(from, name, offset));
    if (pending !== undefined) pending.answer = part;
    this.#notifier.notify();
  }

  /** Resolves to null if the peer does not answer, or if `signal` is aborted. */
  async request(peer: NodeId, request: Request, signal: AbortSignal): Promise<Part | null> {
    const key = keyOf(peer, request.t === 'want' ? request.digest : request.blob, request.offset);
    const pending = { answer: null };
    const wake = (): void => this.#notifier.notify();
    this.#pending.set(key, pending);
    signal.addEventListener('abort', wake);
    await this.#repeat(peer, request, () => pending.answer !== null || signal.aborted);
    signal.removeEventListener('abort', wake);
    if (this.#pending.get(key) === pending) this.#pending.delete(key);
    return pending.answer;
  }

  /**
   * Sends a request until it is answered or the peer counts as silent. Time is measured by counting polls, so that a
   * pause of this process does not count as the peer's silence.
   */
  async #repeat(peer: NodeId, request: Request, isOver: () => boolean): Promise<void> {
    let [seen, silentMs] = [this.#peers.progress(peer), 0];
    if (!isOver()) this.#peers.send(peer, request);
    for (let waitedMs = POLL_MS; !(await this.#notifier.until(isOver, POLL_MS)); waitedMs += POLL_MS) {
      const progress = this.#peers.progress(peer);
      silentMs = progress !== seen && waitedMs < MAX_PART_MS ? 0 : silentMs + POLL_MS;
      seen = progress;
      // A large part can delay the heartbeats, so a suspicion counts only while nothing arrives.
      if (silentMs === 0) continue;
      if (silentMs >= GIVE_UP_MS || !this.#peers.connected().includes(peer)) return;
      if (silentMs % RESEND_MS === 0) this.#peers.send(peer, request);
    }
  }
}

const keyOf = (peer: NodeId, name: string, offset: number): string => `${name} ${offset} ${peer}`;
