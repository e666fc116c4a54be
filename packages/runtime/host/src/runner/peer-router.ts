import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import { isCallMessage, type CallMessage } from '../epoch/messages/calls.ts';
import type { CapacityMessage } from '../epoch/messages/capacity.ts';
import type { EpochCertifier } from '../epoch/certifier.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { decodePeerMessage, PEER_CHANNEL, type MigrationMessage, type PeerMessage } from '../epoch/peer-messages.ts';
import { isTransferMessage, type TransferMessage } from '../epoch/transfer-messages.ts';
import type { HealthMonitor } from '../health/health-monitor.ts';
import { isAnnouncementDue } from '../lifecycle/catching-up.ts';
import { acceptsMessage, acceptsVotesOf } from '../lifecycle/meeting.ts';
import { peerOf, type Announcement } from '../lifecycle/peer.ts';
import { votes } from '../lifecycle/state.ts';
import { GRACE_MS } from '../lifecycle/timeouts.ts';
import { genesisPart, type GenesisDownload } from '../transfer/genesis-download.ts';
import type { EpochReports } from './epoch-reports.ts';
import type { LifecycleRunner } from './lifecycle-runner.ts';

const FOUNDING_EPOCH = 1;

/** The recipients of incoming messages. Those that change with the epoch are looked up for each message. */
export interface PeerRoutes {
  /** This node's member in the current epoch. */
  readonly current: () => EpochMember | null;
  /** This node's member in the previous epoch, while that member is still running for slower peers. */
  readonly previous: () => EpochMember | null;
  /** Called when a peer is still in the previous epoch, and this node has no member there. */
  readonly resume: (epoch: number) => void;
  readonly runner: Pick<LifecycleRunner, 'state' | 'dispatch'>;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  readonly download: Pick<GenesisDownload, 'receive'>;
  /** Returns the encoded genesis of this node's epoch if it has this digest. */
  readonly genesisOf: (digest: string) => Uint8Array | null;
  readonly send: (to: NodeId, message: PeerMessage) => void;
  readonly certifier: Pick<EpochCertifier, 'receive'>;
  readonly health: Pick<HealthMonitor, 'progress' | 'receive'>;
  readonly capacity: (from: NodeId, message: CapacityMessage) => void;
  readonly reports: Pick<EpochReports, 'peerIgnored'>;
  readonly migration: (from: NodeId, message: MigrationMessage) => void;
  readonly call?: ((from: NodeId, message: CallMessage) => void) | undefined;
  readonly transfer: (from: NodeId, message: TransferMessage) => void;
  /** Called after a peer has announced which epoch it is in. */
  readonly epochAnnounced: () => void;
}

/**
 * Routes messages from peers by transport channel. Channel 0 carries the host's own control messages; every other
 * channel carries the mechanism messages of the epoch with that number.
 */
export class PeerRouter {
  readonly #routes: PeerRoutes;
  readonly #early = new EarlyMessages();
  /** The level of each peer that the failure detector suspects. */
  readonly #suspected = new Map<NodeId, number>();
  /**
   * The peers that have announced that their mechanism is not running. They send heartbeats but count as suspected, so
   * that nobody waits for a new member to lead while it fetches the state. A peer can announce this only about itself.
   */
  readonly #notRunning = new Set<NodeId>();
  #enteredAt = 0;

  constructor(routes: PeerRoutes) {
    this.#routes = routes;
  }

  /** Call when the node has entered an epoch or starts to vote. Delivers the messages that arrived early. */
  epochEntered(): void {
    this.#enteredAt = this.#routes.now();
    for (const message of this.#early.take()) this.receive(...message);
    this.repeatSuspicions();
  }

  /** Passes a report of the failure detector to the mechanism. */
  suspect(peer: NodeId, phi: number): void {
    if (phi >= SUSPECT_PHI) this.#suspected.set(peer, phi);
    else this.#suspected.delete(peer);
    this.#routes.current()?.driver.suspect(peer, Math.max(phi, this.#suspicionOf(peer)));
  }

  /** Tells a new run of the mechanism which members are suspected. The detector reports only changes. */
  repeatSuspicions(): void {
    const member = this.#routes.current();
    for (const peer of new Set([...this.#suspected.keys(), ...this.#notRunning])) {
      if (member?.genesis.epoch.members.some(({ id }) => id === peer)) {
        member.driver.suspect(peer, this.#suspicionOf(peer));
      } else {
        this.#suspected.delete(peer);
        this.#notRunning.delete(peer);
      }
    }
  }

  receive(from: NodeId, channel: number, bytes: Uint8Array, lane: Lane): void {
    if (channel === PEER_CHANNEL) return this.#receiveControl(from, bytes, lane);
    const { runner, health, now } = this.#routes;
    if (!acceptsVotesOf(runner.state, from) || health.progress.isOutdated(from)) return;
    const current = this.#routes.current();
    const previous = this.#routes.previous();
    const epoch = current?.genesis.epoch.number ?? 0;
    // A founder that does not vote yet gets the first epoch's messages when it starts to vote.
    if (!votes(runner.state) && current !== null)
      return channel === FOUNDING_EPOCH ? this.#early.keep(from, channel, bytes, lane) : undefined;
    const member = [current, previous].find((one) => one?.genesis.epoch.number === channel);
    member?.receive(from, bytes, lane);
    if (channel === epoch) return;
    if (channel === epoch + 1) this.#early.keep(from, channel, bytes, lane);
    // Announce our epoch to a peer that is in another one. A peer in the previous epoch first gets a grace period, in
    // which it may finish that epoch by itself.
    const graceExpired = now() - this.#enteredAt > GRACE_MS;
    if (previous === null && graceExpired && channel === epoch - 1) this.#routes.resume(channel);
    if ((member == null || graceExpired) && isAnnouncementDue(runner.state, from, now()))
      runner.dispatch({ kind: 'peer-confused', peer: from });
  }

  #receiveControl(from: NodeId, bytes: Uint8Array, lane: Lane): void {
    const message = decodePeerMessage(bytes);
    if (message === null) return;
    const { runner, migration, certifier, health, reports, download } = this.#routes;
    if (message.t === 'identity' || message.t === 'handshake' || message.t === 'at' || message.t === 'data-lost')
      runner.dispatch({ kind: 'message', from, message });
    if (message.t === 'identity' || !acceptsMessage(runner.state, from, message.t)) return;
    const { mismatch } = peerOf(runner.state, from);
    health.receive(from, message, lane, mismatch === null);
    if (message.t === 'handshake') return mismatch === null ? undefined : reports.peerIgnored(mismatch, from);
    if (message.t === 'at') return this.#onAnnouncement(from, message);
    if (message.t === 'want') return this.#serveGenesis(from, message.digest, message.offset);
    if (message.t === 'part') return download.receive(from, message);
    // A peer with another record may run another application. It gets no state, and its own state proves nothing.
    if (mismatch === 'other-record' && (isTransferMessage(message) || isCallMessage(message))) return;
    if (message.t === 'prepare' || message.t === 'ready' || message.t === 'over') return migration(from, message);
    if (isTransferMessage(message)) return this.#routes.transfer(from, message);
    if (isCallMessage(message)) return this.#routes.call?.(from, message);
    if (message.t === 'capacity') return this.#routes.capacity(from, message);
    if (message.t === 'vouch') certifier.receive(from, message);
  }

  #onAnnouncement(from: NodeId, { runs }: Announcement): void {
    this.#setRunning(from, runs);
    this.#routes.epochAnnounced();
  }

  #serveGenesis(to: NodeId, digest: string, offset: number): void {
    const genesis = this.#routes.genesisOf(digest);
    const part = genesis === null ? null : genesisPart(genesis, digest, offset);
    if (part === null) this.#routes.runner.dispatch({ kind: 'peer-confused', peer: to });
    else this.#routes.send(to, part);
  }

  #setRunning(peer: NodeId, isRunning: boolean): void {
    const before = this.#suspicionOf(peer);
    if (isRunning) this.#notRunning.delete(peer);
    else this.#notRunning.add(peer);
    const phi = this.#suspicionOf(peer);
    if (phi !== before) this.#routes.current()?.driver.suspect(peer, phi);
  }

  /** Returns 0 for a peer that is not suspected. */
  #suspicionOf(peer: NodeId): number {
    return this.#suspected.get(peer) ?? (this.#notRunning.has(peer) ? SUSPECT_PHI : 0);
  }
}

/** Limits per sender, sized for the first few messages of a mechanism. */
const MAX_MESSAGES = 64;
const MAX_BYTES = 256 * 1024;

type Message = readonly [from: NodeId, epoch: number, bytes: Uint8Array, lane: Lane];

/**
 * Buffers messages that faster members send in the next epoch before this node has entered it. Mechanisms retransmit
 * lost messages, but only after a timeout that clients would have to wait out.
 */
export class EarlyMessages {
  readonly #bySender = new Map<NodeId, Message[]>();

  /** Buffers a copy of the message, or drops it if the sender is over its limit. */
  keep(from: NodeId, epoch: number, bytes: Uint8Array, lane: Lane): void {
    const kept = this.#bySender.get(from) ?? [];
    const size = kept.reduce((sum, message) => sum + message[2].length, bytes.length);
    if (kept.length < MAX_MESSAGES && size <= MAX_BYTES)
      this.#bySender.set(from, [...kept, [from, epoch, bytes.slice(), lane]]);
  }

  /** Removes and returns all messages, preserving each sender's order. */
  take(): readonly Message[] {
    const all = [...this.#bySender.values()].flat();
    this.#bySender.clear();
    return all;
  }
}
