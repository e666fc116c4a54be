/** Interval at which the progress of lanes is checked. */
export const PROGRESS_CHECK_MS = 200;

const STALL_CHECKS = 2000 / PROGRESS_CHECK_MS;
/** Checks in which the peer must show that it runs. One that wakes from a pause serves both lanes sooner than that. */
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

/** A stuck backlog is `reported` as congestion too, but only until it turns out not to move. */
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
 * Detects a lane that delivers nothing although its peer runs. It counts checks instead of time, so a pause of this
 * process is no stall. A paused peer or a long queue holds up both lanes, so neither overtakes the other.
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
  // Both lanes are stuck. The peer misses the heartbeats and acts by itself, so there is time to rule out a queue.
  return heard >= SIGNS_OF_LIFE && checks >= 2 * limit;
}
