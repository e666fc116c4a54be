/** A member is behind once it lacks a decision that the cluster made this long ago, in ms. */
export const MAX_LAG_MS = 5000;

/** The minimum distance between samples, in ms, which bounds their number. */
const SAMPLE_MS = 100;

/**
 * The recent history of the number of decisions in the cluster. Lag is measured in time against this history, which
 * treats a busy cluster and a nearly idle one alike.
 */
export class HeadHistory {
  readonly #samples: { readonly at: number; readonly head: number }[] = [];

  record(now: number, head: number): void {
    const last = this.#samples.at(-1);
    if (last === undefined || now - last.at >= SAMPLE_MS) this.#samples.push({ at: now, head });
    while (this.#samples.length > 1 && now - this.#samples[1]!.at >= MAX_LAG_MS) this.#samples.shift();
  }

  /** The number of decisions `MAX_LAG_MS` ago, or else the first number that this node learned; 0 before that. */
  get oldest(): number {
    return this.#samples[0]?.head ?? 0;
  }

  /** Returns the number of decisions `MAX_LAG_MS` ago, or 0 if the history is shorter. */
  overdue(now: number): number {
    return this.#samples.findLast(({ at }) => now - at >= MAX_LAG_MS)?.head ?? 0;
  }
}
