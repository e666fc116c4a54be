import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { NO_SESSION_ID, type Descriptor, type Outcome, type SessionToken } from '@hypersync/interface';
import { CONTEXT_IS_AHEAD } from '@hypersync/interface/lost-writes';
import { Deadline, type Waiter } from '@hypersync/network';
import type { OutcomeListener } from '../driver/outcome-listener.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Congestion } from '../primitives/congestion.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import type { LostWrites } from './lost-writes.ts';
import type { ProposalWindow } from './proposal-window.ts';
import { detailOf, rejectionError, type Rejection } from './rejection.ts';

const DEFAULT_TIMEOUT_MS = 10_000;
/** Finality in one-second slots takes about 9 s, and 14 s or more while one of four validators is down. */
const SLOTTED_TIMEOUT_MS = 60_000;

/**
 * The retry policy for calls without their own timeout. An attempt is repeated after `attemptMs` without an answer, at
 * most `retries` times.
 */
export interface RetryPolicy {
  readonly attemptMs: number;
  readonly retries: number;
}

/** One attempt, which may take the whole default timeout. */
export const DEFAULT_RETRY_POLICY: RetryPolicy = { attemptMs: DEFAULT_TIMEOUT_MS, retries: 0 };

/** Returns the timeout of a call for which neither its caller nor a retry policy gives one. */
export function defaultTimeoutOf(mechanism: Pick<Descriptor, 'timing'> | null): number {
  return mechanism?.timing === 'synchronous-slots' ? SLOTTED_TIMEOUT_MS : DEFAULT_TIMEOUT_MS;
}

/** Longest wait before retrying after a retryable rejection. A state change on the node triggers the retry sooner. */
const RETRY_MS = 25;
/** Allowance for a retry's transit time from the client, which is added to its reported age. */
const TRANSIT_MS = 1000;

/** A successful outcome. */
export type Success = Extract<Outcome, { kind: 'committed' | 'values' | 'result' }>;

/**
 * A proposal or read to be retried. It ends with one call of `answered` that does not throw, or with one call of
 * `failed`.
 */
export interface RetryableRequest {
  readonly what: 'propose' | 'read';
  /** Time in ms since an earlier attempt, made elsewhere, that may have taken effect. */
  readonly repeats?: number | undefined;
  /** The session and sequence number of a proposal. */
  readonly session?: { readonly id: number; readonly sequence: number } | undefined;
  /** What the client's causal session has seen. */
  readonly after?: SessionToken | undefined;
  /** The size of a write that counts against the node's window. */
  readonly bytes?: number | undefined;
  /** The deadline for all attempts, in `performance.now()` time. */
  readonly until: number;
  /** Whether `until` moves while messages are crossing a slow link. A deadline that the caller has set never moves. */
  readonly isExtensible?: boolean;
  /** Whether another attempt would send a large, undecided write across the network again. */
  readonly isCostlyToRepeat?: boolean;
  /** The original timeout, in ms. */
  readonly timeoutMs: number;
  /** Called before each attempt, once the member has its state. It may change `session`. */
  prepare?(member: EpochMember): void;
  /** Checks the client's access again, before the first attempt in a later epoch. It may throw. */
  reauthorize?(member: EpochMember): void;
  /** Submits one attempt. */
  submit(member: EpochMember, listener: OutcomeListener): void;
  /** Called on success. Under total order, the member has applied the answer's log position by then. */
  answered(member: EpochMember, answer: Success, attempts: number): void;
  failed(error: unknown): void;
}

/** The parts of a node that the retry loop uses. */
export interface RequestTarget {
  readonly attemptMs: number;
  /**
   * Returns the member for the next attempt, which changes with the epoch. Throws if the node cannot serve requests.
   */
  readonly member: () => EpochMember;
  /** Whether the node has been stopped or excluded. `member` then throws the reason. */
  readonly hasEnded: () => boolean;
  /** Returns why requests must wait, or null. */
  readonly delay?: (what: RetryableRequest['what']) => string | null;
  /** Throws if the node takes no new write. */
  readonly admitWrite?: () => void;
  readonly window?: ProposalWindow;
  readonly lostWrites?: LostWrites;
  readonly notifier: ChangeNotifier;
  readonly congestion?: () => Congestion;
}

/**
 * Submits a request and retries until it succeeds or fails for good. `request.failed` receives:
 *
 * - HS-2018 after a final rejection;
 * - HS-2017 on timeout;
 * - HS-2058 if a retry could write twice;
 * - HS-2063 if its causal session or its context names a lost write;
 * - any error that the request throws;
 * - any error that `target.member` throws, or HS-2059 instead if an earlier attempt may have taken effect.
 */
export function submitWithRetries(request: RetryableRequest, target: RequestTarget): void {
  new RetryLoop(request, target).attempt();
}

/**
 * The retry loop of one request. It is a class instead of an async function because, with thousands of requests in
 * flight, the frames, promises and closures took a quarter of a busy leader's CPU time.
 */
class RetryLoop {
  readonly #request: RetryableRequest;
  readonly #target: RequestTarget;
  #attempts = 0;
  /** The member for whose epoch the request was last admitted. */
  #admittedBy: EpochMember | null = null;
  #last: Outcome | null = null;
  /** Whether the request has its result, which an earlier attempt can deliver at any time. */
  #isSettled = false;
  /** When the first attempt that may have taken effect was made; null if there is none. */
  #inDoubtSince: number | null;
  readonly #congestion: Congestion | undefined;
  readonly #congestedMs: number;

  constructor(request: RetryableRequest, target: RequestTarget) {
    this.#request = request;
    this.#target = target;
    this.#inDoubtSince = request.repeats === undefined ? null : performance.now() - request.repeats - TRANSIT_MS;
    this.#congestion = target.congestion?.();
    this.#congestedMs = this.#congestion?.totalMs ?? 0;
  }

  get #until(): number {
    const { until, isExtensible } = this.#request;
    return isExtensible === true ? until + (this.#congestion?.extensionSince(this.#congestedMs) ?? 0) : until;
  }

  attempt(): void {
    if (this.#isSettled) return;
    const { bytes } = this.#request;
    const { window } = this.#target;
    if (bytes === undefined || window === undefined || window.tryAcquire(bytes)) this.#attemptInWindow();
    else this.#awaitWindow(window, bytes).catch((thrown: unknown) => this.#fail(thrown));
  }

  /** Releases the bytes of an attempt that the mechanism does not hold. */
  leaveWindow(): void {
    const { bytes } = this.#request;
    if (bytes !== undefined) this.#target.window?.release(bytes);
  }

  async #awaitWindow(window: ProposalWindow, bytes: number): Promise<void> {
    if (this.#attempts === 0) this.#target.admitWrite?.();
    while (!(await window.acquire(bytes, Math.max(0, this.#until - performance.now())))) {
      if (this.#isSettled) return;
      if (performance.now() >= this.#until) throw this.#timeoutError();
    }
    this.#attemptInWindow();
  }

  #attemptInWindow(): void {
    if (this.#isSettled || !this.#submit()) this.leaveWindow();
  }

  /** Returns whether an attempt was submitted, and so gets an outcome. */
  #submit(): boolean {
    let attempt: Attempt | undefined;
    try {
      const request = this.#request;
      const began = performance.now();
      const left = this.#until - began;
      if (left <= 0) throw this.#timeoutError();
      this.#attempts++;
      const member = this.#inDoubtSince === null ? this.#target.member() : this.#memberAfterAttempt();
      if (this.#attempts === 1 && request.what === 'propose') this.#target.admitWrite?.();
      this.#admittedBy ??= member;
      this.#target.window?.fit(member);
      if (!member.state.complete) {
        this.#attemptAfterChange(left);
        return false;
      }
      request.prepare?.(member);
      const isRepeatable = this.#isRepeatable(member);
      const since = request.what === 'propose' ? this.#inDoubtSince : null;
      if (since !== null && !(isRepeatable && canDeduplicate(member, since, request))) throw outcomeUnknown(member);
      if (member !== this.#admittedBy) request.reauthorize?.(member);
      this.#admittedBy = member;
      const after = this.#causalSessionIn(member);
      if (after !== undefined) this.#target.lostWrites?.checkKnown(member, after);
      attempt = new Attempt(this, member, began, isRepeatable ? Math.min(this.#target.attemptMs, left) : left);
      const delay = this.#target.delay?.(request.what) ?? null;
      if (delay === null) request.submit(member, attempt);
      else attempt.resolve(postponed(delay));
      if (request.isCostlyToRepeat === true) attempt.term = member.driver.lastStatus?.term;
      return true;
    } catch (thrown) {
      attempt?.end();
      this.#fail(thrown);
      return false;
    }
  }

  /** Handles an attempt's outcome, which is null if the attempt timed out. */
  onOutcome(attempt: Attempt, outcome: Outcome | null): void {
    const { member, began } = attempt;
    if (this.#isSettled) return;
    try {
      this.#last = outcome;
      if (outcome !== null && isSuccess(outcome)) return this.#answer(member, outcome);
      if (outcome?.kind === 'rejected') {
        if (!outcome.retryable) throw this.#rejected(member, outcome);
      } else {
        if (!this.#isRepeatable(member)) throw outcome === null ? this.#timeoutError() : outcomeUnknown(member);
        this.#inDoubtSince ??= began;
        if (this.#mayBeInTransit(attempt)) return this.#awaitTransit(attempt);
      }
      const check = this.#checkForLostWrites(member, outcome);
      if (check === undefined) return this.#retryAfter(outcome);
      check.then(
        () => this.#retryAfter(outcome),
        (thrown: unknown) => this.#isSettled || this.#fail(thrown),
      );
    } catch (thrown) {
      this.#fail(thrown);
    }
  }

  #checkForLostWrites(member: EpochMember, outcome: Outcome | null): Promise<void> | undefined {
    const { lostWrites } = this.#target;
    if (outcome?.kind === 'rejected' && outcome.detail === CONTEXT_IS_AHEAD)
      return lostWrites?.checkContext(member, this.#request);
    const after = mayAwaitSession(outcome) ? this.#causalSessionIn(member) : undefined;
    return after === undefined ? undefined : lostWrites?.check(member, after);
  }

  #retryAfter(outcome: Outcome | null): void {
    if (outcome === null) return this.attempt();
    // Start waiting after the current step, so that the step's own notification does not trigger the retry.
    queueMicrotask(() => this.#attemptAfterChange(Math.min(RETRY_MS, this.#until - performance.now())));
  }

  #causalSessionIn({ kind }: EpochMember): SessionToken | undefined {
    return kind.hasSessions ? this.#request.after : undefined;
  }

  /**
   * Handles an outcome that arrives after its attempt timed out. A read that waits for finality can outlast every
   * attempt, and its answer is as valid as that of a later one. The same holds for a write, because its retries
   * are deduplicated.
   */
  onLateOutcome(attempt: Attempt, outcome: Outcome): void {
    if (isSuccess(outcome)) this.onOutcome(attempt, outcome);
  }

  /** Returns for how much longer an attempt that has timed out must wait, because it cannot be repeated. */
  overtimeOf({ member }: Attempt): number {
    const until = this.#until;
    return until > this.#request.until && !this.#isRepeatable(member) ? until - performance.now() : 0;
  }

  /**
   * Whether a large write may still be crossing a congested link, where a retry would only queue behind it. That is
   * assumed while the epoch, the run of the mechanism and the term of the attempt last, and until the deadline.
   */
  #mayBeInTransit({ member, term }: Attempt): boolean {
    if (this.#request.isCostlyToRepeat !== true || this.#congestion?.isActive !== true) return false;
    const { driver, sealed } = member;
    return !sealed && driver.ended === null && driver.lastStatus?.term === term && performance.now() < this.#until;
  }

  /** Postpones the retry of a write. The mechanism may have given up on it, so its decision is looked up. */
  #awaitTransit(attempt: Attempt): void {
    if (this.#isSettled) return;
    const { state, genesis } = attempt.member;
    const { id = NO_SESSION_ID, sequence = 0 } = this.#request.session ?? {};
    const position = { class: 'total-order', epoch: genesis.epoch.number, index: state.logIndex } as const;
    if (state.indexOf(id, sequence) > 0) this.onOutcome(attempt, { kind: 'committed', position });
    else if (this.#mayBeInTransit(attempt)) setTimeout(() => this.#awaitTransit(attempt), RETRY_MS);
    else this.attempt();
  }

  #fail(error: unknown): void {
    this.#isSettled = true;
    this.#request.failed(error);
  }

  /**
   * Completes the request once this member has applied the decision. The leader's answer can arrive before the decision
   * does.
   */
  #answer(member: EpochMember, answer: Success): void {
    this.#isSettled = true;
    const { position } = answer;
    if (position.class === 'total-order' && member.state.logIndex < position.index)
      this.#answerAfter(position.index, member, answer).catch((error: unknown) => this.#request.failed(error));
    else this.#request.answered(member, answer, this.#attempts);
  }

  async #answerAfter(index: number, member: EpochMember, answer: Success): Promise<void> {
    const { notifier, hasEnded } = this.#target;
    const isApplied = (): boolean => member.state.logIndex >= index;
    while (!isApplied() && !hasEnded() && performance.now() < this.#until)
      await notifier.next(this.#until - performance.now());
    if (isApplied()) return this.#request.answered(member, answer, this.#attempts);

    const { self } = this.#memberAfterAttempt();
    throw new HyperSyncError(codes.requestTimeout, `Node "${self}" did not apply decision ${index} in time.`);
  }

  #attemptAfterChange(atMostMs: number): void {
    void this.#target.notifier.next(atMostMs).then(() => this.attempt());
  }

  /**
   * Whether the request can be retried safely. Reads can always be retried. Writes can be retried only under total
   * order, which deduplicates them.
   */
  #isRepeatable({ kind }: EpochMember): boolean {
    return this.#request.what === 'read' || kind.hasLog;
  }

  /** Returns the current member when an attempt may already have taken effect. */
  #memberAfterAttempt(): EpochMember {
    const { member } = this.#target;
    return this.#request.what === 'propose' ? memberForRetry(member) : member();
  }

  #rejected({ self }: EpochMember, rejection: Rejection): HyperSyncError {
    const { what } = this.#request;
    if (this.#inDoubtSince !== null && what === 'propose') return retryRejected(rejection.reason);
    return rejectionError(self, what, rejection);
  }

  #timeoutError(): HyperSyncError {
    const [{ what, timeoutMs }, last] = [this.#request, this.#last];
    const why = last?.kind === 'rejected' ? `; the last attempt was rejected with "${last.reason}"` : '';
    const detail = last?.kind === 'rejected' ? detailOf(last) : '';
    const message = `The ${what} request timed out after ${timeoutMs} ms${why}.${detail}`;
    return new HyperSyncError(codes.requestTimeout, message, {
      details: { mechanism: this.#memberAfterAttempt().descriptor.id, last },
    });
  }
}

/**
 * One attempt. It reports the outcome or the timeout to its retry loop, whichever comes first. After a timeout the
 * request stays pending in the driver, and its outcome is reported as late.
 */
class Attempt implements OutcomeListener, Waiter {
  readonly member: EpochMember;
  readonly began: number;
  /** The term in which a large write was submitted. */
  term: number | null | undefined;
  #deadline: Deadline;
  #slot: number;
  readonly #loop: RetryLoop;
  #isOver = false;

  constructor(loop: RetryLoop, member: EpochMember, began: number, waitMs: number) {
    this.member = member;
    this.began = began;
    this.#loop = loop;
    this.#deadline = Deadline.after(waitMs);
    this.#slot = this.#deadline.enter(this);
  }

  resolve(outcome: Outcome): void {
    this.#loop.leaveWindow();
    if (this.end()) this.#loop.onOutcome(this, outcome);
    else this.#loop.onLateOutcome(this, outcome);
  }

  late(): void {
    const overtime = this.#loop.overtimeOf(this);
    if (overtime > 0) {
      this.#deadline = Deadline.after(overtime);
      this.#slot = this.#deadline.enter(this);
    } else if (this.end()) this.#loop.onOutcome(this, null);
  }

  /** Ends the attempt. Returns false if it had already ended. */
  end(): boolean {
    if (this.#isOver) return false;
    this.#isOver = true;
    this.#deadline.leave(this.#slot);
    return true;
  }
}

function postponed(reason: string): Outcome {
  const detail = `${reason} Try again, or use another member.`;
  return { kind: 'rejected', reason: 'no-quorum', retryable: true, hint: null, detail };
}

function isSuccess(outcome: Outcome): outcome is Success {
  return outcome.kind !== 'rejected' && outcome.kind !== 'unknown';
}

/** Whether an attempt may have ended like this because the member lacks a write or an epoch that its session names. */
function mayAwaitSession(outcome: Outcome | null): boolean {
  return outcome === null || (outcome.kind === 'rejected' && ['overloaded', 'superseded'].includes(outcome.reason));
}

function canDeduplicate({ dedupSince, state }: EpochMember, since: number, { session }: RetryableRequest): boolean {
  return since >= dedupSince && state.canDeduplicate(since, session);
}

/**
 * Gets the member for retrying a write that may have taken effect. An exclusion from the cluster becomes HS-2059, so
 * that the client does not conclude that the write failed.
 */
function memberForRetry(member: () => EpochMember): EpochMember {
  try {
    return member();
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    throw code === codes.nodeNotRunning || code === codes.clusterStopped
      ? thrown
      : new HyperSyncError(codes.noQuorum, message, { cause: thrown });
  }
}

function retryRejected(reason: string): HyperSyncError {
  const message = `The write may have taken effect, although its retry was rejected: ${reason}.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { retryable: false } });
}

function outcomeUnknown({ self, descriptor, kind }: EpochMember): HyperSyncError {
  const reason = kind.hasLog
    ? `node "${self}" might not recognize its first attempt, and could apply it twice`
    : `mechanism "${descriptor.id}" could apply it twice`;
  const message = `The write may have taken effect, and it cannot be retried because ${reason}.`;
  return new HyperSyncError(codes.writeOutcomeUnknown, message, { details: { node: self, retryable: false } });
}
