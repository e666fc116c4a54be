import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import {
  compareBallots,
  mayDecide,
  type Ballot,
  type Ending,
  type Vote,
  type VoteRequest,
} from '../lifecycle/ballots.ts';

/** An ending that a proposer tries to get chosen with one ballot. */
export interface Proposal {
  readonly epoch: Epoch;
  readonly lost: readonly NodeId[];
  readonly ballot: Ballot;
  readonly ending: Ending;
}

/** Resolves to a member's vote after the request, or to null if it does not answer. */
type Ask = (member: NodeId, request: VoteRequest) => Promise<Vote | null>;

type RoundResult =
  | { readonly kind: 'chosen'; readonly ending: Ending }
  /** The next attempt must use a higher round than this one. */
  | { readonly kind: 'failed'; readonly round: number };

/** Runs both phases of Paxos with one ballot. The chosen ending may be that of an earlier proposal. */
export async function runBallot(proposal: Proposal, ask: Ask): Promise<RoundResult> {
  const promises = await collectVotes('prepare', proposal, ask);
  if (promises.granted === null) return { kind: 'failed', round: promises.round };

  const earlier = promises.granted.flatMap(({ accepted }) => accepted ?? []);
  const { ending } = earlier.sort((a, b) => compareBallots(a.ballot, b.ballot)).at(-1) ?? proposal;
  const { granted, round } = await collectVotes('accept', { ...proposal, ending }, ask);
  return granted === null ? { kind: 'failed', round } : { kind: 'chosen', ending };
}

/** Resolves as soon as enough members have granted the request, so that a member that hangs causes no delay. */
async function collectVotes(
  step: VoteRequest['step'],
  { epoch, lost, ballot, ending }: Proposal,
  ask: Ask,
): Promise<{ readonly granted: readonly Vote[] | null; readonly round: number }> {
  const granted = new Map<NodeId, Vote>();
  const isEnough = (): boolean => mayDecide(epoch, [...granted.keys()], lost);
  const enough = Promise.withResolvers<void>();
  let { round } = ballot;
  const asked = epoch.members.map(async ({ id }) => {
    const vote = await ask(id, { step, epoch: epoch.number, ballot, ending });
    if (vote === null) return;
    round = Math.max(round, vote.promised.round);
    if (compareBallots(vote.promised, ballot) === 0) granted.set(id, vote);
    if (isEnough()) enough.resolve();
  });
  await Promise.race([enough.promise, Promise.all(asked)]);
  return { granted: isEnough() ? [...granted.values()] : null, round };
}
