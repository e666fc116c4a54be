import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Outcome } from '@hypersync/interface';
import { Deadline, type Waiter } from '@hypersync/network';
import type { TicketHolder } from '../driver/node-driver.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import type { News } from '../primitives/notifier.ts';

export const DEFAULT_TIMEOUT_MS = 10_000;

/** For callers that name no time: what has no answer after `attemptMs` is asked again, at most `retries` times. */
export interface Patience {
  readonly attemptMs: number;
  readonly retries: number;
}

export const DEFAULT_PATIENCE: Patience = { attemptMs: DEFAULT_TIMEOUT_MS, retries: 0 };
/** Without news, a retryable rejection is tried again after so long. */
const RETRY_MS = 25;
/** What a repetition may take from its client to here: it counts as that much older. */
const ON_ITS_WAY_MS = 1000;

/** An outcome that is an answer; a retryable rejection is none. */
export type Answer = Extract<Outcome, { kind: 'committed' | 'values' }>;

/** Ends with one call of `answered` that returns, or of `failed`. */
export interface Question {
  readonly what: 'propose' | 'read';
  /** It was first asked so many milliseconds ago, elsewhere, and may have taken effect. */
  readonly repeats?: number | undefined;
  /** Of a proposal. */
  readonly session?: { readonly id: number; readonly sequence: number } | undefined;
  /** When the time for all attempts is over, on the clock of `performance`. */
  readonly until: number;
  /** How long that was at first, milliseconds. */
  readonly timeoutMs: number;
  /** Makes an attempt. */
  put(member: EpochMember, holder: TicketHolder): void;
  /** With one order of all operations, once the member has applied what the answer stands for. */
  answered(member: EpochMember, answer: Answer, attempts: number): void;
  failed(error: unknown): void;
}

/** A node, as far as questions need it. */
export interface Respondent {
  readonly attemptMs: number;
  /** Whom to ask now; another one after a change of epoch. Throws when there is nobody any more. */
  readonly member: () => EpochMember;
  readonly news: News;
}

/**
 * Asks until there is an answer. Fails with HS-2018 for a final rejection, HS-2017 when the time is over, HS-2058 where repeating it could write
 * twice, what the question throws, what `member` throws (HS-2059 in its place after an attempt that may have taken effect).
 */
export function ask(question: Question, respondent: Respondent): void {
  new Inquiry(question, respondent).attempt();
}

/** No async function: its frame, promises and closures, for thousands of questions at once, were a quarter of the work of a busy leader. */
class Inquiry {
  readonly #question: Question;
  readonly #respondent: Respondent;
  #attempts = 0;
  #last: Outcome | null = null;
  /** When it was first asked in a way that may have had an effect; null for never. */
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

  /** Null: the time of the attempt is over. */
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
      // The step that brought this is no news.
      queueMicrotask(() => this.#attemptAfterNews(Math.min(RETRY_MS, this.#question.until - performance.now())));
    } catch (thrown) {
      this.#question.failed(thrown);
    }
  }

  /** An answer may come before the decision itself does: the leader knew first. */
  #answer(asked: EpochMember, answer: Answer): void {
    const { position } = answer;
    if (position.class === 'total-order' && asked.state.applied < position.index)
      this.#answerAfter(position.index, asked, answer).catch((error: unknown) => this.#question.failed(error));
    else this.#question.answered(asked, answer, this.#attempts);
  }

  async #answerAfter(index: number, asked: EpochMember, answer: Answer): Promise<void> {
    const left = this.#question.until - performance.now();
    if (!(await this.#respondent.news.until(() => asked.state.applied >= index, left)))
      throw new HyperSyncError(codes.requestTimeout, `${asked.self} did not apply decision ${index} in time.`);
    this.#question.answered(asked, answer, this.#attempts);
  }

  #attemptAfterNews(atMostMs: number): void {
    void this.#respondent.news.next(atMostMs).then(() => this.attempt());
  }

  /** Only an order of all operations knows a repetition from a second write. */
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
    return new HyperSyncError(codes.operationRejected, `${self} rejected the ${what}: ${reason}.`, {
      details: { node: self, reason },
    });
  }

  #unanswered(): HyperSyncError {
    const [{ what, timeoutMs }, last] = [this.#question, this.#last];
    const why = last?.kind === 'rejected' ? `; the last answer was ${last.reason}` : '';
    return new HyperSyncError(codes.requestTimeout, `No answer to the ${what} within ${timeoutMs} ms${why}.`, {
      details: { mechanism: this.#member(true).descriptor.id, last },
    });
  }
}

/** Tells its inquiry what comes first: the outcome, or the end of its time. After that the ticket stays open, and is answered into the void. */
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

  /** Whom it would have told; null where it has ended before. */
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

/** For a write that may have taken effect: that this node is out by now must not read as if it had not. */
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
  const message = `The write may have taken effect, though its repetition was rejected: ${reason}.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { retryable: false } });
}

function uncertain({ self, descriptor }: EpochMember): HyperSyncError {
  const message = `The write may have taken effect, and ${descriptor.id} cannot tell this repetition from a second one.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { node: self, retryable: false } });
}
