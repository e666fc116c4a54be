/** A snapshot is due after this many bytes of decisions, or twice the size of the last snapshot if that is more. */
const BYTES = 2 * 1024 * 1024;
/**
 * A snapshot is also due after about this many decisions (at most 1.5 times as many), however small they are. A
 * restarting mechanism must fit its whole log into its heap.
 */
const DECISIONS = 64 * 1024;
/** Bytes charged per decision in addition to its value. */
const DECISION_BYTES = 64;
/** A snapshot of this size stalls a mechanism long enough for its peers to notice. */
const LARGE_BYTES = 8 * 1024 * 1024;
/** A due snapshot may be postponed for this many decisions, or until the bytes exceed their limit by this factor. */
const MAX_OVERDUE_DECISIONS = DECISIONS / 8;
const MAX_OVERDUE_FACTOR = 1.25;

/**
 * Decides when a member gives its mechanism a snapshot, which lets the mechanism compact its log. The schedule depends
 * only on the decisions. Byzantine mechanisms need all members to snapshot at the same index. For the others, members
 * are staggered so that a quorum stays responsive.
 */
export class SnapshotSchedule {
  /** This member's offset from the first member, as a fraction from 0 to 1. */
  readonly #delay: number;
  #bytes = 0;
  #decisions = 0;
  /** Size of the last snapshot, in bytes. */
  #last: number;
  /** Number of decisions since a snapshot became due; null while none is due. */
  #overdue: number | null = null;

  /**
   * `place` is the member's position in the stagger. `stateBytes` is the size of the snapshot with which the epoch
   * started.
   */
  constructor(options: { readonly place: number; readonly members: number; readonly stateBytes: number }) {
    this.#delay = options.place / options.members;
    this.#last = options.stateBytes;
  }

  /** Whether the last snapshot was large, and so the next one probably is too. */
  get isLarge(): boolean {
    return this.#last >= LARGE_BYTES;
  }

  /** Whether the snapshot is too far overdue to be postponed again. */
  get isLate(): boolean {
    return (this.#overdue ?? 0) > MAX_OVERDUE_DECISIONS || this.#bytes > MAX_OVERDUE_FACTOR * this.#bytesDue;
  }

  /** Counts a decision and returns whether a snapshot is due. */
  countDecision(index: number, value: Uint8Array): boolean {
    this.#bytes += value.length + DECISION_BYTES;
    this.#decisions++;
    if (this.#overdue !== null) this.#overdue++;
    const isTurn = (index + Math.round(this.#delay * DECISIONS)) % DECISIONS === 0;
    if (this.#bytes >= this.#bytesDue || (isTurn && this.#decisions >= DECISIONS / 2)) this.#overdue ??= 0;
    return this.#overdue !== null;
  }

  /** Resets the schedule after a snapshot was taken or installed. */
  took(snapshot: Uint8Array): void {
    this.#bytes = this.#decisions = 0;
    this.#last = snapshot.length;
    this.#overdue = null;
  }

  /** The bytes of decisions after which a snapshot is due. The stagger adds up to half for the later members. */
  get #bytesDue(): number {
    return Math.max(BYTES, 2 * this.#last) * (1 + this.#delay / 2);
  }
}
