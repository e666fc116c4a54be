import { codes, HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { Application, GEOMETRY } from '@hypersync/state';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Comparison } from './comparison.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';
import { carriesDispute } from './handover-comparison.ts';

/** After its application has differed, a node has each answer confirmed until this many results have agreed. */
const PROBATION_RESULTS = 1000;
/** A state whose digest takes longer is compared only on schedule. */
const CHEAP_MS = 50;
/** How long a start or a change of epoch waits for a comparison. */
const COMPARE_MS = 1000;

/**
 * Keeps a state that may be wrong away from clients and from the next epoch.
 *
 * - A node whose state differs from a majority's answers nothing until the members have confirmed its repair.
 * - In a dispute, a node answers no reads. Writes go on, so that the absent members can still decide by the log.
 * - Code that has differed once may differ again with the next command. So after a repair, as in a dispute, a node with
 *   an application's state machine holds each answer back until the members have confirmed it.
 */
export class Safeguard {
  readonly #context: IntegrityContext;
  readonly #comparison: Comparison;
  /** The value of `agreedCount` at which the probation ends. */
  #trustedFrom = 0;
  /** The comparison that reads on probation wait for. */
  #round: Promise<unknown> | null = null;

  constructor(context: IntegrityContext, comparison: Comparison) {
    this.#context = context;
    this.#comparison = comparison;
  }

  startProbation(): void {
    this.#trustedFrom = this.#comparison.results.agreedCount + PROBATION_RESULTS;
  }

  /** Returns why a request must wait or go to another member, or null. */
  refusalOf(what: string): string | null {
    const { doubt, backlog } = this.#comparison;
    if (doubt.kind === null) return null;
    if (doubt.isSevere || what !== 'propose') return doubt.problem;
    // The mechanism keeps the log of every unconfirmed checkpoint in memory.
    const bytesEach = currentCheckpoints(this.#context)?.persistence.interval.bytes ?? Number.MAX_SAFE_INTEGER;
    return backlog * bytesEach > this.#context.plan.unconfirmedCheckpoints * GEOMETRY.bytes ? doubt.problem : null;
  }

  /**
   * Returns what an answer from the member's present state must wait for, or null. It rejects with HS-2059 if the
   * members do not confirm the answer.
   *
   * @param decision The index of a write's decision; null for a read.
   */
  confirm(member: EpochMember, decision: number | null): Promise<void> | null {
    const { doubt, results } = this.#comparison;
    if (doubt.kind === null && results.agreedCount >= this.#trustedFrom) return null;
    if (member.state.results === null || !member.kind.hasLog || member.peers.length === 0) return null;
    const confirming = decision === null ? this.#confirmState(member) : results.confirms(member, decision);
    return confirming.then((isConfirmed) => {
      if (isConfirmed) return;
      const what = decision === null ? 'its state' : 'the result of the write, which has taken effect';
      const message = `Node "${member.self}" has differed from other members, and they have not confirmed ${what}.`;
      throw new HyperSyncError(codes.noQuorum, message, { hint: "Use another member, and see this node's findings." });
    });
  }

  /** Compares an application's state now, as far as that is quick. */
  async compareApplication(): Promise<void> {
    const compared = new AbortController();
    const comparing = this.#compare(this.#comparison.costMs < CHEAP_MS);
    await Promise.race([comparing, pause(COMPARE_MS, compared.signal)]).finally(() => compared.abort());
  }

  /** Compares all of an application's state now, however long that takes. */
  compareWholeApplication(): Promise<void> {
    return this.#compare(true);
  }

  /** @throws HS-2053 if the next epoch would start from two states, of which its new members could copy either. */
  async requireOneState(next: Epoch): Promise<void> {
    await this.compareApplication();
    const { doubt } = this.#comparison;
    const { self, epochs } = this.#context;
    const isAbsent = (peer: NodeId): boolean => !epochs().peers.some(({ id, connected }) => id === peer && connected);
    if (!carriesDispute(next, self, doubt.rivals, currentMember(this.#context)?.peers.filter(isAbsent) ?? [])) return;
    throw new HyperSyncError(
      codes.migrationNotPossible,
      `${doubt.problem} Start the members that are down, or remove all members but those whose state you keep.`,
    );
  }

  async #compare(withDigests: boolean): Promise<void> {
    const member = currentMember(this.#context);
    if (member?.state.results == null || !member.kind.hasLog || !isStateLoaded(this.#context)) return;
    const comparison = this.#comparison;
    await Promise.all([comparison.compareResults(member), withDigests && comparison.compareDigests(member)]);
  }

  async #confirmState(member: EpochMember): Promise<boolean> {
    const comparison = this.#comparison;
    const { logIndex, isBetweenEntries, machine } = member.state;
    const generationOf = (): number | null => (machine instanceof Application ? machine.generation : null);
    const generation = generationOf();
    const isConfirmed = (): boolean => comparison.isConfirmed(member, logIndex + Number(!isBetweenEntries));
    // A comparison that is under way may be at an earlier position, so there is a second attempt.
    for (let attempts = 0; attempts < 2 && !isConfirmed(); attempts++)
      await (this.#round ??= comparison.compareDigests(member).finally(() => (this.#round = null)));
    // The members' agreement with a state that has been replaced since says nothing about the answer.
    return isConfirmed() && generationOf() === generation;
  }
}
