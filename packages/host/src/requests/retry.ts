import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Outcome } from '@hypersync/interface';
import { Deadline, type Waiter } from '@hypersync/network';
import type { TicketHolder } from '../driver/node-driver.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import type { News } from '../primitives/notifier.ts';

export const DEFAULT_TIMEOUT_MS = 10_000;

/**
 * The retry policy for calls without their own timeout. An attempt is repeated after `attemptMs` without an answer, at
 * most `retries` times.
 */
export interface Patience {
  readonly attemptMs: number;
  readonly retries: number;
}

export const DEFAULT_PATIENCE: Patience = { attemptMs: DEFAULT_TIMEOUT_MS, retries: 0 };
/** Longest wait before retrying after a retryable rejection. A state change on the node triggers the retry sooner. */
const RETRY_MS = 25;
/** Allowance for a retry's transit time from the client, which is added to its reported age. */
const ON_ITS_WAY_MS = 1000;

/** A successful outcome. */
export type Answer = Extract<Outcome, { kind: 'committed' | 'values' }>;

/**
 * A proposal or read to be retried. It ends with one call of `answered` that does not throw, or with one call of
 * `failed`.
 */
export interface Question {
  readonly what: 'propose' | 'read';
  /** Time in ms since an earlier attempt, made elsewhere, that may have taken effect. */
  readonly repeats?: number | undefined;
  /** The session and sequence number of a proposal. */
  readonly session?: { readonly id: number; readonly sequence: number } | undefined;
  /** The deadline for all attempts, in `performance.now()` time. */
  readonly until: number;
  /** The original timeout, in ms. */
  readonly timeoutMs: number;
  /** Submits one attempt. */
  put(member: EpochMember, holder: TicketHolder): void;
  /** Called on success. Under total order, the member has applied the answer's log position by then. */
  answered(member: EpochMember, answer: Answer, attempts: number): void;
  failed(error: unknown): void;
}

/** The parts of a node that the retry loop uses. */
export interface Respondent {
  readonly attemptMs: number;
  /**
   * Returns the member for the next attempt, which changes with the epoch. Throws if the node cannot serve requests.
   */
  readonly member: () => EpochMember;
  readonly news: News;
}

/**
 * Submits a request and retries until it succeeds or fails for good. `request.failed` receives:
 *
 * - HS-2018 after a final rejection;
 * - HS-2017 on timeout;
 * - HS-2058 if a retry could write twice;
 * - any error that the request throws;
 * - any error that `target.member` throws, or HS-2059 instead if an earlier attempt may have taken effect.
 */
export function ask(question: Question, respondent: Respondent): void {
  new Inquiry(question, respondent).attempt();
}

/**
 * The retry loop of one request. It is a class instead of an async function because, with thousands of requests in
 * flight, the frames, promises and closures took a quarter of a busy leader's CPU time.
 */
class Inquiry {
  readonly #question: Question;
  readonly #respondent: Respondent;
  #attempts = 0;
  #last: Outcome | null = null;
  /** When the first attempt that may have taken effect was made; null if there is none. */
  #since: number | null;

  constructor(question: Question, respondent: Respondent) {
    this.#question = question;
    this.#respondent = respondent;
    this.#since = question.repeats === undefined ? null : performance.now() - question.repeats - ON_ITS_WAY_MS;
  }

  attempt(): void {
    let attempt: Attempt | undefined;
    try {
      const question = this.#question;
      const began = performance.now();
      const left = question.until - began;
      if (left <= 0) throw this.#unanswered();
      this.#attempts++;
      const asked = this.#member(this.#since !== null);
      if (!asked.state.complete) return this.#attemptAfterNews(left);
      const isRepeatable = this.#isRepeatable(asked);
      const since = question.what === 'propose' ? this.#since : null;
      if (since !== null && !(isRepeatable && recognises(asked, since, question))) throw uncertain(asked);
      attempt = new Attempt(this, asked, began, isRepeatable ? Math.min(this.#respondent.attemptMs, left) : left);
      question.put(asked, attempt);
    } catch (thrown) {
      attempt?.end();
      this.#question.failed(thrown);
    }
  }

  /** Handles an attempt's outcome, which is null if the attempt timed out. */
  heard({ asked, began }: Attempt, outcome: Outcome | null): void {
    try {
      this.#last = outcome;
      if (outcome?.kind === 'committed' || outcome?.kind === 'values') return this.#answer(asked, outcome);
      if (outcome?.kind === 'rejected') {
        if (!outcome.retryable) throw this.#rejected(asked, outcome.reason);
      } else {
        if (!this.#isRepeatable(asked)) throw outcome === null ? this.#unanswered() : uncertain(asked);
        this.#since ??= began;
      }
      if (outcome === null) return this.attempt();
      // Start waiting after the current step, so that the step's own notification does not trigger the retry.
      queueMicrotask(() => this.#attemptAfterNews(Math.min(RETRY_MS, this.#question.until - performance.now())));
    } catch (thrown) {
      this.#question.failed(thrown);
    }
  }

  /**
   * Completes the request once this member has applied the decision. The leader's answer can arrive before the decision
   * does.
   */
  #answer(asked: EpochMember, answer: Answer): void {
    const { position } = answer;
    if (position.class === 'total-order' && asked.state.applied < position.index)
      this.#answerAfter(position.index, asked, answer).catch((error: unknown) => this.#question.failed(error));
    else this.#question.answered(asked, answer, this.#attempts);
  }

  async #answerAfter(index: number, asked: EpochMember, answer: Answer): Promise<void> {
    const left = this.#question.until - performance.now();
    if (!(await this.#respondent.news.until(() => asked.state.applied >= index, left)))
      throw new HyperSyncError(codes.requestTimeout, `Node "${asked.self}" did not apply decision ${index} in time.`);
    this.#question.answered(asked, answer, this.#attempts);
  }

  #attemptAfterNews(atMostMs: number): void {
    void this.#respondent.news.next(atMostMs).then(() => this.attempt());
  }

  /** Reads can always be retried. Writes can be retried only under total order, which deduplicates them. */
  #isRepeatable({ descriptor }: EpochMember): boolean {
    return this.#question.what === 'read' || descriptor.guarantee === 'total-order';
  }

  #member(mayHaveEffect: boolean): EpochMember {
    const { member } = this.#respondent;
    return mayHaveEffect && this.#question.what === 'propose' ? stillMember(member) : member();
  }

  #rejected({ self }: EpochMember, reason: string): HyperSyncError {
    const { what } = this.#question;
    if (this.#since !== null && what === 'propose') return refusedRepetition(reason);
    return new HyperSyncError(codes.operationRejected, `Node "${self}" rejected the ${what} request: ${reason}.`, {
      details: { node: self, reason },
    });
  }

  #unanswered(): HyperSyncError {
    const [{ what, timeoutMs }, last] = [this.#question, this.#last];
    const why = last?.kind === 'rejected' ? `; the last attempt was rejected with "${last.reason}"` : '';
    return new HyperSyncError(codes.requestTimeout, `The ${what} request timed out after ${timeoutMs} ms${why}.`, {
      details: { mechanism: this.#member(true).descriptor.id, last },
    });
  }
}

/**
 * One attempt. It reports the outcome or the timeout to its retry loop, whichever comes first. After a timeout the
 * request stays pending in the driver, and its outcome is ignored.
 */
class Attempt implements TicketHolder, Waiter {
  readonly asked: EpochMember;
  readonly began: number;
  readonly #deadline: Deadline;
  readonly #place: number;
  #inquiry: Inquiry | null;

  constructor(inquiry: Inquiry, asked: EpochMember, began: number, waitMs: number) {
    this.asked = asked;
    this.began = began;
    this.#inquiry = inquiry;
    this.#deadline = Deadline.after(waitMs);
    this.#place = this.#deadline.enter(this);
  }

  resolve(outcome: Outcome): void {
    this.end()?.heard(this, outcome);
  }

  late(): void {
    this.end()?.heard(this, null);
  }

  /** Ends the attempt and returns its retry loop, or null if it had already ended. */
  end(): Inquiry | null {
    const inquiry = this.#inquiry;
    if (inquiry !== null) this.#deadline.leave(this.#place);
    this.#inquiry = null;
    return inquiry;
  }
}

function recognises({ remembersSince, state }: EpochMember, since: number, { session }: Question): boolean {
  return since >= remembersSince && state.recognises(since, session);
}

/**
 * Gets the member for retrying a write that may have taken effect. An exclusion from the cluster becomes HS-2059, so
 * that the client does not conclude that the write failed.
 */
function stillMember(member: () => EpochMember): EpochMember {
  try {
    return member();
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    throw code === codes.nodeNotRunning || code === codes.clusterStopped
      ? thrown
      : new HyperSyncError(codes.noQuorum, message, { cause: thrown });
  }
}

function refusedRepetition(reason: string): HyperSyncError {
  const message = `The write may have taken effect, although its retry was rejected: ${reason}.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { retryable: false } });
}

function uncertain({ self, descriptor }: EpochMember): HyperSyncError {
  const message = `The write may have taken effect, and it cannot be retried because mechanism "${descriptor.id}" could apply it twice.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { node: self, retryable: false } });
}
