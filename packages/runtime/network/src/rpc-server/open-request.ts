import type { Claim } from '../memory/pool.ts';
import type { Room } from '../memory/response-room.ts';

/** What each request of a frame counts for: an equal part of the frame's size, and of the frame's admitted memory. */
export interface FramePart {
  readonly bytes: number;
  readonly claim: Claim | null;
  readonly claimed: number;
}

/** Divides the size and the memory of a frame equally among its requests. */
export function divideFrame(frameBytes: number, requests: number, claim: Claim | null): FramePart {
  const claimed = claim === null || requests === 0 ? 0 : Math.floor(claim.bytes / requests);
  claim?.settle(claimed * requests);
  return { bytes: frameBytes / requests, claim, claimed };
}

/** Releases the memory of `count` requests of a frame. */
export function releaseParts({ claim, claimed }: FramePart, count = 1): void {
  claim?.settle(claim.bytes - count * claimed);
}

/** A request of a session that has not had its last reply. */
export interface OpenRequest {
  readonly id: number;
  part: FramePart;
  /** Null unless its replies wait for memory. */
  room: Room | null;
  /** Cancels it, if it is a watch. */
  stop: (() => void) | null;
}
