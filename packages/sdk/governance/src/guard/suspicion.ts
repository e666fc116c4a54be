import type { Micros, NodeId } from '@hypersync/interface';
import type { StateWriter, WeightTable } from '@hypersync/consensus-kit';
import { decayed } from '../decay.ts';
import type { GuardConfig } from './config.ts';

/**
 * A peer's status, which says how a node treats it, based on local suspicion. It is reversible and never affects the
 * peer's vote.
 */
export type Standing = 'trusted' | 'slowed' | 'deprioritised' | 'quarantined';

/** Whether to process a message now, defer it until after all others, or drop it. */
export type Admission = 'process' | 'defer' | 'drop';

/**
 * The suspicion points for each kind of event. `network` marks events that network faults can also cause. Those points
 * can slow or deprioritize a peer, but never quarantine it. Points always go to the sender that the transport
 * authenticated, never to a name in a message.
 */
export const SUSPICIONS = {
  malformed: { points: 20, network: false },
  'bad-signature': { points: 20, network: false },
  'false-accusation': { points: 60, network: false },
  equivocation: { points: 10_000, network: false },
  flood: { points: 5, network: true },
  replay: { points: 2, network: true },
  stale: { points: 1, network: true },
  'wrong-epoch': { points: 1, network: true },
  silence: { points: 25, network: true },
} as const satisfies Readonly<Record<string, { readonly points: number; readonly network: boolean }>>;

/** A kind of suspicious event. */
export type Suspicion = keyof typeof SUSPICIONS;

const MAX_POINTS = 10_000;
const MAX_DOUBLINGS = 6;
const NO_QUARANTINE: Micros = 0;
const SECOND: Micros = 1_000_000;

interface PeerRecord {
  /** Points for events that only a faulty node causes, and points for events that the network can also cause. */
  culpable: number;
  network: number;
  /** When decay was last applied to the points. */
  since: Micros;
  /** The end of the quarantine, or `NO_QUARANTINE`. An end in the past stays until the peer's next points. */
  quarantinedUntil: Micros;
  quarantines: number;
  /** The token bucket, in millionths of a message, and the time of its last refill. */
  allowance: number;
  refilled: Micros;
}

/** Tracks suspicion per member. Each message takes constant time, and only one lookup for an unsuspected member. */
export class SuspicionTracker {
  readonly #config: GuardConfig;
  readonly #table: WeightTable;
  /** Records exist only for members that have been suspected. */
  readonly #records = new Map<NodeId, PeerRecord>();

  constructor(config: GuardConfig, table: WeightTable) {
    this.#config = config;
    this.#table = table;
  }

  /** Adds points for a member. Returns its new status if that changed, otherwise null. */
  charge(now: Micros, peer: NodeId, what: Suspicion, count: number): Standing | null {
    const before = this.standingOf(now, peer);
    const record = this.#updateRecord(now, peer);
    const { points, network } = SUSPICIONS[what];
    const kind = network ? 'network' : 'culpable';
    record[kind] = Math.min(MAX_POINTS, record[kind] + points * count);
    if (record.culpable >= this.#config.quarantineAt && record.quarantinedUntil === NO_QUARANTINE)
      this.#quarantine(now, peer, record);
    const after = this.standingOf(now, peer);
    return after === before ? null : after;
  }

  /**
   * Quarantines a peer only if the quarantined weight stays below a third, so that the node can still reach a quorum.
   */
  #quarantine(now: Micros, peer: NodeId, record: PeerRecord): void {
    const taken = this.#table.tally(this.quarantined(now)) + this.#table.weightOf(peer);
    if (3 * taken >= this.#table.total) return;
    const doublings = Math.min(record.quarantines, MAX_DOUBLINGS);
    record.quarantinedUntil = now + this.#config.quarantineMs * 1000 * 2 ** doublings;
    record.quarantines++;
    record.allowance = 0;
    record.refilled = now;
  }

  /** Returns the quarantined peers, sorted by ID. */
  quarantined(now: Micros): NodeId[] {
    return [...this.#records]
      .filter(([, record]) => record.quarantinedUntil > now)
      .map(([peer]) => peer)
      .sort();
  }

  standingOf(now: Micros, peer: NodeId): Standing {
    const record = this.#records.get(peer);
    if (record === undefined) return 'trusted';
    if (record.quarantinedUntil > now) return 'quarantined';
    const points = this.pointsOf(now, peer);
    if (points >= this.#config.deprioritiseAt) return 'deprioritised';
    return points >= this.#config.slowAt ? 'slowed' : 'trusted';
  }

  pointsOf(now: Micros, peer: NodeId): number {
    const record = this.#records.get(peer);
    return record === undefined
      ? 0
      : this.#decayedPoints(now, record, 'culpable') + this.#decayedPoints(now, record, 'network');
  }

  /** Decides how to treat a message. Messages from non-members are dropped. */
  admit(now: Micros, peer: NodeId): Admission {
    const record = this.#records.get(peer);
    if (record === undefined) return this.#table.has(peer) ? 'process' : 'drop';
    const status = this.standingOf(now, peer);
    if (status === 'trusted') return 'process';
    if (status === 'deprioritised') return 'defer';
    if (status === 'slowed') return this.#spend(now, record, this.#config.slowedPerSecond) ? 'process' : 'defer';
    return this.#spend(now, record, this.#config.quarantinedPerSecond) ? 'defer' : 'drop';
  }

  /** Takes one token from a bucket whose capacity is one second of the rate. */
  #spend(now: Micros, record: PeerRecord, perSecond: number): boolean {
    const earned = (now - record.refilled) * perSecond;
    record.allowance = Math.min(record.allowance + earned, SECOND * perSecond);
    record.refilled = now;
    if (record.allowance < SECOND) return false;
    record.allowance -= SECOND;
    return true;
  }

  /** Clears all suspicion of a peer. */
  release(peer: NodeId): void {
    this.#records.delete(peer);
  }

  /**
   * Returns one kind of points after decay. A peer leaves quarantine with at most `slowAt` culpable points, so further
   * offenses soon quarantine it again, for longer. Its network points only decay.
   */
  #decayedPoints(now: Micros, record: PeerRecord, kind: 'culpable' | 'network'): number {
    const halfLife = this.#config.halfLifeMs * 1000;
    const released = record.quarantinedUntil > NO_QUARANTINE && now >= record.quarantinedUntil;
    if (kind === 'network' || !released) return decayed(record[kind], Math.max(0, now - record.since), halfLife);
    return decayed(Math.min(record.culpable, this.#config.slowAt), now - record.quarantinedUntil, halfLife);
  }

  /** Returns a peer's record, which is created if necessary, after applying decay and clearing an ended quarantine. */
  #updateRecord(now: Micros, peer: NodeId): PeerRecord {
    const known = this.#records.get(peer);
    if (known === undefined) {
      const none = { culpable: 0, network: 0, quarantinedUntil: NO_QUARANTINE, quarantines: 0, allowance: 0 };
      const record = { ...none, since: now, refilled: now };
      this.#records.set(peer, record);
      return record;
    }
    const [culpable, network] = [
      this.#decayedPoints(now, known, 'culpable'),
      this.#decayedPoints(now, known, 'network'),
    ];
    if (known.quarantinedUntil <= now) known.quarantinedUntil = NO_QUARANTINE;
    known.culpable = culpable;
    known.network = network;
    known.since = now;
    return known;
  }

  clone(): SuspicionTracker {
    const copy = new SuspicionTracker(this.#config, this.#table);
    for (const [peer, record] of this.#records) copy.#records.set(peer, { ...record });
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#records, (writer, record) => void writer.data({ ...record }));
  }
}
