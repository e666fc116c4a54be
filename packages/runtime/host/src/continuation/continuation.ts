import { codes, HyperSyncError, isHyperSyncError, type Random } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId, VersionVector } from '@hypersync/interface';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { Epoch, Genesis, WriterMarks } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { isContinuable } from '../epoch/lineage.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import { LEARN_MS, OUTBID_MS, TAKE_OVER_MS } from '../lifecycle/timeouts.ts';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { Acceptor } from './acceptor.ts';
import { endingFor, genesisAfter } from './continued-genesis.ts';
import {
  decodeFrontierReply,
  decodeFrontierRequest,
  encodeFrontierReply,
  encodeFrontierRequest,
  isHandedOver,
  type FrontierReply,
  type FrontierRequest,
} from './handover.ts';
import { runBallot } from './proposer.ts';
import {
  castVote,
  decodeVote,
  decodeVoteRequest,
  encodeVote,
  encodeVoteRequest,
  isSeal,
  SEAL,
  type Ending,
  type Vote,
  type VoteRequest,
} from '../lifecycle/ballots.ts';

const VOTE_TOPIC = 'end-epoch';
const FRONTIER_TOPIC = 'frontier';

const onTakeOverFailed = bestEffortErrorHandler('Finishing a change of epoch');

export interface ContinuationDeps {
  readonly self: NodeId;
  readonly storage: Pick<NodeStorage, 'readVote' | 'writeVote'>;
  readonly calls: PeerCalls;
  readonly notifier: ChangeNotifier;
  readonly random: Random;
  /** Returns the node's member in the current epoch; null if it has none, or no longer takes part. */
  readonly member: () => EpochMember | null;
  /** Whether a reachable peer does not take part. Such a peer may have forgotten its vote and its writes. */
  readonly isInactive: (peer: NodeId) => boolean;
  readonly marks: () => WriterMarks;
  readonly enter: (genesis: Genesis) => void;
}

/** A request to end the current epoch. */
export interface EndRequest {
  /** The epoch that should continue it, or null to seal it. */
  readonly next: Epoch | null;
  readonly lost: readonly NodeId[];
  /** The deadline, in `performance.now()` time. */
  readonly until: number;
}

/**
 * The result of a request to end an epoch. `continued` means that the node is entering the next epoch, which may differ
 * from the requested epoch.
 */
export type EndResult = 'continued' | 'seal' | 'not-handed-over' | 'no-majority';

/**
 * Lets a majority start the next epoch under a mechanism that has no consensus of its own. The members decide by Paxos
 * whether the epoch is continued, and with which genesis, or sealed. Clients' writes go on meanwhile, except at members
 * that leave.
 */
export class Continuation {
  /** The last epoch that this node has learned from a vote, even if this node is not a member of it. */
  chosen: Genesis | null = null;
  readonly #deps: ContinuationDeps;
  #acceptor: Acceptor | null = null;
  #takeOver: NodeJS.Timeout | undefined;

  constructor(deps: ContinuationDeps) {
    this.#deps = deps;
    deps.calls.serve(VOTE_TOPIC, async (bytes) => encodeVote(await this.#onVoteRequest(decodeVoteRequest(bytes))));
    deps.calls.serve(FRONTIER_TOPIC, async (bytes) =>
      encodeFrontierReply(await this.#onFrontierRequest(decodeFrontierRequest(bytes))),
    );
  }

  /** Puts the stored vote in force. Call it before the node takes writes. */
  async start(): Promise<void> {
    const member = this.#deps.member();
    if (member !== null && isContinuable(member)) await this.#update(member.genesis.epoch.number, (vote) => vote);
  }

  /** Stops the timer after the node has ended. Resolves when nothing here uses the data directory any more. */
  async stop(): Promise<void> {
    await this.#acceptor?.idle();
    clearTimeout(this.#takeOver);
  }

  /**
   * Has the members decide how the epoch of `member` ends. If `next` drops members, it is proposed only after a member
   * that stays has the state and all writes of those that leave. The writes of lost members are not waited for.
   */
  async decide(member: EpochMember, request: EndRequest): Promise<EndResult> {
    const { next, lost, until } = request;
    if (next === null) return this.#propose(member, SEAL, request);

    const { number: epoch, members } = member.genesis.epoch;
    const ids = members.map(({ id }) => id).filter((id) => !lost.includes(id));
    const staying = ids.filter((id) => next.members.some((other) => other.id === id));
    const leaving = ids.filter((id) => !staying.includes(id));
    const ask = (id: NodeId, { leaves }: { leaves: boolean }): Promise<FrontierReply | null> =>
      this.#askFrontier(id, { epoch, leaves });
    while (staying.length < members.length && !(await isHandedOver(leaving, staying, ask))) {
      if (await this.#pauseUnlessOver(member)) return 'continued';
      if (performance.now() >= until) return 'not-handed-over';
    }
    return this.#propose(member, endingFor(member, next, this.#deps.marks()), request);
  }

  /** Whether these members are in the epoch and have fetched its state. */
  async haveState(ids: readonly NodeId[], epoch: number): Promise<boolean> {
    return (await Promise.all(ids.map((id) => this.frontierOf(id, epoch)))).every((frontier) => frontier !== null);
  }

  /** Resolves to the writes that a member has, or to null unless it is in the epoch and has fetched its state. */
  async frontierOf(id: NodeId, epoch: number): Promise<VersionVector | null> {
    const reply = await this.#askFrontier(id, { epoch, leaves: false });
    return reply === 'joining' ? null : reply;
  }

  /** Runs ballots with rising rounds until an ending is chosen, the epoch is over or the deadline has passed. */
  async #propose(member: EpochMember, ending: Ending, { lost, until }: EndRequest): Promise<EndResult> {
    const { epoch } = member.genesis;
    let highestRound = 0;
    while (this.#deps.member() === member) {
      if (performance.now() >= until) return 'no-majority';
      // The proposer promises its ballot first, so that it never uses a ballot twice, even across a restart.
      const { promised: ballot } = await this.#update(epoch.number, (vote) => ({
        ...vote,
        promised: { round: Math.max(highestRound, vote.promised.round) + 1, proposer: member.self },
      }));
      const result = await runBallot({ epoch, lost, ballot, ending }, this.#askVote);
      if (result.kind === 'chosen') {
        await this.#announce(epoch, { step: 'learn', epoch: epoch.number, ballot, ending: result.ending });
        return isSeal(result.ending) ? 'seal' : 'continued';
      }
      highestRound = result.round;
      await this.#pauseUnlessOver(member);
    }
    return 'continued';
  }

  /**
   * Tells all members the decision. This node learns it last, because it then disconnects from the members that leave.
   */
  async #announce({ members }: Epoch, decision: VoteRequest): Promise<void> {
    const { self, notifier } = this.#deps;
    const unanswered = new Set(members.map(({ id }) => id).filter((id) => id !== self));
    for (const id of unanswered)
      void this.#askVote(id, decision).then(() => {
        unanswered.delete(id);
        notifier.notify();
      });
    await notifier.until(() => unanswered.size === 0, LEARN_MS);
    await this.#askVote(self, decision);
  }

  /**
   * Pauses before the next attempt. The pause is random, so that two proposers stop outbidding each other. Resolves to
   * whether the epoch is over.
   */
  #pauseUnlessOver(member: EpochMember): Promise<boolean> {
    const { notifier, random } = this.#deps;
    return notifier.until(() => this.#deps.member() !== member, OUTBID_MS + random.bytes(1)[0]!);
  }

  readonly #askVote = (id: NodeId, request: VoteRequest): Promise<Vote | null> =>
    answerOrNull(
      id === this.#deps.self
        ? this.#onVoteRequest(request)
        : this.#call(id, VOTE_TOPIC, encodeVoteRequest(request)).then(decodeVote),
    );

  #askFrontier(id: NodeId, request: FrontierRequest): Promise<FrontierReply | null> {
    return answerOrNull(
      id === this.#deps.self
        ? this.#onFrontierRequest(request)
        : this.#call(id, FRONTIER_TOPIC, encodeFrontierRequest(request)).then(decodeFrontierReply),
    );
  }

  async #call(id: NodeId, topic: string, bytes: Uint8Array): Promise<Uint8Array> {
    if (this.#deps.isInactive(id)) throw new HyperSyncError(codes.nodeNotRunning, `Node "${id}" does not take part.`);
    return this.#deps.calls.call(id, topic, bytes);
  }

  async #onVoteRequest(request: VoteRequest): Promise<Vote> {
    const { step, epoch, ending } = request;
    const next = isSeal(ending) ? null : genesisAfter(this.#acceptorOf(epoch).member.genesis, ending);
    // A leaving member accepts writes again if the epoch is to be sealed. A seal hands over all writes by itself, and
    // it may never be carried out.
    const resumes = step === 'learn' && next === null;
    const vote = await this.#update(epoch, (old) =>
      resumes && old.isLeaving ? { ...old, isLeaving: false } : castVote(old, request),
    );
    if (step === 'learn' && next !== null) {
      this.chosen = next;
      this.#deps.enter(next);
    }
    return vote;
  }

  async #onFrontierRequest({ epoch, leaves }: FrontierRequest): Promise<FrontierReply> {
    const { member } = this.#acceptorOf(epoch);
    if (leaves) {
      await this.#update(epoch, (vote) => (vote.isLeaving ? vote : { ...vote, isLeaving: true }));
      await member.fence?.idle();
    }
    if (!leaves && member.isCatchingUp) return 'joining';
    return (await member.readFrontier()) ?? 'joining';
  }

  /**
   * Changes this member's vote durably. While the vote leaves a change of epoch unfinished, each call restarts the
   * timer after which this member proposes by itself.
   */
  async #update(epoch: number, change: (vote: Vote) => Vote): Promise<Vote> {
    const acceptor = this.#acceptorOf(epoch);
    const vote = await acceptor.update(change);
    if (acceptor === this.#acceptor) clearTimeout(this.#takeOver);
    const isUnfinished = vote.isLeaving || (vote.accepted !== null && !isSeal(vote.accepted.ending));
    if (isUnfinished) this.#scheduleTakeOver(acceptor.member);
    return vote;
  }

  /**
   * Schedules a ballot in case the proposer has failed. Proposing an unchanged epoch either completes an earlier
   * proposal, or lets a leaving member write again.
   */
  #scheduleTakeOver(member: EpochMember): void {
    if (this.#deps.member() !== member) return;
    const takeOver = (): void => {
      const next = unchangedEpoch(member.genesis, member.genesis.epoch.number + 1);
      this.#scheduleTakeOver(member);
      this.decide(member, { next, lost: [], until: performance.now() + LEARN_MS }).catch(onTakeOverFailed);
    };
    this.#takeOver = setTimeout(takeOver, TAKE_OVER_MS).unref();
  }

  /** @throws HS-2315 unless the node takes part in this epoch. */
  #acceptorOf(epoch: number): Acceptor {
    const member = this.#deps.member();
    if (member?.genesis.epoch.number !== epoch || !isContinuable(member))
      throw new HyperSyncError(codes.staleEpoch, `Node "${this.#deps.self}" does not take part in epoch ${epoch}.`);
    if (this.#acceptor?.member !== member) this.#acceptor = new Acceptor(member, this.#deps.storage);
    return this.#acceptor;
  }
}

/** Resolves to a member's answer, or to null if the member fails or sends a malformed reply. */
async function answerOrNull<T>(answer: Promise<T>): Promise<T | null> {
  try {
    return await answer;
  } catch (thrown) {
    if (isHyperSyncError(thrown) || thrown instanceof RangeError) return null;
    throw thrown;
  }
}
