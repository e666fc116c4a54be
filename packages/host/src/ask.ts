import { errorFrom, HyperSyncError } from '@hypersync/base';
import type { Outcome } from '@hypersync/interface';
import { within } from '@hypersync/network';
import type { News } from './news.ts';
import type { EpochMember } from './node/epoch-member.ts';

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

export interface Question {
  readonly what: 'propose' | 'read';
  /** It was first asked so many milliseconds ago, elsewhere, and may have taken effect. */
  readonly repeats?: number | undefined;
  /** Of a proposal. */
  readonly session?: { readonly id: number; readonly sequence: number } | undefined;
  /** Whole time for all attempts, milliseconds. */
  readonly timeoutMs: number;
  readonly attemptMs: number;
  /** Whom to ask now; another one after a change of epoch. Throws when there is nobody any more. */
  readonly member: () => EpochMember;
  readonly news: News;
  readonly call: (member: EpochMember) => Promise<Outcome>;
}

/** An outcome that is an answer; a retryable rejection is none. */
export interface Answer {
  readonly member: EpochMember;
  readonly outcome: Extract<Outcome, { kind: 'committed' | 'values' }>;
  readonly attempts: number;
}

/**
 * Asks until there is an answer. Throws HS-2018 for a final rejection, HS-2017 when the time is over, HS-2058 where repeating it could write
 * twice, what `member` throws (HS-2059 in its place after an attempt that may have taken effect).
 */
export async function ask(question: Question): Promise<Answer> {
  const { what, timeoutMs, attemptMs, member, news, call } = question;
  const deadline = performance.now() + timeoutMs;
  let last: Outcome | null = null;
  /** When it was first asked in a way that may have had an effect; null for never. */
  let since = question.repeats === undefined ? null : performance.now() - question.repeats - ON_ITS_WAY_MS;
  for (let attempts = 1; performance.now() < deadline; attempts++) {
    const asked = since === null || what === 'read' ? member() : stillMember(member);
    if (!asked.state.complete) {
      await news.next(deadline - performance.now());
      continue;
    }
    // Only an order of all operations knows a repetition from a second write.
    const isRepeatable = what === 'read' || asked.descriptor.guarantee === 'total-order';
    if (since !== null && what === 'propose' && !(isRepeatable && recognises(asked, since, question)))
      throw uncertain(asked);
    const began = performance.now();
    const waitMs = isRepeatable ? Math.min(attemptMs, deadline - began) : deadline - began;
    // When the time is over first, the ticket stays open and is answered into the void.
    last = await within<Outcome | null>(call(asked), waitMs, () => null);
    if (last === null) {
      if (!isRepeatable) break;
      since ??= began;
      continue;
    }
    if (last.kind === 'committed' || last.kind === 'values') return { member: asked, outcome: last, attempts };
    if (last.kind === 'rejected' && !last.retryable) {
      if (since !== null && what === 'propose') throw refusedRepetition(last.reason);
      throw new HyperSyncError('HS-2018', `${asked.self} rejected the ${what}: ${last.reason}.`, {
        details: { node: asked.self, reason: last.reason },
      });
    }
    if (last.kind === 'unknown' && !isRepeatable) throw uncertain(asked);
    if (last.kind === 'unknown') since ??= began;
    await news.next(Math.min(RETRY_MS, deadline - performance.now()));
  }
  const { descriptor } = what === 'read' ? member() : stillMember(member);
  const why = last?.kind === 'rejected' ? `; the last answer was ${last.reason}` : '';
  throw new HyperSyncError('HS-2017', `No answer to the ${what} within ${timeoutMs} ms${why}.`, {
    details: { mechanism: descriptor.id, last },
  });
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
    throw code === 'HS-2020' || code === 'HS-2021' ? thrown : new HyperSyncError('HS-2059', message, { cause: thrown });
  }
}

function refusedRepetition(reason: string): HyperSyncError {
  const message = `The write may have taken effect, though its repetition was rejected: ${reason}.`;
  return new HyperSyncError('HS-2058', message, { details: { retryable: false } });
}

function uncertain({ self, descriptor }: EpochMember): HyperSyncError {
  const message = `The write may have taken effect, and ${descriptor.id} cannot tell this repetition from a second one.`;
  return new HyperSyncError('HS-2058', message, { details: { node: self, retryable: false } });
}
