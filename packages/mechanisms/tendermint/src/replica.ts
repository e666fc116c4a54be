import type {
  ConsensusMechanism,
  DurableImage,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
} from '@hypersync/interface';
import { hashKey, type Signed, type SignedBatch } from '@hypersync/consensus-kit';
import { QuorumReplica, type CheckedMessage } from '@hypersync/consensus-kit/replica';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { emitSealed, type AuditEntry } from '@hypersync/governance';
import { countOwnVotes, voteSigned } from './rounds/voting.ts';
import { fetchMissing } from './catch-up.ts';
import { snapshots } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage, type Message } from './messages.ts';
import { nextTimerDeadline, runTimers, sendStatus } from './rounds/timers.ts';
import { proposalSigned } from './rounds/proposing.ts';
import { receive, onChecked } from './receiving.ts';
import { restore } from './restoring.ts';
import { makeSetup, State } from './state.ts';
import type { Vote } from './chain/vote.ts';

interface Observation {
  /** The round of the last commit in the log. */
  readonly decidedRound: number;
  /** Whether this round's proposal carries a proof of lock. */
  readonly isReproposed: boolean;
  /** Reported offenses, as `culprit/offence`. */
  readonly charges: ReadonlySet<string>;
  readonly skips: number;
  /** Index and hex digest of each snapshot that this node has taken. */
  readonly snapshots: readonly { readonly index: number; readonly digest: string }[];
}

/** A Tendermint replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
export class Replica extends QuorumReplica<State, Message> implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  protected readonly snapshots = snapshots;

  static create(init: MechanismInit, image: DurableImage): Replica {
    return new Replica(new State(makeSetup(init, image), init.now));
  }

  protected restore(): void {
    restore(this.state);
  }

  protected onMessage(from: NodeId, bytes: Uint8Array): void {
    receive(this.state, from, bytes);
  }

  protected onChecked(checked: CheckedMessage<Message>): void {
    onChecked(this.state, checked);
  }

  protected onBundleSigned(bundle: SignedBatch): void {
    const s = this.state;
    if (s.pool.add(bundle, s.ledger))
      s.broadcastBundle(encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.table));
  }

  protected onStatementSigned(statement: Signed): void {
    voteSigned(this.state, statement);
    proposalSigned(this.state, statement);
  }

  protected onDurable(): void {
    countOwnVotes(this.state);
  }

  protected override take(input: Input<'total-order'>): void {
    const s = this.state;
    if (input.t === 'clock') s.clock.set(s.now, input.earliest, input.latest);
    else super.take(input);
  }

  protected advance(): void {
    const s = this.state;
    this.#runHeights();
    fetchMissing(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
    s.guard.tick(s.now);
    s.emitReports();
  }

  /** Runs the current height with its buffered messages, and repeats for as long as that decides a height. */
  #runHeights(): void {
    const s = this.state;
    let height: number;
    do {
      ({ height } = s.instance);
      for (const { from, bytes } of s.early.take(height)) receive(s, from, bytes);
      runTimers(s);
    } while (height !== s.instance.height);
  }

  protected deadlines(): (Micros | null)[] {
    const s = this.state;
    return [nextTimerDeadline(s), s.fetch?.until ?? null, s.heartbeatAt];
  }

  status(): Status<'total-order'> {
    const s = this.state;
    const { instance: i, ledger, chain, compaction } = s;
    const proposer: NodeId = i.proposer(i.round);
    const validatorRole = proposer === s.setup.self ? 'proposer' : 'validator';
    return {
      role: chain.validators.has(s.setup.self) ? validatorRole : 'observer',
      leader: proposer,
      term: i.height,
      position: s.position,
      ready: s.started && !s.broken && ledger.sealed === null,
      detail: {
        rotatesLeader: true,
        height: i.height,
        round: i.round,
        step: i.step,
        lockedRound: i.locked.round,
        validRound: i.valid.round,
        decidedHeight: chain.height,
        decidedId: chain.key,
        blockTime: chain.time,
        validators: chain.validators.table.size,
        weights: chain.validators.weights,
        members: s.setup.table.size,
        convicted: chain.convicted.join(','),
        logBlocks: s.log.size,
        checkpointIndex: compaction.stableIndex,
        quarantined: s.guard.quarantined(s.now).join(','),
        undecidedBundles: s.pool.size,
        pending: s.requestTracker.pending,
        ...s.reads.counts,
        dropped: s.authenticator.dropped + s.refused,
        sealed: ledger.sealed !== null,
        broken: s.broken,
      },
    };
  }

  /** Returns internal state for the simulator's coverage counters and invariant checks. */
  observe(): Observation {
    const { instance: i, log, reported, skips, compaction } = this.state;
    return {
      decidedRound: log.entries.at(-1)?.commit.round ?? 0,
      isReproposed: (i.proposals.get(i.round)?.polRound ?? -1) >= 0,
      charges: reported,
      skips,
      snapshots: compaction.ownClaims.map(({ index, digest }) => ({ index, digest: hashKey(digest) })),
    };
  }

  /** Returns the guard's audit trail, oldest first. Convictions include their proof. */
  auditTrail(): readonly AuditEntry[] {
    return this.state.guard.auditTrail();
  }

  /** Returns this node's durable votes at the current height. Used by invariant checks. */
  ownVotes(): readonly Vote[] {
    const { instance: i, setup } = this.state;
    return [...i.votes.all()].filter(({ voter }) => voter === setup.self).map(({ vote }) => vote);
  }

  clone(): Replica {
    return new Replica(this.state.clone());
  }
}
