/** Interval at which the progress of lanes is checked. */
export const PROGRESS_CHECK_MS = 200;

const STALL_CHECKS = 2000 / PROGRESS_CHECK_MS;
/**
 * The number of checks in which the peer must show that it is running. A peer that wakes from a pause serves both lanes
 * sooner.
 */
const SIGNS_OF_LIFE = 5;
/** A congested link loses packets, and TCP may then back off for seconds. */
const CONGESTION_FACTOR = 4;

/** How far a lane has come. Times are in microseconds. */
export interface LaneProgress {
  /** When the oldest unacknowledged mark was sent; null if there is none. */
  readonly waitingSince: number | null;
  /** When the last acknowledged mark was sent. */
  readonly deliveredUpTo: number;
  readonly framesReceived: number;
}

/**
 * How certain it is that the network is congested. A stuck backlog is `reported` too, until it turns out not to move.
 */
export type CongestionEvidence = 'none' | 'reported' | 'confirmed';

interface Wait {
  readonly since: number;
  checks: number;
  /** Checks in which the other lane delivered something that was sent later. */
  overtaken: number;
  /** Checks in which anything arrived from the peer. */
  heard: number;
  wasCongested: boolean;
}

/**
 * Detects a lane that delivers nothing although its peer is running. The detector counts checks instead of time, so a
 * pause of this process is not a stall. A paused peer or a long queue is not a stall either, because it holds up both
 * lanes alike.
 */
export class StallDetector {
  #wait: Wait | null = null;
  #otherDeliveredUpTo = Number.NEGATIVE_INFINITY;
  #frames = 0;

  /** Returns `waiting` if the other lane should send a mark, to show whether the peer can be reached at all. */
  check(lane: LaneProgress, other: LaneProgress, congestion: CongestionEvidence): 'moving' | 'waiting' | 'stalled' {
    const frames = lane.framesReceived + other.framesReceived;
    const isHeard = frames !== this.#frames;
    const hasOtherMoved = other.deliveredUpTo !== this.#otherDeliveredUpTo;
    this.#frames = frames;
    this.#otherDeliveredUpTo = other.deliveredUpTo;

    const since = lane.waitingSince;
    const wait = this.#wait;
    if (wait === null || wait.since !== since) {
      this.#wait = since === null ? null : { since, checks: 1, overtaken: 0, heard: 0, wasCongested: false };
      return 'moving';
    }

    wait.checks++;
    if (isHeard) wait.heard++;
    if (hasOtherMoved && other.deliveredUpTo > wait.since) wait.overtaken++;
    if (congestion === 'confirmed') wait.wasCongested = true;
    return congestion !== 'reported' && isStall(wait) ? 'stalled' : 'waiting';
  }
}

function isStall({ checks, overtaken, heard, wasCongested }: Wait): boolean {
  const limit = wasCongested ? CONGESTION_FACTOR * STALL_CHECKS : STALL_CHECKS;
  if (overtaken >= SIGNS_OF_LIFE) return checks >= limit;
  // Both lanes are stuck. The peer misses heartbeats and reacts by itself, so this node can wait longer to rule out a
  // long queue.
  return heard >= SIGNS_OF_LIFE && checks >= 2 * limit;
}
