import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Member, Micros, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, WeightTable, type StateWriter } from '@hypersync/consensus-kit';
import type { Metric } from '../metrics.ts';
import {
  adaptiveQuorumConfig,
  QUORUM_THRESHOLDS,
  THREAT_LEVELS,
  type AdaptiveQuorumConfig,
  type ThreatLevel,
} from './threat-level.ts';

/** Recent network conditions. The caller may measure them locally or take them from the log. */
export interface Stability {
  /** The members' average uptime, in parts per million. */
  readonly averageUptime: number;
  readonly partitionEvents: number;
  readonly latency: Micros;
}

/** The result of `AdaptiveQuorumManager.checkQuorum`. */
export interface QuorumCheck {
  /** Whether the weight is enough to decide now. */
  readonly reached: boolean;
  /** True if the quorum was reached only through the fallback to two thirds after `fallbackAfter`. */
  readonly fallback: boolean;
  /**
   * The highest level whose threshold the weight exceeds, to record in a certificate. Null if it is two thirds or less.
   */
  readonly confidence: ThreatLevel | null;
}

/** The current threat level and the figures that determine it. */
export interface AdaptiveQuorumStats {
  readonly level: ThreatLevel;
  /** In parts per million, like `detectionRate` and `stability`. */
  readonly threshold: number;
  readonly detectionRate: number;
  readonly membersWithEvidence: number;
  readonly detections: number;
  readonly stability: number;
  readonly levelChanges: number;
  /** The epochs remaining until the level drops, if conditions stay calm. Null if no cooldown is running. */
  readonly cooldown: number | null;
}

interface Detection {
  readonly epoch: Epoch;
  readonly violation: string;
}

const VERSION = 1;
const WHOLE = 1_000_000;
const MAX_MEMBERS = 1 << 20;
const MAX_ID = 64;
const MAX_VIOLATION_BYTES = 64;
/** The most UTF-8 bytes that one UTF-16 code unit takes. */
const MAX_BYTES_PER_UNIT = 3;

const ADAPTIVE_QUORUM_CONFIG: OptionRules<Partial<AdaptiveQuorumConfig>> = {
  windowEpochs: 'number?',
  elevatedRate: 'number?',
  highRate: 'number?',
  highMembers: 'number?',
  cooldownEpochs: 'number?',
  stabilityFloor: 'number?',
  latencyTarget: 'number?',
  fallbackAfter: 'number?',
  detectionsPerMember: 'number?',
};

/**
 * Adjusts the quorum threshold to recent evidence of misbehavior. Safety does not depend on it: every level requires
 * more than two thirds of the weight. That much is also enough after a timeout, so no level can halt a cluster.
 *
 * The level rises immediately and drops one step at a time. If only committed evidence is reported, all correct nodes
 * have the same level.
 */
export class AdaptiveQuorumManager {
  readonly #config: AdaptiveQuorumConfig;
  #table: WeightTable;
  readonly #detections = new Map<NodeId, Detection[]>();
  #epoch: Epoch = 0;
  #level: ThreatLevel = 'normal';
  /** The epoch in which the current cooldown began, or null if none is running. */
  #calmSince: Epoch | null = null;
  #stability = WHOLE;
  #levelChanges = 0;
  /** The number of members with evidence in the window, as of the last evaluation. */
  #offenders = 0;

  /** @throws RangeError if the configuration is invalid or `WeightTable` rejects the members. */
  constructor(members: readonly Member[], config: Partial<AdaptiveQuorumConfig> = {}) {
    assertOptions('AdaptiveQuorumManager', config, ADAPTIVE_QUORUM_CONFIG);
    this.#table = new WeightTable(members);
    this.#config = adaptiveQuorumConfig(config);
  }

  get level(): ThreatLevel {
    return this.#level;
  }

  /** Sets the members and weights for a new epoch. Evidence against former members no longer counts. */
  updateMembers(members: readonly Member[]): void {
    this.#table = new WeightTable(members);
  }

  /** Records committed evidence against a member in the current epoch, in O(1). Returns false for a non-member. */
  reportDetection(nodeId: NodeId, violation: string): boolean {
    if (!this.#table.has(nodeId)) return false;
    let known = this.#detections.get(nodeId);
    if (known === undefined) this.#detections.set(nodeId, (known = []));
    known.push({ epoch: this.#epoch, violation: violation.slice(0, MAX_VIOLATION_BYTES / MAX_BYTES_PER_UNIT) });
    if (known.length > this.#config.detectionsPerMember) known.shift();
    return true;
  }

  /**
   * Computes stability as uptime, reduced for partitions and for latency above the target. Low stability keeps the
   * level from dropping but never raises it, so that an attacker cannot increase the quorum by disrupting the network.
   */
  updateStability({ averageUptime, partitionEvents, latency }: Stability): void {
    if (!(averageUptime >= 0 && averageUptime <= WHOLE && partitionEvents >= 0 && latency >= 0))
      throw new RangeError(
        'averageUptime must be from 0 to 1000000, and partitionEvents and latency must not be negative.',
      );
    const late = Math.max(1, latency / this.#config.latencyTarget);
    this.#stability = Math.floor(averageUptime / (1 + partitionEvents) / late);
  }

  /**
   * Updates and returns the threat level. Call it once per epoch. Takes O(detections + members).
   * @throws RangeError if `epoch` is before the current epoch.
   */
  evaluateThreatLevel(epoch: Epoch): ThreatLevel {
    if (epoch < this.#epoch) throw new RangeError(`Epoch ${epoch} is before the current epoch, ${this.#epoch}.`);
    this.#epoch = epoch;
    this.#slideWindow(epoch - this.#config.windowEpochs);
    const target = this.#levelForEvidence();
    const [from, to] = [THREAT_LEVELS.indexOf(this.#level), THREAT_LEVELS.indexOf(target)];
    if (to > from) this.#change(target);
    else if (to < from && this.#stability >= this.#config.stabilityFloor) this.#coolDown(epoch, from);
    else this.#calmSince = null;
    return this.#level;
  }

  #coolDown(epoch: Epoch, from: number): void {
    this.#calmSince ??= epoch;
    if (epoch - this.#calmSince < this.#config.cooldownEpochs) return;
    this.#change(THREAT_LEVELS[from - 1]!);
    this.#calmSince = epoch;
  }

  #change(level: ThreatLevel): void {
    this.#level = level;
    this.#levelChanges++;
    this.#calmSince = null;
  }

  /** Discards the detections up to and including an epoch, and counts the members that still have one. */
  #slideWindow(lastExpired: Epoch): void {
    this.#offenders = 0;
    for (const [nodeId, known] of this.#detections) {
      const kept = known.findIndex(({ epoch }) => epoch > lastExpired); // the list is sorted by epoch
      if (kept < 0) this.#detections.delete(nodeId);
      else {
        if (kept > 0) known.splice(0, kept);
        if (this.#table.has(nodeId)) this.#offenders++;
      }
    }
  }

  #levelForEvidence(): ThreatLevel {
    const { elevatedRate, highRate, highMembers } = this.#config;
    const reaches = (rate: number): boolean => this.#offenders * WHOLE >= rate * this.#table.size;
    if (reaches(highRate) && this.#offenders >= highMembers) return 'high';
    return reaches(elevatedRate) ? 'elevated' : 'normal';
  }

  /**
   * Checks a weight against the current threshold, in O(1).
   * @param waited How long the decision has been waiting for that threshold, in microseconds.
   */
  checkQuorum(weight: number, waited: Micros = 0): QuorumCheck {
    const exceeds = (level: ThreatLevel): boolean => {
      const { numerator, denominator } = QUORUM_THRESHOLDS[level];
      return this.#table.exceeds(weight, numerator, denominator);
    };
    const confidence = THREAT_LEVELS.findLast(exceeds) ?? null;
    const full = exceeds(this.#level);
    const fallback = !full && confidence !== null && waited >= this.#config.fallbackAfter;
    return { reached: full || fallback, fallback, confidence };
  }

  stats(): AdaptiveQuorumStats {
    const { numerator, denominator } = QUORUM_THRESHOLDS[this.#level];
    const calm = this.#calmSince;
    let detections = 0;
    for (const known of this.#detections.values()) detections += known.length;
    return {
      level: this.#level,
      threshold: Math.floor((numerator * WHOLE) / denominator),
      detectionRate: Math.floor((this.#offenders * WHOLE) / this.#table.size),
      membersWithEvidence: this.#offenders,
      detections,
      stability: this.#stability,
      levelChanges: this.#levelChanges,
      cooldown: calm === null ? null : Math.max(0, this.#config.cooldownEpochs - (this.#epoch - calm)),
    };
  }

  metrics(): readonly Metric[] {
    const { threshold, detectionRate, stability, levelChanges } = this.stats();
    const gauge = (name: string, help: string, value: number): Metric => ({ name, type: 'gauge', help, value });
    return [
      gauge(
        'adaptive_quorum_threshold',
        'Fraction of the total voting weight that a quorum must exceed, from 0 to 1.',
        threshold / WHOLE,
      ),
      gauge(
        'adaptive_quorum_threat_level',
        'Current threat level: 0 is normal, 1 is elevated and 2 is high.',
        THREAT_LEVELS.indexOf(this.#level),
      ),
      gauge(
        'adaptive_quorum_detection_rate',
        'Fraction of members with committed evidence against them in recent epochs, from 0 to 1.',
        detectionRate / WHOLE,
      ),
      gauge('adaptive_quorum_stability', 'Network stability score, from 0 to 1.', stability / WHOLE),
      {
        name: 'adaptive_quorum_level_changes_total',
        type: 'counter',
        help: 'Number of threat level changes.',
        value: levelChanges,
      },
    ];
  }

  /** Encodes the state canonically, without the members, weights and configuration. */
  encode(): Uint8Array {
    const writer = new ByteWriter(256).u8(VERSION).varint(this.#epoch).u8(THREAT_LEVELS.indexOf(this.#level));
    writer.varint(this.#calmSince === null ? 0 : this.#calmSince + 1);
    writer.varint(this.#stability).varint(this.#levelChanges).varint(this.#offenders);
    const known = [...this.#detections].sort(([a], [b]) => (a < b ? -1 : 1));
    writer.list(known, (w, [nodeId, detections]) => {
      w.string(nodeId).list(detections, (v, { epoch, violation }) => void v.varint(epoch).string(violation));
    });
    return writer.finish();
  }

  /** Restores the state from `encode`. Returns false and changes nothing if the bytes are invalid. */
  restore(bytes: Uint8Array): boolean {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== VERSION) reader.fail();
    const epoch = reader.varint();
    const level = THREAT_LEVELS[reader.u8()];
    if (level === undefined) reader.fail();
    const calm = reader.varint(epoch + 1);
    const [stability, levelChanges, offenders] = [reader.varint(WHOLE), reader.varint(), reader.varint(MAX_MEMBERS)];
    const detections = new Map<NodeId, Detection[]>();
    let previous = '';
    reader.list(MAX_MEMBERS, (r) => {
      const nodeId = r.string(MAX_ID);
      if (nodeId <= previous) r.fail();
      previous = nodeId;
      const read = (v: ByteReader): Detection => ({ epoch: v.varint(epoch), violation: v.string(MAX_VIOLATION_BYTES) });
      const known = r.list(this.#config.detectionsPerMember, read);
      if (known.length === 0) r.fail();
      detections.set(nodeId, known);
    });
    if (!reader.done() || level === undefined) return false;
    this.#epoch = epoch;
    this.#level = level;
    this.#calmSince = calm === 0 ? null : calm - 1;
    this.#stability = stability;
    this.#levelChanges = levelChanges;
    this.#offenders = offenders;
    this.#detections.clear();
    for (const [nodeId, known] of detections) this.#detections.set(nodeId, known);
    return true;
  }

  clone(): AdaptiveQuorumManager {
    const copy = new AdaptiveQuorumManager(this.#table.members, this.#config);
    copy.#epoch = this.#epoch;
    copy.#level = this.#level;
    copy.#calmSince = this.#calmSince;
    copy.#stability = this.#stability;
    copy.#levelChanges = this.#levelChanges;
    copy.#offenders = this.#offenders;
    for (const [nodeId, known] of this.#detections) copy.#detections.set(nodeId, [...known]);
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.bytes(this.encode());
  }
}
