import { noEffects, type Effects, type Input, type MechanismInit, type Micros } from '@hypersync/interface';
import { AntiEntropyTimer, type AntiEntropyPauses } from '../convergence/anti-entropy-timer.ts';
import { DigestTargets } from '../convergence/digest-targets.ts';
import { Pause } from '../convergence/pause.ts';
import { equalVectors, type Vector } from '../convergence/version-vector.ts';
import { LeaderlessMember, type Leaderless, type Loaded, type LocalReplica } from './member.ts';

/** A replica that can spread the merge of a peer's state over several steps. */
export interface MergingReplica<G extends Leaderless> extends LocalReplica<G> {
  readonly config: AntiEntropyPauses;
  readonly isJoining: boolean;
  /** Whether a merge is under way. Until it ends, the state matches no vector and must not be used. */
  readonly isMerging: boolean;
  enterEpoch(): void;
  /** Does one step's share of the merge, if there is a merge. */
  continueMerge(): void;
}

/**
 * A member that finds out from periodic digests that it is behind, and catches up by merging a peer's state. A large
 * merge would exceed the time limit of one step, so it takes several steps, during which all inputs wait.
 */
export abstract class MergingMember<
  G extends Leaderless,
  Replica extends MergingReplica<G>,
  Message,
  Write,
> extends LeaderlessMember<G, Replica, Message, Write> {
  protected readonly timer: AntiEntropyTimer;
  protected readonly targets: DigestTargets;
  protected readonly pause = new Pause<G>();

  protected constructor(init: MechanismInit, loaded: Loaded<Replica, Write>) {
    super(init, loaded);
    this.timer = new AntiEntropyTimer(init.now, this.replica.config);
    this.targets = new DigestTargets(this.writers.peers);
  }

  /** The matrix clock. Row k is the latest known version vector of writer k. */
  protected abstract get matrix(): readonly Vector[];

  /** Sends a digest. The receiver sends no digest back if this one is marked as `answered`. */
  protected abstract sendDigest(to: number | 'all', options: { readonly answered: boolean }): void;

  /** Returns the time at which the first of the protocol's own timers expires, or infinity if none is running. */
  protected abstract protocolDeadline(): Micros;

  override step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    const { replica, pause } = this;
    replica.continueMerge();
    if (replica.isMerging) {
      pause.hold(now, inputs);
      return noEffects();
    }
    this.enterEpoch();
    // Any input can start a merge, and the inputs after it then wait.
    for (const input of pause.release(inputs)) {
      if (replica.isMerging) pause.hold(now, [input]);
      else this.take(now, input);
    }
    if (replica.isMerging) pause.hold(now);
    else this.advance(now);
    return this.finishStep(now);
  }

  protected get isJoining(): boolean {
    return this.replica.isJoining;
  }

  protected enterEpoch(): void {
    this.replica.enterEpoch();
  }

  protected announceFreeze(): void {
    this.sendDigest('all', { answered: false });
  }

  /** Sends the digests of an anti-entropy round, if a round is due. */
  protected sendPeriodicDigests(now: Micros): void {
    const { matrix, vector } = this;
    const { peers } = this.writers;
    const lagging = this.needsAllPeers ? peers : peers.filter((peer) => !equalVectors(matrix[peer]!, vector));
    const { awaited } = this.salvage;
    if (!this.timer.digestDue(now, lagging.length + awaited.length > 0, this.prng)) return;
    for (const peer of awaited) this.sendDigest(peer, { answered: false });
    for (const peer of this.targets.takeRound(lagging, this.prng)) this.sendDigest(peer, { answered: false });
  }

  nextDeadline(): Micros | null {
    if (this.replica.isMerging) return this.pause.deadline;
    const digests = this.writers.peers.length > 0 ? this.timer.deadline : Infinity;
    const next = Math.min(digests, this.protocolDeadline());
    return next === Infinity ? null : next;
  }
}
