/**
 * @file Has the members agree on whether the application can read a backup. They may run different code, or one may
 * lack the memory, and members that went on by their own results would enter different epochs.
 */
import { fromUtf8, isHyperSyncError, toUtf8 } from '@hypersync/base';
import { count, decode, encode, record } from '@hypersync/base/shape';
import { fallbackIf } from '@hypersync/base/system-error';
import type { NodeId } from '@hypersync/interface';
import { quorumOf } from '../epoch/quorum.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';

/** The call that carries a `Question`. It is answered with a `Verdict`, or with nothing during the member's trial. */
export const VERDICT_TOPIC = 'restore-verdict';
const POLL_MS = 25;
/** After this time, a member first looks whether the others have gone on without it. */
const WAIT_MS = 15_000;

export type Verdict = 'restored' | 'rejected';

/** Names the epoch that has ended, and the number of the restore. */
interface Question {
  readonly epoch: number;
  readonly count: number;
}

const isQuestion = record<Question>({ epoch: count, count });

/** The result of each sealed member's first trial. A later trial does not change what the others were told. */
const verdicts = new WeakMap<EpochMember, Verdict>();

/** Answers a call of `VERDICT_TOPIC`. */
export function verdictFor(request: Uint8Array, member: EpochMember): Uint8Array {
  const question = decode(request, isQuestion);
  const { number, application } = member.genesis.epoch;
  if (question === null || number < question.epoch) return new Uint8Array();
  if (number === question.epoch) return toUtf8(verdicts.get(member) ?? '');
  return toUtf8(((application?.restored?.count ?? 0) >= question.count ? 'restored' : 'rejected') satisfies Verdict);
}

/** Resolves to the verdict that a quorum shares, or to null if there is none in time. */
export async function agreeOnVerdict(
  member: EpochMember,
  own: { readonly verdict: Verdict; readonly count: number },
  calls: Pick<PeerCalls, 'call'>,
  signal: AbortSignal,
): Promise<Verdict | null> {
  if (!verdicts.has(member)) verdicts.set(member, own.verdict);
  const { self, peers, descriptor, genesis } = member;
  const request = encode({ epoch: genesis.epoch.number, count: own.count } satisfies Question);
  const quorum = quorumOf(descriptor, genesis.epoch);
  const voters: Record<Verdict, NodeId[]> = { restored: [], rejected: [] };
  const outcome = Promise.withResolvers<Verdict | null>();
  const vote = (id: NodeId, verdict: Verdict): void => {
    voters[verdict].push(id);
    if (quorum.isMetBy(voters[verdict])) outcome.resolve(verdict);
  };
  const over = new AbortController();
  const ask = async (peer: NodeId): Promise<void> => {
    while (!over.signal.aborted) {
      const answer = await calls.call(peer, VERDICT_TOPIC, request).then(fromUtf8, fallbackIf(isHyperSyncError, ''));
      if (answer === 'restored' || answer === 'rejected') return vote(peer, answer);
      await new Promise((resolve) => setTimeout(resolve, POLL_MS).unref());
    }
  };

  const giveUp = (): void => outcome.resolve(null);
  const timer = setTimeout(giveUp, signal.aborted ? 0 : WAIT_MS);
  signal.addEventListener('abort', giveUp, { signal: over.signal });
  vote(self, verdicts.get(member)!);
  for (const peer of peers) ask(peer).catch(outcome.reject);
  try {
    return await outcome.promise;
  } finally {
    over.abort();
    clearTimeout(timer);
  }
}
