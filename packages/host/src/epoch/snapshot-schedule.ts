/** Bytes of decisions after which a snapshot is due, and at least twice the last one's. */
const BYTES = 2 * 1024 * 1024;
/** However small they are: a mechanism that starts again reads its whole log, in the heap that it has. At most half as many more. */
const DECISIONS = 64 * 1024;
/** What a decision costs beside its value. */
const DECISION_BYTES = 64;
/** From here on a mechanism is busy with a snapshot for so long that others notice. */
const LARGE_BYTES = 8 * 1024 * 1024;

/**
 * When a member gives its mechanism a snapshot, which may then forget its log. It follows from the decisions alone. Byzantine mechanisms
 * need all members to do it at the same one; others do it at different ones, so that there is a quorum that is not busy.
 */
export class SnapshotSchedule {
  /** From 0 to 1: how much later than the first member. */
  readonly #delay: number;
  #bytes = 0;
  #decisions = 0;
  /** Bytes of the last snapshot. */
  #last: number;
  /** Decisions since one is due; null while none is. */
  #overdue: number | null = null;

  /** `stateBytes`: of the state that the epoch began with, as a snapshot. */
  constructor(options: { readonly place: number; readonly members: number; readonly stateBytes: number }) {
    this.#delay = options.place / options.members;
    this.#last = options.stateBytes;
  }

  /** Whether the last snapshot was a large one: the next will be, too. */
  get isLarge(): boolean {
    return this.#last >= LARGE_BYTES;
  }

  /** It was due long ago. */
  get isLate(): boolean {
    return (this.#overdue ?? 0) > DECISIONS / 8 || this.#bytes > 1.25 * this.#bytesDue;
  }

  /** After each decision, with its index: whether a snapshot is due. */
  decided(index: number, value: Uint8Array): boolean {
    this.#bytes += value.length + DECISION_BYTES;
    this.#decisions++;
    if (this.#overdue !== null) this.#overdue++;
    const isTurn = (index + Math.round(this.#delay * DECISIONS)) % DECISIONS === 0;
    if (this.#bytes >= this.#bytesDue || (isTurn && this.#decisions >= DECISIONS / 2)) this.#overdue ??= 0;
    return this.#overdue !== null;
  }

  /** Given to the mechanism, or taken over from it. */
  took(snapshot: Uint8Array): void {
    this.#bytes = this.#decisions = 0;
    this.#last = snapshot.length;
    this.#overdue = null;
  }

  get #bytesDue(): number {
    return Math.max(BYTES, 2 * this.#last) * (1 + this.#delay / 2);
  }
}
