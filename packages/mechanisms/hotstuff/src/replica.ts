import type { Signed, SignedBatch } from '@hypersync/consensus-kit';
import { QuorumReplica, type CheckedMessage } from '@hypersync/consensus-kit/replica';
import type {
  ConsensusMechanism,
  DurableImage,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
} from '@hypersync/interface';
import { emitSealed } from '@hypersync/governance';
import type { FullBlock } from './chain/block.ts';
import type { QuorumCertificate } from './chain/certificate.ts';
import { fetchMissing } from './catch-up.ts';
import { snapshots } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage, type SignedVote } from './messages.ts';
import { heartbeat, nextPacemakerDeadline, runPacemaker, recordTimeout, timeoutSigned } from './pacemaker.ts';
import { takeBundle, wantMissing } from './payload.ts';
import { proposalSigned } from './proposing.ts';
import { receive, onChecked } from './receiving.ts';
import { restore } from './restoring.ts';
import type { SafetyRecord } from './safety.ts';
import { makeState, type InboxEntry, type State } from './state.ts';
import { onSuspicion, voteOnProposal, recordVote, sendVote, takeSignature } from './voting.ts';

interface Observation {
  readonly votes: readonly SignedVote[];
  readonly safety: SafetyRecord;
  readonly timedOutRound: number;
  /** Each peer's latest timeout. */
  readonly timeouts: readonly { readonly signer: NodeId; readonly round: number }[];
  /** Rounds of the committed tip and of the rest of its commit chain. */
  readonly commitment: readonly number[] | null;
  readonly highQc: QuorumCertificate;
  readonly blocks: Iterable<FullBlock>;
}

/** A HotStuff replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
export class Replica extends QuorumReplica<State, InboxEntry> implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  protected readonly snapshots = snapshots;

  /** @param leaders Replaces the leader schedule in scripted tests. */
  static create(init: MechanismInit, image: DurableImage, leaders?: (round: number) => NodeId): Replica {
    return new Replica(makeState(init, image, leaders));
  }

  protected restore(): void {
    restore(this.state);
  }

  protected onMessage(from: NodeId, bytes: Uint8Array): void {
    receive(this.state, from, bytes);
  }

  protected onChecked(checked: CheckedMessage<InboxEntry>): void {
    onChecked(this.state, checked);
  }

  protected onBundleSigned(bundle: SignedBatch): void {
    this.state.early = [...this.state.early, bundle];
    this.#broadcastBundles();
  }

  protected onStatementSigned(signed: Signed): void {
    const s = this.state;
    const pending = takeSignature(s, signed);
    if (pending === null) return;
    const { statement } = pending;
    if (statement.kind === 'proposal') proposalSigned(s, statement, pending);
    else if (statement.kind === 'vote') sendVote(s, statement, pending);
    else timeoutSigned(s, statement.round, pending);
    this.#countOwn();
  }

  protected onDurable(): void {
    this.#broadcastBundles();
    this.#countOwn();
  }

  /**
   * Counts our own votes and timeouts that are durable. Otherwise a certificate could contain a vote that we forget in
   * a crash.
   */
  #countOwn(): void {
    const s = this.state;
    for (const [key, { statement, token, signature }] of s.pendingStatements) {
      if (signature === null || token > s.fx.durable) continue;
      s.pendingStatements.delete(key);
      if (statement.kind === 'vote') recordVote(s, s.setup.self, { vote: statement, signature });
      else if (statement.kind === 'timeout') {
        recordTimeout(s, statement.round, { signer: s.setup.self, highRound: statement.highRound, signature });
      }
    }
  }

  /**
   * Broadcasts local clients' bundles, because any member may be the next leader. It waits until the run number
   * is durable, or a restart could reuse their identifiers.
   */
  #broadcastBundles(): void {
    const s = this.state;
    if (s.bootToken > s.fx.durable) return;
    for (const bundle of s.early) {
      takeBundle(s, bundle);
      s.fx.send('all', encodeMessage({ t: 'batch', bundles: [bundle] }, s.setup.table), { lane: 'bulk' });
    }
    s.early = [];
  }

  protected override take(input: Input<'total-order'>): void {
    if (input.t === 'suspicion') onSuspicion(this.state, input.node, input.phi);
    else super.take(input);
  }

  protected advance(): void {
    const s = this.state;
    voteOnProposal(s);
    runPacemaker(s);
    wantMissing(s);
    fetchMissing(s);
    heartbeat(s);
    emitSealed(s);
    s.emitReports();
  }

  protected deadlines(): (Micros | null)[] {
    const s = this.state;
    return [nextPacemakerDeadline(s), s.fetch?.until ?? null, s.want?.until ?? null, s.heartbeatAt];
  }

  status(): Status<'total-order'> {
    const s = this.state;
    const { ledger, tree, compaction, safety, setup } = s;
    const leader = s.leaderOf(s.round);
    return {
      role: leader === setup.self ? 'leader' : 'replica',
      leader,
      term: s.round,
      position: s.position,
      ready: s.started && !s.isHalted,
      detail: {
        rotatesLeader: true,
        round: s.round,
        chainLength: setup.config.chainLength,
        committedRound: tree.tip.round,
        committedHeight: tree.tip.height,
        committedId: tree.tip.key,
        highQcRound: s.highQc.round,
        lastVotedRound: safety.record.lastVotedRound,
        preferredRound: safety.record.preferredRound,
        skippedLeaders: s.schedule.skippedIn(s.round).join(' '),
        resting: s.workSince === null,
        logBlocks: tree.log.length,
        openBlocks: tree.size,
        checkpointIndex: compaction.stableIndex,
        undecidedBundles: s.pool.size,
        pending: s.requestTracker.pending,
        ...s.reads.counts,
        quarantined: s.guard.quarantined(s.now).length,
        quarantinedMembers: s.guard.quarantined(s.now).join(','),
        proven: new Set(s.guard.provenEvidence().map(({ culprit }) => culprit)).size,
        convicted: s.guard.convictions.map(({ member }) => member).join(' '),
        dropped: s.authenticator.dropped + s.refused,
        sealed: ledger.sealed !== null,
        broken: s.broken,
      },
    };
  }

  /** False until the first step, which restores the persistent state. */
  get isStarted(): boolean {
    return this.state.started;
  }

  /** Returns internal state for invariant checks. */
  observe(): Observation {
    const { votes, commitment, timedOutRound, highQc, tree, round, safety, setup } = this.state;
    return {
      votes: [round - 2, round - 1, round].flatMap((r) => votes.voteOf(setup.self, r) ?? []),
      safety: safety.record,
      timedOutRound,
      timeouts: setup.table.ids.flatMap((id) => (id === setup.self ? [] : (votes.timeoutOf(id) ?? []))),
      commitment: commitment === null ? null : [tree.tip.round, ...commitment.above.map(({ block }) => block.round)],
      highQc,
      blocks: tree.blocks,
    };
  }

  clone(): Replica {
    return new Replica(this.state.clone());
  }
}
