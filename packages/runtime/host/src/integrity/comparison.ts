import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import type { NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import { Store, type Checkpoint } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { faultModelOf, includesHonestMember, majorityClaim } from '../epoch/fault-model.ts';
import { intervalFor } from '../primitives/repeat-interval.ts';
import type { Checkpointed } from '../runner/node-state.ts';
import { currentCheckpoints, currentMember, isStateLoaded, pause } from './context.ts';
import type { IntegrityContext } from './context.ts';
import type { DigestExchange, Round } from './digest-exchange.ts';
import { UnconfirmedCheckpoints } from './unconfirmed-checkpoints.ts';

const TICK_MS = 500;
/**
 * The time between comparisons in a small cluster. After a start or a finding, the interval begins at one tick and
 * grows to this value.
 */
const INTERVAL_MS = 20_000;

type Verdict = 'agrees' | 'differs' | 'undecided';

/**
 * Compares this node's state with that of the other members: the heads at each checkpoint, and the digests in between.
 * Each node judges only itself, and only by a majority, so no single peer can stop it. A diverged member may take its
 * checkpoints at other positions, so a checkpoint that no peer confirms leads to a comparison of digests.
 *
 * Under a crash-tolerant mechanism, a member that is behind trusts the checkpoint of any one peer. A node therefore
 * gives its checkpoint to the mechanism and to peers only once a peer has the same checkpoint, or no peer contradicts
 * it. There are two exceptions: the oldest checkpoint is released when more wait than the memory plan allows, and all
 * are released when the node leaves their epoch or has no loaded state.
 */
export class Comparison {
  readonly #onFailed = backgroundErrorHandler('Comparing the state');
  readonly #context: IntegrityContext;
  readonly #exchange: DigestExchange;
  readonly #onDiverged: (problem: string) => void;
  readonly #unconfirmed: UnconfirmedCheckpoints;
  #intervalMs = TICK_MS;
  #dueAt = 0;
  #isComparing = false;
  /** The head of the last checkpoint on which a majority agreed with this node. */
  #agreedHead = '';
  /** When a majority last agreed with this node, in ms since the Unix epoch; null if none has yet. */
  agreedAt: number | null = null;

  constructor(context: IntegrityContext, exchange: DigestExchange, onDiverged: (problem: string) => void) {
    this.#context = context;
    this.#unconfirmed = new UnconfirmedCheckpoints(context.plan.unconfirmedCheckpoints);
    this.#exchange = exchange;
    this.#onDiverged = onDiverged;
  }

  async run(): Promise<void> {
    const { signal } = this.#context;
    while (await pause(TICK_MS, signal)) this.#tick();
  }

  /** Collects the members' digests, and judges this node by them. */
  async compareDigests(member: EpochMember): Promise<Round> {
    const { self, findings } = this.#context;
    const round = await this.#exchange.collect(member);
    if (member !== currentMember(this.#context) || !isStateLoaded(this.#context)) return round;
    const verdict = this.#judgeAndAct(member, round, round.digests);
    const own = round.digests.get(self);
    const others = [...round.digests].filter(([, digest]) => own !== undefined && digest !== own).map(([id]) => id);
    if (verdict === 'agrees') findings.resolve(({ kind }) => kind === 'dispute');
    if (verdict === 'undecided' && others.length > 0) {
      const problem = `${differsFrom(self, round)} ${quoted(others)}, and no majority says which is right.`;
      findings.add({ kind: 'dispute', file: null, problem });
    }
    if (!findings.has('dispute')) this.#unconfirmed.releaseUpTo(round);
    return round;
  }

  /** Compares a new checkpoint with those of the peers. Resolves when its descriptor may go to the mechanism. */
  async onCheckpoint(checkpoint: Checkpoint): Promise<void> {
    const member = currentMember(this.#context);
    if (member === null || member.peers.length === 0) return;
    const released = this.#unconfirmed.add(checkpoint);
    this.#exchangeLists(member);
    this.compareCheckpoints();
    if (member.descriptor.faults.model === 'crash') await released;
  }

  /** Whether peers may fetch a blob. Under crash faults, the head of an unconfirmed checkpoint is withheld. */
  mayServe(hash: string): boolean {
    return !this.#unconfirmed.hasHead(hash) || currentMember(this.#context)?.descriptor.faults.model !== 'crash';
  }

  /** Compares this node's checkpoints with those that its peers have listed, back to the newest with a verdict. */
  compareCheckpoints(): void {
    const member = currentMember(this.#context);
    const checkpointed = currentCheckpoints(this.#context);
    if (member === null || checkpointed === null || !isStateLoaded(this.#context)) return;
    const own = checkpointed.log.recent.filter(({ epoch }) => epoch === member.genesis.epoch.number);
    for (const checkpoint of own.toReversed())
      if (this.#compareCheckpoint(member, checkpoint, checkpointed) !== 'undecided') return;
  }

  /** Makes the next comparisons frequent again. */
  compareSoon(): void {
    this.#intervalMs = TICK_MS;
    this.#dueAt = 0;
    this.#agreedHead = '';
  }

  #compareCheckpoint(member: EpochMember, checkpoint: Checkpoint, { transfer }: Checkpointed): Verdict {
    const { hash } = checkpoint.head;
    if (hash === this.#agreedHead) return 'agrees';
    const heads = new Map<NodeId, string>();
    for (const [id, listed] of transfer.listed) {
      const theirs = listed.find(({ epoch, index }) => epoch === checkpoint.epoch && index === checkpoint.index);
      if (theirs !== undefined) heads.set(id, theirs.head.hash);
    }
    const isConfirmed = includesHonestMember(
      faultModelOf(member.descriptor, member.genesis.epoch),
      ({ id }) => heads.get(id) === hash,
    );
    const verdict = this.#judgeAndAct(member, checkpoint, heads.set(member.self, hash));
    if (verdict === 'agrees' || (verdict === 'undecided' && isConfirmed)) this.#unconfirmed.releaseUpTo(checkpoint);
    if (verdict !== 'agrees') return verdict;
    this.#agreedHead = hash;
    // A cluster that takes checkpoints often needs no digests, so the next comparison of digests is postponed.
    if (this.#intervalMs === INTERVAL_MS && !this.#context.findings.has('dispute')) this.#scheduleNext(member);
    return verdict;
  }

  /**
   * Compares this node's hash with that of a majority, and acts on the verdict: agreement closes an earlier finding of
   * divergence, and a difference starts the repair.
   */
  #judgeAndAct(member: EpochMember, position: LogPosition, claims: ReadonlyMap<NodeId, string>): Verdict {
    const { self, findings, epochs } = this.#context;
    const majority = majorityClaim(faultModelOf(member.descriptor, member.genesis.epoch), claims);
    if (majority === null || !claims.has(self)) return 'undecided';
    if (majority === claims.get(self)) {
      this.agreedAt = Date.now();
      if (findings.resolve(({ kind }) => kind === 'divergence')) epochs().resetRestarts();
      return 'agrees';
    }
    const others = [...claims].filter(([, claim]) => claim === majority).map(([id]) => id);
    this.#onDiverged(`${differsFrom(self, position)} a majority: ${quoted(others)}.`);
    return 'differs';
  }

  #tick(): void {
    const member = currentMember(this.#context);
    const checkpointed = currentCheckpoints(this.#context);
    if (member === null || checkpointed === null || !isStateLoaded(this.#context)) {
      this.#unconfirmed.releaseAll();
      return this.compareSoon();
    }
    // Release the checkpoints of earlier epochs, which are no longer compared.
    this.#unconfirmed.releaseUpTo({ epoch: member.genesis.epoch.number, index: 0 });
    const { size, lastReleased } = this.#unconfirmed;
    // A member that is behind needs the checkpoint whose descriptor the mechanism has.
    if (size > 0 && lastReleased !== null) checkpointed.log.pin(lastReleased.head.hash);
    if (size > 0) this.#exchangeLists(member);
    if (this.#isComparing || member.peers.length === 0) return;
    const isOverdue = this.#unconfirmed.takeOverdue();
    if (!isOverdue && performance.now() < this.#dueAt) return;
    this.#intervalMs = Math.min(2 * this.#intervalMs, INTERVAL_MS);
    this.#scheduleNext(member);
    this.#exchangeLists(member);
    // The digest of an application's own state machine costs as much as a snapshot.
    if (member.state.machine instanceof Store || isOverdue) void this.#compareInBackground(member);
  }

  #scheduleNext(member: EpochMember): void {
    this.#dueAt = performance.now() + intervalFor(member.peers.length, this.#intervalMs);
  }

  async #compareInBackground(member: EpochMember): Promise<void> {
    this.#isComparing = true;
    await this.compareDigests(member).catch(this.#onFailed);
    this.#isComparing = false;
  }

  /**
   * Sends this node's list of checkpoints to the peers, and asks for theirs.
   */
  #exchangeLists(member: EpochMember): void {
    const epochs = this.#context.epochs();
    for (const peer of member.peers) {
      if (isStateLoaded(this.#context)) epochs.send(peer, { t: 'checkpoints', checkpoints: epochs.state.checkpoints });
      epochs.send(peer, { t: 'want-checkpoints' });
    }
  }
}

function differsFrom(self: NodeId, { epoch, index }: LogPosition): string {
  return `The state of node "${self}" after log entry ${index} of epoch ${epoch} differs from that of`;
}

function quoted(ids: readonly NodeId[]): string {
  return ids
    .map((id) => `"${id}"`)
    .sort()
    .join(', ');
}
