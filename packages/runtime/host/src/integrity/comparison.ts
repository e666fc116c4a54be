import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { Checkpoint, CheckpointLog, ReplicatedState } from '@hypersync/state';
import type { Genesis } from '../epoch/epoch.ts';
import { isOldEpoch } from '../epoch/old-rules.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { intervalFor } from '../primitives/repeat-interval.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause, type IntegrityContext } from './context.ts';
import { DigestExchange, type Round } from './digest-exchange.ts';
import { Doubt } from './doubt.ts';
import { HandoverComparison } from './handover-comparison.ts';
import { ResultComparison, type ResultDifference } from './result-comparison.ts';
import type { StateDigests } from './state-digests.ts';
import { isAtOrBefore, UnconfirmedCheckpoints } from './unconfirmed-checkpoints.ts';
import { isConsent, isFinal, isObjection, judge, type Objection, type Verdict } from './verdict.ts';

const TICK_MS = 500;
/**
 * The time between comparisons of the state in a small cluster. After a start or a finding, the interval begins at one
 * tick and grows to this value.
 */
const INTERVAL_MS = { application: 4000, store: 8000 } as const;
/** The share of a member's time that the digests for all members' comparisons may take. A large state waits longer. */
const TIME_SHARE = 0.02;
const END: LogPosition = { epoch: Number.POSITIVE_INFINITY, index: 0 };

/**
 * Compares this node's state with that of the other members: the heads at each checkpoint, the digests in between, and
 * the results of an application's commands. Each node judges only itself. A diverged member may take its checkpoints at
 * other positions, so a checkpoint that no peer confirms leads to a comparison of digests.
 *
 * A member that is behind trusts the checkpoint that it is given. A node therefore gives its checkpoint to the
 * mechanism and to peers only once the members have confirmed the state. Until then, the mechanism keeps its log, and
 * the last confirmed checkpoint stays on disk. Every copy is thus of a confirmed state, and no wrong state gains a
 * second witness.
 */
export class Comparison {
  readonly #onFailed = backgroundErrorHandler('Comparing the state');
  readonly #context: IntegrityContext;
  readonly #digests: StateDigests;
  readonly #exchange: DigestExchange;
  readonly #handover: HandoverComparison;
  readonly #onDiverged: (problem: string) => void;
  readonly #unconfirmed = new UnconfirmedCheckpoints();
  readonly results: ResultComparison;
  readonly doubt: Doubt;
  #intervalMs = TICK_MS;
  #dueAt = 0;
  #resultsDueAt = 0;
  #isComparing = false;
  /** The checkpoints whose record of an earlier process's doubt has been taken over. */
  #adopted: CheckpointLog | null = null;
  /** The head of the last checkpoint on which a majority agreed with this node. */
  #agreedHead = '';
  /** For each state, the last log entry after which the members have confirmed it. */
  readonly #confirmed = new WeakMap<ReplicatedState, number>();
  /** When a majority last agreed with this node, in ms since the Unix epoch; null if none has yet. */
  agreedAt: number | null = null;

  constructor(context: IntegrityContext, digests: StateDigests, onDiverged: (problem: string) => void) {
    this.#context = context;
    this.#digests = digests;
    this.#exchange = new DigestExchange(context, digests);
    this.#handover = new HandoverComparison(context);
    this.#onDiverged = onDiverged;
    this.results = new ResultComparison(context);
    this.doubt = new Doubt(context.findings);
  }

  /** The number of checkpoints that wait for a confirmation. */
  get backlog(): number {
    return this.#unconfirmed.size;
  }

  /** How long this node needs for a digest of its state, in ms. */
  get costMs(): number {
    return this.#digests.costMs;
  }

  async run(afterTick: () => void): Promise<void> {
    const { signal } = this.#context;
    while (await pause(TICK_MS, signal)) {
      this.#tick();
      afterTick();
    }
  }

  /** Whether the members have confirmed a member's state after this log entry or a later one. */
  isConfirmed({ state }: EpochMember, logIndex: number): boolean {
    return (this.#confirmed.get(state) ?? -1) >= logIndex;
  }

  /** Collects the members' digests, and judges this node by them. It waits for all members only if asked to. */
  async compareDigests(member: EpochMember, { waitsForAll = false } = {}): Promise<Round> {
    // A node that must stop serving does not wait for silent members. The next round finds out whose state it takes.
    const isEnough = (verdict: Verdict): boolean =>
      isFinal(verdict) || (verdict.kind === 'contradicted' && !this.doubt.isSevere);
    const round = await this.#exchange.collect(member, (digests) => !waitsForAll && isEnough(judge(member, digests)));
    await this.#actOn(judge(member, round.digests), member, round);
    return round;
  }

  /** Compares the results of an application's latest commands, and judges this node by them. */
  async compareResults(member: EpochMember): Promise<void> {
    const difference = await this.results.compare(member);
    if (difference !== null) this.#object(difference.verdict, member, positionOf(member), difference);
  }

  /**
   * Compares what a sealed member hands over, and resolves to whether it may go on to the next epoch with that. If not,
   * it fetches the majority's genesis, as a member that is behind does. Returns null if no comparison is needed: the
   * built-in store differs only through damage, which a next epoch with a log still finds and repairs.
   */
  compareHandover(member: EpochMember, next: Genesis): Promise<boolean> | null {
    if (!this.#isCompared(member) || (member.state.results === null && next.transferred.kind !== 'keyed')) return null;
    // Agreement confirms nothing about the present state, because the next epoch may start from a backup.
    const object = (verdict: Objection): void =>
      void this.#actOn(verdict, member, positionOf(member)).catch(this.#onFailed);
    return this.#handover.compare(member, next, object);
  }

  /** Compares a new checkpoint with those of the peers. Resolves when the mechanism may have it. */
  onCheckpoint(checkpoint: Checkpoint | LogPosition): Promise<void> {
    const member = currentMember(this.#context);
    if (member === null) return Promise.resolve();
    const released = this.#unconfirmed.add(checkpoint);
    if (!this.#isCompared(member)) this.#confirm(END);
    this.#exchangeLists(member);
    this.compareCheckpoints();
    return released;
  }

  /** Whether peers may fetch a blob. The head of an unconfirmed checkpoint is withheld. */
  mayServe(hash: string): boolean {
    this.#adoptDoubt();
    return !this.#unconfirmed.hasHead(hash);
  }

  /** Compares this node's checkpoints with those that its peers have listed, back to the newest with a verdict. */
  compareCheckpoints(): void {
    const member = currentMember(this.#context);
    const checkpointed = currentCheckpoints(this.#context);
    if (member === null || checkpointed === null || !isStateLoaded(this.#context)) return;
    const own = checkpointed.log.recent.filter(({ epoch }) => epoch === member.genesis.epoch.number);
    // Without a command in between, a checkpoint repeats the confirmed one, whose head must not be withheld.
    const repeated = own.findLast(
      ({ head }) => checkpointed.log.isConfirmed(head) && this.#unconfirmed.hasHead(head.hash),
    );
    if (repeated !== undefined) this.#confirm(repeated);
    for (const checkpoint of own.toReversed()) {
      const { hash } = checkpoint.head;
      if (hash === this.#agreedHead) return;
      const verdict = judge(member, headsAt(checkpoint, checkpointed.transfer.listed).set(member.self, hash));
      // A peer's list may be older than its repair, so only a majority's counts against this node.
      if (!isFinal(verdict) && !isConsent(verdict)) continue;
      this.#actOn(verdict, member, checkpoint).catch(this.#onFailed);
      if (verdict.kind !== 'agrees') return;
      this.#agreedHead = hash;
      // A cluster that takes checkpoints often needs no digests, so the next comparison of digests is postponed.
      if (this.#intervalMs === intervalOf(member) && this.doubt.kind === null) this.#scheduleNext(member);
      return;
    }
  }

  /** Records that this node has started its epoch from another state than a majority. */
  onGenesisDiffers(problem: string): void {
    const epoch = currentMember(this.#context)?.genesis.epoch.number ?? 0;
    this.doubt.raise({ kind: 'differs', others: [] }, { epoch, index: 0 }, problem);
  }

  /** Forgets the checkpoints of a state that is being discarded. */
  onDiscarded(): void {
    this.#unconfirmed.drop(() => true);
    this.#compareSoon();
  }

  async #actOn(verdict: Verdict, member: EpochMember, position: LogPosition): Promise<void> {
    if (isObjection(verdict)) {
      // Looking for the first result that differs takes a moment, for which a known doubt need not wait.
      const isNew = member.state.results !== null && this.doubt.kind !== verdict.kind;
      return this.#object(verdict, member, position, isNew ? await this.results.compare(member) : null);
    }
    if (!isConsent(verdict) || !this.#isCurrent(member)) return;
    if (verdict.kind === 'agrees') this.agreedAt = Date.now();
    this.#confirmed.set(member.state, Math.max(position.index, this.#confirmed.get(member.state) ?? 0));
    this.#confirm(position);
    const { kind } = this.doubt;
    if ((kind !== 'differs' && verdict.kind !== 'agrees') || !this.doubt.endAt(position)) return;
    if (kind !== 'differs') this.results.skipTo(member.state, member.state.applied);
    // An application's code that has differed once may do so again, so its repairs keep their backoff.
    else if (member.state.results === null) this.#context.epochs().resetRestarts();
  }

  #object(verdict: Objection, member: EpochMember, position: LogPosition, first: ResultDifference | null): void {
    if (!this.#isCurrent(member)) return;
    const problem = describeObjection(verdict, member, position, first);
    this.doubt.raise(verdict, { epoch: position.epoch, index: position.index }, problem);
    if (verdict.kind === 'differs') return this.#onDiverged(problem);
    const log = currentCheckpoints(this.#context)?.log;
    // No state can be confirmed until corrected code has replayed the log, which must start from a confirmed one.
    if (verdict.kind === 'contradicted' && log?.latest != null && this.#unconfirmed.hasHead(log.latest.head.hash))
      log.forgetLatest().catch(this.#onFailed);
  }

  /** Releases the checkpoints up to a position. */
  #confirm(position: LogPosition): void {
    this.#adoptDoubt();
    this.#unconfirmed.releaseUpTo(position);
    const log = this.#context.epochs().state.checkpointed?.log;
    const confirmed = log?.recent.findLast((checkpoint) => isAtOrBefore(checkpoint, position));
    if (confirmed !== undefined) log?.confirm(confirmed);
    this.#recordDoubt();
  }

  /** Keeps an overdue checkpoint unconfirmed across a restart. */
  #recordDoubt(): void {
    this.#context.epochs().state.checkpointed?.log.setDoubted(this.#unconfirmed.hasOverdue).catch(this.#onFailed);
  }

  #adoptDoubt(): void {
    const log = this.#context.epochs().state.checkpointed?.log;
    if (log === undefined || log === this.#adopted) return;
    this.#adopted = log;
    if (!log.isDoubted || log.latest === null) return;
    void this.#unconfirmed.add(log.latest, 0);
    this.#unconfirmed.takeOverdue();
  }

  #isCurrent(member: EpochMember): boolean {
    return member === currentMember(this.#context) && isStateLoaded(this.#context);
  }

  /** Whether there is anybody to compare with. In an old epoch, a peer may be unable to compare a state in memory. */
  #isCompared({ peers, kind, genesis }: EpochMember): boolean {
    return (
      peers.length > 0 && kind.hasLog && (!isOldEpoch(genesis.epoch) || currentCheckpoints(this.#context) !== null)
    );
  }

  /** Makes the next comparisons frequent again. */
  #compareSoon(): void {
    this.#intervalMs = TICK_MS;
    this.#dueAt = 0;
    this.#agreedHead = '';
  }

  #tick(): void {
    const member = currentMember(this.#context);
    if (member === null || !isStateLoaded(this.#context)) return this.#compareSoon();
    if (!this.#isCompared(member)) {
      this.doubt.endAt(END);
      return this.#confirm(END);
    }
    this.#adoptDoubt();
    // The checkpoints of earlier epochs are no longer compared, and the last of them may be this epoch's first.
    this.#unconfirmed.drop(({ epoch }) => epoch < member.genesis.epoch.number);
    if (this.#unconfirmed.size > 0) this.#exchangeLists(member);
    if (this.#isComparing) return;
    const isDue = this.#unconfirmed.takeOverdue() || performance.now() >= this.#dueAt;
    this.#recordDoubt();
    if (isDue) {
      this.#intervalMs = Math.min(2 * this.#intervalMs, intervalOf(member));
      this.#scheduleNext(member);
      this.#exchangeLists(member);
    }
    const areResultsDue = member.state.results !== null && performance.now() >= this.#resultsDueAt;
    if (areResultsDue) this.#resultsDueAt = performance.now() + intervalFor(member.peers.length, TICK_MS) - TICK_MS / 2;
    if (isDue || areResultsDue) void this.#compareInBackground(member, isDue, areResultsDue);
  }

  #scheduleNext({ peers }: EpochMember): void {
    const affordableMs = ((peers.length + 1) * this.costMs) / TIME_SHARE;
    const intervalMs = intervalFor(peers.length, this.#intervalMs);
    // A member that serves nothing has the time.
    this.#dueAt = performance.now() + (this.doubt.isSevere ? intervalMs : Math.max(intervalMs, affordableMs));
  }

  async #compareInBackground(member: EpochMember, digests: boolean, results: boolean): Promise<void> {
    this.#isComparing = true;
    await Promise.all([results && this.compareResults(member), digests && this.compareDigests(member)]).catch(
      this.#onFailed,
    );
    this.#isComparing = false;
  }

  /** Sends this node's list of checkpoints to the peers, and asks for theirs. */
  #exchangeLists(member: EpochMember): void {
    const epochs = this.#context.epochs();
    if (currentCheckpoints(this.#context) === null) return;
    for (const peer of member.peers) {
      if (isStateLoaded(this.#context)) epochs.send(peer, { t: 'checkpoints', checkpoints: epochs.state.checkpoints });
      epochs.send(peer, { t: 'want-checkpoints' });
    }
  }
}

/** Returns the heads that the peers have listed at a position. */
export function headsAt(
  position: LogPosition,
  listed: ReadonlyMap<NodeId, readonly Checkpoint[]>,
): Map<NodeId, string> {
  const heads = new Map<NodeId, string>();
  for (const [id, checkpoints] of listed) {
    const theirs = checkpoints.find(({ epoch, index }) => epoch === position.epoch && index === position.index);
    if (theirs !== undefined) heads.set(id, theirs.head.hash);
  }
  return heads;
}

const intervalOf = ({ state }: EpochMember): number => INTERVAL_MS[state.results === null ? 'store' : 'application'];

const positionOf = ({ genesis, state }: EpochMember): LogPosition => ({
  epoch: genesis.epoch.number,
  index: state.logIndex,
});

const APPLICATION_ADVICE =
  "Check that the application's state machine is deterministic, and that changed rules have a new version.";

function describeObjection(
  { kind, others }: Objection,
  { self, state }: EpochMember,
  { epoch, index }: LogPosition,
  first: ResultDifference | null,
): string {
  const names = others.map((id) => `"${id}"`).join(', ');
  const whose = kind === 'differs' ? `a majority: ${names}` : `${names}, and no majority says which is right`;
  const difference =
    first === null
      ? `The state of node "${self}" after log entry ${index} of epoch ${epoch} differs from that of ${whose}.`
      : `From command ${first.index} of epoch ${epoch} on, the results of node "${self}" differ from those of ${whose}.`;
  return state.results === null ? difference : `${difference} ${APPLICATION_ADVICE}`;
}
