import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { DurableImage, Epoch, NodeId, StoreOp } from '@hypersync/interface';
import { ByteReader, ByteWriter, type StateWriter } from '@hypersync/consensus-kit';
import { decayed } from '../decay.ts';

const WHOLE = 1_000_000;

/** An event that changes a member's reputation. Record only committed events, or nodes will disagree. */
export type ReputationEvent =
  | 'proposal-decided'
  | 'vote-included'
  | 'evidence-submitted'
  | 'epoch-served'
  | 'epoch-missed'
  | 'vote-missed'
  | 'proposal-missed'
  | 'invalid-proposal'
  | 'equivocation';

/**
 * The effect of each event, in parts per million. A gain is a fraction of the distance to the maximum score, and a loss
 * is a fraction of the current score.
 */
export const REPUTATION_EVENTS: Readonly<
  Record<ReputationEvent, { readonly gain: number } | { readonly loss: number }>
> = {
  'proposal-decided': { gain: 20_000 },
  'vote-included': { gain: 5_000 },
  'evidence-submitted': { gain: 20_000 },
  'epoch-served': { gain: 20_000 },
  'epoch-missed': { loss: 50_000 },
  'vote-missed': { loss: 5_000 },
  'proposal-missed': { loss: 50_000 },
  'invalid-proposal': { loss: 300_000 },
  equivocation: { loss: WHOLE },
};

/** The settings of a `ReputationTracker`. Its epochs are staking epochs, which the caller numbers. */
export interface ReputationConfig {
  /**
   * The initial score, to which scores decay. All scores are in parts per million.
   * @default 500000
   */
  readonly neutral: number;
  /**
   * The number of epochs in which the distance to `neutral` halves.
   * @default 32
   */
  readonly halfLifeEpochs: number;
  /**
   * Maximum gain per epoch, so that a member cannot inflate its score with a burst of activity.
   * @default 50000
   */
  readonly gainPerEpoch: number;
  /**
   * Multiplies the half-life for scores below `neutral`, so that lost reputation recovers slowly.
   * @default 4
   */
  readonly recoveryFactor: number;
  readonly maxMembers: number;
}

export const DEFAULT_REPUTATION: ReputationConfig = {
  neutral: 500_000,
  halfLifeEpochs: 32,
  gainPerEpoch: 50_000,
  recoveryFactor: 4,
  maxMembers: 10_000,
};

interface Reputation {
  score: number;
  /** The epoch up to which decay has been applied. */
  epoch: Epoch;
  /** The score gained in that epoch. */
  gained: number;
}

const VERSION = 1;
const PREFIX = 'reputation/';
/** The exclusive end of the prefix's key range, because `0` follows `/` in ASCII. */
const AFTER = 'reputation0';

const REPUTATION_CONFIG: OptionRules<Partial<ReputationConfig>> = {
  neutral: 'number?',
  halfLifeEpochs: 'number?',
  gainPerEpoch: 'number?',
  recoveryFactor: 'number?',
  maxMembers: 'number?',
};

/**
 * Tracks a reputation score per member. An event applies `score += gain * (1 - score)` or `score -= loss * score`.
 * Between events, the score decays towards `neutral`, by default four times more slowly from below. The arithmetic is
 * exact, so the same events give the same scores on every node.
 *
 * To persist the scores, pass `takeWrites` to a persist effect and load the durable image with `restore`.
 */
export class ReputationTracker {
  readonly #config: ReputationConfig;
  readonly #members = new Map<NodeId, Reputation>();
  /** Members whose record has changed since the last `takeWrites`. */
  readonly #dirty = new Set<NodeId>();
  #epoch: Epoch = 0;

  /** @throws RangeError if the configuration is invalid. */
  constructor(config: Partial<ReputationConfig> = {}) {
    assertOptions('ReputationTracker', config, REPUTATION_CONFIG);
    this.#config = { ...DEFAULT_REPUTATION, ...config };
    const ranges = {
      neutral: [0, WHOLE],
      halfLifeEpochs: [1, 1_000_000],
      gainPerEpoch: [0, WHOLE],
      recoveryFactor: [1, 1000],
      maxMembers: [1, WHOLE],
    } as const;
    for (const [key, [min, max]] of Object.entries(ranges)) {
      const value = this.#config[key as keyof ReputationConfig];
      if (!Number.isInteger(value) || value < min || value > max)
        throw new RangeError(`reputation.${key} must be an integer from ${min} to ${max}, not ${value}.`);
    }
  }

  get epoch(): Epoch {
    return this.#epoch;
  }

  /**
   * Advances to a new epoch. Takes O(1), because decay is computed when a score is read.
   * @throws RangeError if `epoch` is before the current epoch.
   */
  beginEpoch(epoch: Epoch): void {
    if (epoch < this.#epoch) throw new RangeError(`Epoch ${epoch} is before the current epoch, ${this.#epoch}.`);
    this.#epoch = epoch;
  }

  /** Starts tracking a member at the neutral score. Returns false if `maxMembers` is reached. */
  track(nodeId: NodeId): boolean {
    if (this.#members.has(nodeId)) return true;
    if (this.#members.size >= this.#config.maxMembers) return false;
    this.#members.set(nodeId, { score: this.#config.neutral, epoch: this.#epoch, gained: 0 });
    this.#dirty.add(nodeId);
    return true;
  }

  /** Applies an event and returns the new score, or null if the member is not tracked. */
  record(nodeId: NodeId, event: ReputationEvent): number | null {
    const known = this.#members.get(nodeId);
    if (known === undefined) return null;
    const gained = known.epoch === this.#epoch ? known.gained : 0;
    const score = this.#decayedScore(known);
    const change = REPUTATION_EVENTS[event];
    if ('gain' in change) {
      const uncapped = Math.floor((change.gain * (WHOLE - score)) / WHOLE);
      const gain = Math.min(uncapped, this.#config.gainPerEpoch - gained);
      this.#set(nodeId, score + gain, gained + gain);
    } else this.#set(nodeId, score - Math.ceil((change.loss * score) / WHOLE), gained);
    return this.#members.get(nodeId)!.score;
  }

  #set(nodeId: NodeId, score: number, gained: number): void {
    this.#members.set(nodeId, { score, epoch: this.#epoch, gained });
    this.#dirty.add(nodeId);
  }

  #decayedScore({ score, epoch }: Reputation): number {
    const { neutral, halfLifeEpochs, recoveryFactor } = this.#config;
    const elapsed = this.#epoch - epoch;
    return score >= neutral
      ? neutral + decayed(score - neutral, elapsed, halfLifeEpochs)
      : neutral - decayed(neutral - score, elapsed, halfLifeEpochs * recoveryFactor);
  }

  /**
   * Returns a score in parts per million, as `WeightedVotingSystem.updateReputation` expects, or null if the member is
   * not tracked.
   */
  scoreOf(nodeId: NodeId): number | null {
    const known = this.#members.get(nodeId);
    return known === undefined ? null : this.#decayedScore(known);
  }

  /** Returns all scores, sorted by member ID. */
  scores(): readonly { readonly nodeId: NodeId; readonly score: number }[] {
    return [...this.#members.keys()].sort().map((nodeId) => ({ nodeId, score: this.scoreOf(nodeId)! }));
  }

  /** Stops tracking a member. Returns false if it was not tracked. */
  forget(nodeId: NodeId): boolean {
    this.#dirty.add(nodeId);
    return this.#members.delete(nodeId);
  }

  /** Returns the writes that persist all changes since the last call. */
  takeWrites(): StoreOp[] {
    const writes = [...this.#dirty].sort().map((nodeId): StoreOp => {
      const known = this.#members.get(nodeId);
      const key = `${PREFIX}${nodeId}`;
      return known === undefined ? { op: 'delete', key } : { op: 'put', key, value: encodeReputation(known) };
    });
    this.#dirty.clear();
    return writes;
  }

  /**
   * Loads the records written through `takeWrites`. The current epoch is not stored, so this advances only to the epoch
   * of the newest record. Call `beginEpoch` afterwards.
   * @throws RangeError if a record is corrupt, because guessing a score would make this node disagree with its peers.
   */
  restore(image: DurableImage): void {
    this.#members.clear();
    this.#dirty.clear();
    for (const [key, value] of image) {
      if (key < PREFIX || key >= AFTER) continue;
      const reputation = decodeReputation(value);
      if (reputation === null || this.#members.size >= this.#config.maxMembers)
        throw new RangeError(`Record "${key}" is damaged, or the number of records exceeds maxMembers.`);
      this.#members.set(key.slice(PREFIX.length), reputation);
      this.#epoch = Math.max(this.#epoch, reputation.epoch);
    }
  }

  clone(): ReputationTracker {
    const copy = new ReputationTracker(this.#config);
    for (const [nodeId, reputation] of this.#members) copy.#members.set(nodeId, { ...reputation });
    for (const nodeId of this.#dirty) copy.#dirty.add(nodeId);
    copy.#epoch = this.#epoch;
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.varint(this.#epoch).set(this.#dirty);
    state.map(this.#members, (writer, reputation) => void writer.bytes(encodeReputation(reputation)));
  }
}

function encodeReputation({ score, epoch, gained }: Reputation): Uint8Array {
  return new ByteWriter(16).u8(VERSION).varint(score).varint(epoch).varint(gained).finish();
}

function decodeReputation(bytes: Uint8Array): Reputation | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION) reader.fail();
  const reputation = { score: reader.varint(WHOLE), epoch: reader.varint(), gained: reader.varint(WHOLE) };
  return reader.done() ? reputation : null;
}
