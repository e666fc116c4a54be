import type { ConsensusMechanism, DurableImage, MechanismInit, Micros, NodeId, Status } from '@hypersync/interface';
import type { Signed, SignedBatch } from '@hypersync/consensus-kit';
import { QuorumReplica, type CheckedMessage } from '@hypersync/consensus-kit/replica';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { reportMisbehaviour, emitSealed } from '@hypersync/governance';
import { fetchMissing } from './catch-up.ts';
import { snapshots } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage } from './messages.ts';
import { nextTimerDeadline, runTimers, iterationTimeout, sendStatus } from './timers.ts';
import { proposalSigned, voteOnProposal } from './proposing.ts';
import { receive, onChecked } from './receiving.ts';
import { restore } from './restoring.ts';
import { makeSetup, State, type InboxEntry } from './state.ts';
import { countOwnVotes, relayCertificate, voteSigned } from './voting.ts';
import type { VoteKind } from './vote.ts';

/** A Simplex replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
export class Replica extends QuorumReplica<State, InboxEntry> implements ConsensusMechanism<'total-order'> {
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

  protected onChecked(checked: CheckedMessage<InboxEntry>): void {
    onChecked(this.state, checked);
  }

  protected onBundleSigned(bundle: SignedBatch): void {
    const s = this.state;
    if (!s.pool.add(bundle, s.ledger)) return;
    s.bundledIn = s.iteration;
    s.broadcastBundle(encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.table));
  }

  protected onStatementSigned(statement: Signed): void {
    voteSigned(this.state, statement);
    proposalSigned(this.state, statement);
  }

  protected onDurable(): void {
    countOwnVotes(this.state);
  }

  protected advance(): void {
    const s = this.state;
    reportMisbehaviour(s, !s.broken);
    // The certificates or the snapshot that justify a proposal may arrive after it.
    voteOnProposal(s);
    runTimers(s);
    relayCertificate(s);
    fetchMissing(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
  }

  /** A busy replica signs one bundle in each iteration, because the next block is at least an iteration away. */
  protected override mayBundle(): boolean {
    const s = this.state;
    return s.bundledIn < s.iteration || s.workSince === null;
  }

  protected deadlines(): (Micros | null)[] {
    const s = this.state;
    return [nextTimerDeadline(s), s.fetch?.until ?? null, s.relay?.at ?? null, s.heartbeatAt];
  }

  status(): Status<'total-order'> {
    const s = this.state;
    const leader = s.leaderOf(s.iteration);
    const { ledger, chain, compaction } = s;
    return {
      role: leader === s.setup.self ? 'leader' : 'replica',
      leader,
      term: s.iteration,
      position: s.position,
      ready: s.started && !s.broken && ledger.sealed === null,
      detail: {
        rotatesLeader: true,
        iteration: s.iteration,
        finalizedHeight: chain.tip.height,
        finalizedHash: chain.tip.key,
        notarizedHeight: chain.notarizedHeight,
        resting: s.workSince === null,
        logBlocks: chain.log.length,
        checkpointIndex: compaction.stableIndex,
        undecidedBundles: s.pool.size,
        pending: s.requestTracker.pending,
        ...s.reads.counts,
        dropped: s.authenticator.dropped + s.refused,
        sealed: ledger.sealed !== null,
        broken: s.broken,
        quarantined: s.guard.quarantined(s.now).join(','),
        convicted: s.guard.convictions.map(({ member }) => member).join(','),
        dummies: chain.dummies,
        openBlocks: chain.openBlocks,
        patience: iterationTimeout(s),
      },
    };
  }

  /** Returns this node's votes in the current and previous iterations. Used by invariant checks. */
  ownVotes(): { readonly height: number; readonly vote: VoteKind }[] {
    const s = this.state;
    const heights = [s.iteration - 1, s.iteration];
    return heights.flatMap((height) =>
      s.votes.votesOf(s.setup.self, height).map(({ vote }) => ({ height, vote: vote.kind })),
    );
  }

  /** Returns the notarized blocks above the finalized tip. Used by invariant checks. */
  notarized(): readonly { readonly height: number; readonly key: string }[] {
    const { chain } = this.state;
    const all = chain.certificatesAbove(chain.tip.height).filter(({ kind }) => kind === 'notarize');
    return all.map(({ height, key }) => ({ height, key }));
  }

  clone(): Replica {
    return new Replica(this.state.clone());
  }
}
