import { SUSPECT_PHI, type Lane, type NodeId } from '@hypersync/interface';
import { isCallMessage, type CallMessage } from '../epoch/messages/calls.ts';
import type { EpochCertifier } from '../epoch/certifier.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { decodePeerMessage, isProgressMessage, PEER_CHANNEL, type MigrationMessage } from '../epoch/peer-messages.ts';
import { isTransferMessage, type TransferMessage } from '../epoch/transfer-messages.ts';
import type { HealthMonitor } from '../health/health-monitor.ts';
import type { Identity } from '../identity/identity.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { GRACE_MS, type CatchUp } from './catch-up.ts';
import type { EpochReports } from './epoch-reports.ts';

/** The recipients of incoming messages. Those that change with the epoch are looked up for each message. */
export interface PeerRoutes {
  /** This node's member in the current epoch. */
  readonly current: () => EpochMember | null;
  /** Its member in the previous epoch, while that is still running for slower peers. */
  readonly previous: () => EpochMember | null;
  /** Called when a peer is still in the previous epoch, and this node has no member there. */
  readonly resume: (epoch: number) => void;
  readonly catchUp: () => CatchUp | null;
  readonly identity: Pick<Identity, 'screen' | 'takesPart' | 'acceptsVotesOf'> | null;
  readonly certifier: Pick<EpochCertifier, 'receive'>;
  readonly health: Pick<HealthMonitor, 'progress' | 'builds' | 'selfCheck'>;
  readonly reports: Pick<EpochReports, 'peerIgnored'>;
  readonly migration: (from: NodeId, message: MigrationMessage) => void;
  readonly call?: ((from: NodeId, message: CallMessage) => void) | undefined;
  readonly transfer: (from: NodeId, message: TransferMessage) => void;
  /** Called after a peer has announced which epoch it is in. */
  readonly epochAnnounced: () => void;
  /** Notifies the callers that wait for a peer to enter an epoch. */
  readonly notifier: ChangeNotifier;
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
   * that nobody waits for a new member to lead while it fetches the state. A peer can announce this only of itself.
   */
  readonly #notRunning = new Set<NodeId>();
  #enteredAt = 0;

  constructor(routes: PeerRoutes) {
    this.#routes = routes;
  }

  /** Call when the node has entered an epoch. Delivers the messages for that epoch that arrived early. */
  epochEntered(): void {
    this.#enteredAt = performance.now();
    for (const message of this.#early.take()) this.receive(...message);
    this.repeatSuspicions();
  }

  /** Passes a report of the failure detector to the mechanism. */
  suspect(peer: NodeId, phi: number): void {
    if (phi >= SUSPECT_PHI) this.#suspected.set(peer, phi);
    else this.#suspected.delete(peer);
    this.#routes.current()?.driver.suspect(peer, Math.max(phi, this.#suspicionOf(peer)));
  }

  /** Tells a new incarnation of the mechanism which members are suspected. The detector reports only changes. */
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
    if (channel === PEER_CHANNEL) return this.#receiveControl(from, bytes);
    const catchUp = this.#routes.catchUp();
    if (catchUp !== null && catchUp.reasonToIgnore(from) !== null) return;
    if (this.#routes.health.progress.isOutdated(from)) return;
    const { identity } = this.#routes;
    if (identity?.acceptsVotesOf(from) === false) return;
    if (identity?.takesPart === false) return channel === 1 ? this.#early.keep(from, channel, bytes, lane) : undefined;
    const current = this.#routes.current();
    const previous = this.#routes.previous();
    const member = [current, previous].find((one) => one?.genesis.epoch.number === channel);
    member?.receive(from, bytes, lane);
    if (channel - 1 === current?.genesis.epoch.number) this.#early.keep(from, channel, bytes, lane);
    // Announce our epoch to a peer that is in another one. A peer in the previous epoch first gets a grace period, in
    // which it may finish that epoch by itself.
    const graceExpired = performance.now() - this.#enteredAt > GRACE_MS;
    if (previous === null && graceExpired && channel + 1 === current?.genesis.epoch.number)
      this.#routes.resume(channel);
    if (member == null || (member === previous && graceExpired)) catchUp?.announceThrottled(from);
  }

  #receiveControl(from: NodeId, bytes: Uint8Array): void {
    const message = decodePeerMessage(bytes);
    if (message === null || this.#routes.identity?.screen(from, message) === false || message.t === 'identity') return;
    this.#routes.health.builds.observe(from, message);
    if (message.t === 'supports') return;
    const { migration, certifier, health, reports, epochAnnounced } = this.#routes;
    if (message.t === 'prepare' || message.t === 'ready' || message.t === 'over') return migration(from, message);
    if (isTransferMessage(message)) return this.#routes.transfer(from, message);
    if (isCallMessage(message)) return this.#routes.call?.(from, message);
    if (message.t === 'vitals') return health.selfCheck.stalls.receive(from, message);
    if (message.t === 'vouch') return certifier.receive(from, message);
    const catchUp = this.#routes.catchUp();
    if (isProgressMessage(message))
      return catchUp?.reasonToIgnore(from) == null ? health.progress.receive(from, message) : undefined;
    catchUp?.receive(from, message);
    const reason = message.t === 'life' ? catchUp?.reasonToIgnore(from) : null;
    if (reason != null) reports.peerIgnored(reason, from);
    if (message.t !== 'at') return;
    this.#setRunning(from, message.runs);
    epochAnnounced();
    this.#routes.notifier.notify();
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
