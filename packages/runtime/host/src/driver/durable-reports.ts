import type { Effects, Token } from '@hypersync/interface';
import { Alarm, type Time } from '../primitives/time.ts';

/** The longest that a report waits for other input, in microseconds. */
const MAX_DELAY = 3000;
/** Reports wait only after this many steps in a row in which they were the only input and had no effect. */
const IDLE_STEPS = 8;

/** Whether a report is the first input since its write. */
type Arrival = 'first' | 'overtaken';

/**
 * Decides when a mechanism is told that its writes are durable. Many mechanisms only take note of such a report, as a
 * Raft follower does, and a separate step for the report costs two thread switches. For those mechanisms, the report
 * goes with the next other input. A mechanism that acts on a report, such as a leader that is a quorum alone, gets each
 * one at once.
 *
 * A report that other input has overtaken is judged separately. A leader ignores the usual report, which precedes the
 * acknowledgement that completes its quorum. When the acknowledgement comes first, the report commits the entry.
 */
export class DurableReports {
  readonly #time: Time;
  readonly #alarm: Alarm;
  readonly #wake: () => void;
  #tokens: Token[] = [];
  readonly #idleSteps: Record<Arrival, number> = { first: 0, overtaken: 0 };
  #arrival: Arrival = 'first';
  /** The newest write at the start of the last step. */
  #written: Token = 0;
  #isDue = false;

  /** @param wake Called when the reports need a step of their own. */
  constructor(time: Time, wake: () => void) {
    this.#time = time;
    this.#wake = wake;
    this.#alarm = new Alarm(time, () => this.#release());
  }

  /** Whether a step must run for the reports, even without other input. */
  get isDue(): boolean {
    return this.#isDue;
  }

  add(tokens: readonly Token[]): void {
    if (tokens.length === 0) return;
    const isFirst = this.#tokens.length === 0;
    this.#tokens = isFirst ? [...tokens] : this.#tokens.concat(tokens);
    this.#arrival = tokens.at(-1)! <= this.#written ? 'overtaken' : 'first';
    if (this.#idleSteps[this.#arrival] < IDLE_STEPS) this.#release();
    else if (isFirst) this.#alarm.set(this.#time.monotonic() + MAX_DELAY);
  }

  /**
   * Removes and returns the tokens to report, for the step that is starting.
   *
   * @param written The token of the newest write.
   */
  take(written: Token): readonly Token[] {
    this.#written = written;
    const tokens = this.#tokens;
    if (tokens.length > 0) this.#tokens = [];
    this.#isDue = false;
    this.#alarm.set(null);
    return tokens;
  }

  /** Takes note of the effects of a step whose only input was reports. */
  answered({ persist, send, crypto, deliver, resolve }: Effects): void {
    const hasEffect = persist.length + send.length + crypto.length + deliver.length + resolve.length > 0;
    this.#idleSteps[this.#arrival] = hasEffect ? 0 : this.#idleSteps[this.#arrival] + 1;
  }

  #release(): void {
    this.#isDue = true;
    this.#wake();
  }
}
