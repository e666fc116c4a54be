import type { BlobRef } from '../../checkpoint/blob-store.ts';

/** A hold that keeps dropped segments on disk ends if its reader makes no progress for this long. */
const HOLD_IDLE_MS = 5 * 60_000;

/** The segments that the log has dropped since one reader started. */
export class SegmentHold<Segment> {
  readonly dropped = new Map<number, Segment>();
  /** The number of the last segment that the reader may need. */
  upTo = Number.POSITIVE_INFINITY;
  usedAt = performance.now();
}

/**
 * Keeps dropped segments readable for long reads that began earlier. Holds are local to a node, so no command may see
 * them.
 */
export class SegmentHolds<Segment extends BlobRef & { readonly number: number }> {
  readonly #holds = new Set<SegmentHold<Segment>>();

  open(): SegmentHold<Segment> {
    const hold = new SegmentHold<Segment>();
    this.#holds.add(hold);
    return hold;
  }

  isOpen(hold: SegmentHold<Segment>): boolean {
    return this.#holds.has(hold);
  }

  close(hold: SegmentHold<Segment>): void {
    this.#holds.delete(hold);
  }

  /** Call when the log drops a segment. */
  retain(segment: Segment): void {
    for (const hold of this.#holds) if (segment.number <= hold.upTo) hold.dropped.set(segment.number, segment);
  }

  /** Ends the idle holds, and returns the hashes of the blobs that the others need. */
  expireAndList(): ReadonlySet<string> {
    const hashes = new Set<string>();
    for (const hold of this.#holds) {
      if (hold.dropped.size > 0 && performance.now() - hold.usedAt > HOLD_IDLE_MS) this.close(hold);
      else for (const { hash } of hold.dropped.values()) hashes.add(hash);
    }
    return hashes;
  }
}
