import type { Intake } from './intake.ts';

/** Counts an HTTP body, or one request in it, as it arrives. A long body is admitted with its largest possible size. */
export class CountedBody {
  readonly #intake: Intake;
  readonly #maxBytes: number;
  readonly #refuse: (error: Error) => void;
  length = 0;

  /**
   * @param maxBytes The `Content-Length`, or else the limit.
   * @param refuse See `Intake.expect`.
   */
  constructor(intake: Intake, maxBytes: number, refuse: (error: Error) => void) {
    this.#intake = intake;
    this.#maxBytes = maxBytes;
    this.#refuse = refuse;
  }

  /**
   * Counts a chunk. Returns null, or what to wait for before the next one is read.
   * @throws HS-2212 if there is no memory to wait.
   */
  add(bytes: number): Promise<void> | null {
    const intake = this.#intake;
    const wasShort = this.length <= intake.shortBytes;
    this.length += bytes;
    intake.noteArrival(bytes);
    if (!wasShort) return null;
    return intake.expect(this.length <= intake.shortBytes ? this.length : this.#maxBytes, this.#refuse);
  }
}
