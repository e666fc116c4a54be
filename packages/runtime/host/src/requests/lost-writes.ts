/** @file Finds out whether a causal session, or the context of a read, names a write that can never arrive. */
import { codes, HyperSyncError } from '@hypersync/base';
import { writerId, type NodeId, type SessionToken, type VersionVector, type Writer } from '@hypersync/interface';
import { withDeadline } from '@hypersync/network';
import type { EpochMember } from '../member/epoch-member.ts';
import { countIn, includesWrites, lineageOf } from '../epoch/lineage.ts';

/** The longest that a request waits for the members' frontiers before it is tried again. */
const SURVEY_MS = 1000;

/** Resolves to the writes that a member has, or to null unless it answers from this epoch and has the state. */
export type AskFrontier = (member: NodeId, epoch: number) => Promise<VersionVector | null>;

/** The writers of an epoch by their IDs, and the first epoch of its lineage. */
interface EpochWriters {
  readonly epoch: number;
  readonly since: number;
  readonly writers: ReadonlyMap<string, Writer>;
}

/** The frontiers of all members of an epoch. */
interface Survey {
  readonly epoch: number;
  readonly own: VersionVector;
  readonly all: readonly VersionVector[];
}

/** What is known of a request whose context is ahead of this member. */
interface WaitingContext {
  /** The first survey after the request arrived. */
  readonly survey: Survey;
  /** Whether this member has since been seen with every write of that survey. */
  readonly isCaughtUp: boolean;
}

/**
 * Detects requests that wait for a lost write. A session's write is lost if every member lacks it when asked after the
 * request has arrived. Frontiers only grow, and a member that has lost its data or is catching up gives no answer.
 * While any member is silent, nothing is concluded, because it may have the write.
 */
export class LostWrites {
  readonly #ask: AskFrontier;
  readonly #contexts = new WeakMap<object, WaitingContext>();
  #writers: EpochWriters | null = null;
  #latest: Survey | null = null;
  #running: Promise<unknown> = Promise.resolve();
  /** The survey that starts when the running one has ended. All requests that wait meanwhile share it. */
  #queued: Promise<Survey | null> | null = null;

  constructor(ask: AskFrontier) {
    this.#ask = ask;
  }

  /**
   * Checks a session against the last survey, without asking the members. An earlier survey is conclusive only for
   * retired writers, which cannot write again.
   *
   * @throws HS-2063 if the session names a lost write.
   */
  checkKnown(member: EpochMember, after: SessionToken): void {
    const { epoch: number, since, writers } = this.#writersOf(member);
    if (after.epoch < since || after.epoch > number) return;
    const named = Object.keys(after.seen).filter((id) => countIn(after.seen, id) > 0);
    if (named.some((id) => !writers.has(id))) throw sessionLost(member);
    if (this.#latest?.epoch !== number) return;
    const retired = named.filter((id) => writers.get(id)!.isRetired);
    if (isLost(after.seen, retired, this.#latest)) throw sessionLost(member);
  }

  /**
   * Asks the members about a session that has had to wait.
   *
   * @throws HS-2063 if it names a lost write, or an epoch that this cluster has not had.
   */
  async check(member: EpochMember, after: SessionToken): Promise<void> {
    const { number } = member.genesis.epoch;
    if (after.epoch < this.#writersOf(member).since) return;
    const survey = await withDeadline(this.#nextSurvey(member), SURVEY_MS, () => null);
    if (survey?.epoch !== number) return;
    if (after.epoch > number || isLost(after.seen, Object.keys(after.seen), survey)) throw sessionLost(member);
  }

  /**
   * Asks the members about a request that the mechanism has rejected because its context is ahead. Only the mechanism
   * can read a context. But if it still rejects the request once this member has all that the members had after the
   * request arrived, then nobody has the write. The request must not be attempted again before this resolves.
   *
   * @throws HS-2063 if the context names a lost write.
   */
  async checkContext(member: EpochMember, request: object): Promise<void> {
    const { number } = member.genesis.epoch;
    const known = this.#contexts.get(request);
    const earlier = known?.survey.epoch === number ? known : undefined;
    if (earlier?.isCaughtUp === true) throw contextLost(member);
    const latest = await withDeadline(this.#nextSurvey(member), SURVEY_MS, () => null);
    if (latest?.epoch !== number) return;
    const survey = earlier?.survey ?? latest;
    this.#contexts.set(request, { survey, isCaughtUp: survey.all.every((one) => includesWrites(latest.own, one)) });
  }

  #writersOf({ genesis }: EpochMember): EpochWriters {
    if (this.#writers?.epoch === genesis.epoch.number) return this.#writers;
    const lineage = lineageOf(genesis);
    const writers = new Map(lineage.writers.map((writer) => [writerId(lineage, writer), writer]));
    this.#writers = { epoch: genesis.epoch.number, since: lineage.since, writers };
    return this.#writers;
  }

  #nextSurvey(member: EpochMember): Promise<Survey | null> {
    this.#queued ??= this.#running.then(() => {
      this.#queued = null;
      const survey = this.#survey(member);
      this.#running = Promise.allSettled([survey]);
      return survey;
    });
    return this.#queued;
  }

  /** Asks every member for its frontier. Returns null unless all of them answer. */
  async #survey({ self, peers, genesis }: EpochMember): Promise<Survey | null> {
    const { number: epoch } = genesis.epoch;
    const theirs = await Promise.all(peers.map((id) => this.#ask(id, epoch)));
    if (!theirs.every((frontier) => frontier !== null)) return null;
    // This member is asked last, because its step wakes the waiting requests, which would otherwise ask again without a
    // pause.
    const own = await this.#ask(self, epoch);
    if (own === null) return null;
    this.#latest = { epoch, own, all: [own, ...theirs] };
    return this.#latest;
  }
}

/**
 * Whether the members lack a write of these writers. The result is false until this member has the session's other
 * writes, so that a client which starts a new session here loses no more than it must.
 */
function isLost(seen: VersionVector, writers: readonly string[], { own, all }: Survey): boolean {
  const surviving = (id: string): number =>
    Math.min(countIn(seen, id), Math.max(...all.map((one) => countIn(one, id))));
  const hasSurvivors = Object.keys(seen).every((id) => countIn(own, id) >= surviving(id));
  return hasSurvivors && writers.some((id) => surviving(id) < countIn(seen, id));
}

function sessionLost({ self }: EpochMember): HyperSyncError {
  const message = `The session has seen writes that no member of the cluster of node "${self}" has.`;
  return new HyperSyncError(codes.sessionLost, message, { details: { node: self } });
}

function contextLost({ self }: EpochMember): HyperSyncError {
  const message = `The context has seen writes that no member of the cluster of node "${self}" has.`;
  return new HyperSyncError(codes.sessionLost, message, {
    hint: 'Read the key again, and repeat the request with the context of that read.',
    details: { node: self, reason: 'context' },
  });
}
