import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
  Token,
} from '@hypersync/interface';
import { emitSealed } from '@hypersync/governance';
import type { FullBlock } from './chain/block.ts';
import type { QuorumCertificate } from './chain/certificate.ts';
import { fetchMissing } from './catch-up.ts';
import { compact, installDownload, snapshotSigned } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage, type SignedVote } from './messages.ts';
import { heartbeat, nextPacemakerDeadline, runPacemaker, recordTimeout, timeoutSigned } from './pacemaker.ts';
import { takeBundle, wantMissing } from './payload.ts';
import { proposalSigned } from './proposing.ts';
import { receive, onVerdict } from './receiving.ts';
import { restore } from './restoring.ts';
import type { SafetyRecord } from './safety.ts';
import { makeState, type State } from './state.ts';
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
export class Replica implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  readonly #s: State;

  private constructor(state: State) {
    this.#s = state;
  }

  /** @param leaders Replaces the leader schedule in scripted tests. */
  static create(init: MechanismInit, image: DurableImage, leaders?: (round: number) => NodeId): Replica {
    return new Replica(makeState(init, image, leaders));
  }

  step(now: Micros, inputs: readonly Input<'total-order'>[]): Effects<'total-order'> {
    const s = this.#s;
    s.now = Math.max(s.now, now);
    s.delivered = false;
    restore(s);
    installDownload(s);
    for (const input of s.guard.inTurn(s.now, inputs, () => s.malformed++)) this.#take(input);
    s.requestTracker.expire(s.fx, s.now);
    voteOnProposal(s);
    runPacemaker(s);
    wantMissing(s);
    fetchMissing(s);
    heartbeat(s);
    emitSealed(s);
    for (const report of s.guard.takeReports()) s.fx.evidence(report);
    s.reads.advance(s);
    s.requestTracker.flush(s.fx, s.authenticator);
    return s.fx.take();
  }

  #take(input: Input<'total-order'>): void {
    const s = this.#s;
    switch (input.t) {
      case 'message':
        return receive(s, input.from, input.bytes);
      case 'read':
        return s.reads.accept(s, input);
      case 'propose':
      case 'stop':
        return s.requestTracker.accept(s.fx, s.now, input, s.ledger);
      case 'durable':
        s.fx.noteDurable(input.token);
        this.#broadcastBundles();
        return this.#countOwn();
      case 'verified':
        return onVerdict(s, s.authenticator.verified(input.token, input.valid));
      case 'signed':
        return this.#signed(input.token, input.signature);
      case 'compact':
        return compact(s, input.index, input.state);
      case 'transfer':
      case 'reconfigure':
        s.fx.open(input.ticket);
        return s.fx.reject(input.ticket, 'unsupported');
      case 'suspicion':
        return onSuspicion(s, input.node, input.phi);
      case 'time':
      case 'clock':
        return;
    }
  }

  #signed(token: Token, signature: Uint8Array): void {
    const s = this.#s;
    const signed = s.authenticator.signed(s.fx, token, signature);
    if (signed === null) return;
    const bundle = s.requestTracker.signed(signed);
    if (bundle !== null) {
      s.early = [...s.early, bundle];
      return this.#broadcastBundles();
    }
    if (snapshotSigned(s, signed)) return;
    const pending = takeSignature(s, signed);
    if (pending === null) return;
    const { statement } = pending;
    if (statement.kind === 'proposal') proposalSigned(s, statement, pending);
    else if (statement.kind === 'vote') sendVote(s, statement, pending);
    else timeoutSigned(s, statement.round, pending);
    this.#countOwn();
  }

  /**
   * Counts our own votes and timeouts that are durable. Otherwise a certificate could contain one that we forget in a
   * crash.
   */
  #countOwn(): void {
    const s = this.#s;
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
   * Broadcasts local clients' bundles, because any member may be the next leader. It waits until the incarnation number
   * is durable, or a restart could reuse their identifiers.
   */
  #broadcastBundles(): void {
    const s = this.#s;
    if (s.bootToken > s.fx.durable) return;
    for (const bundle of s.early) {
      takeBundle(s, bundle);
      s.fx.send('all', encodeMessage({ t: 'batch', bundles: [bundle] }, s.setup.table), { lane: 'bulk' });
    }
    s.early = [];
  }

  nextDeadline(): Micros | null {
    const s = this.#s;
    if (s.stored !== null) return s.now;
    const times = [
      nextPacemakerDeadline(s),
      s.requestTracker.nextDeadline(),
      s.reads.nextDeadline(),
      s.fetch?.until ?? null,
      s.want?.until ?? null,
      s.heartbeatAt,
    ];
    if (s.compaction.isComplete) times.push(s.now);
    return Math.min(...times.filter((time) => time !== null));
  }

  status(): Status<'total-order'> {
    const s = this.#s;
    const { ledger, tree, compaction, safety, setup } = s;
    const leader = s.leaderOf(s.round);
    return {
      role: leader === setup.self ? 'leader' : 'replica',
      leader,
      term: s.round,
      position: ledger.index === 0 ? null : { class: 'total-order', epoch: setup.epoch, index: ledger.index },
      ready: s.stored === null && !s.isHalted,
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
        dropped: s.authenticator.dropped + s.malformed,
        sealed: ledger.sealed !== null,
        broken: s.broken,
      },
    };
  }

  /** False until the first step, which restores the persistent state. */
  get isStarted(): boolean {
    return this.#s.stored === null;
  }

  /** Returns internal state for invariant checks. */
  observe(): Observation {
    const { votes, commitment, timedOutRound, highQc, tree, round, safety, setup } = this.#s;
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

  fingerprint(): Uint8Array {
    return this.#s.fingerprint();
  }

  clone(): Replica {
    return new Replica(this.#s.clone());
  }
}
