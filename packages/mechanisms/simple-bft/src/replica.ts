import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  Status,
  Token,
} from '@hypersync/interface';
import type { SignedBatch } from '@hypersync/consensus-kit';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { reportMisbehaviour, emitSealed } from '@hypersync/governance';
import { fetchMissing } from './catch-up.ts';
import { compact, installDownload, snapshotSigned } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage } from './messages.ts';
import { nextTimerDeadline, runTimers, iterationTimeout, sendStatus } from './timers.ts';
import { proposalSigned } from './proposing.ts';
import { receive, onVerdict } from './receiving.ts';
import { restore } from './restoring.ts';
import { makeSetup, State } from './state.ts';
import { countOwnVotes, relayCertificate, voteSigned } from './voting.ts';
import type { VoteKind } from './vote.ts';

/** A Simplex replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
export class Replica implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  readonly #s: State;

  private constructor(state: State) {
    this.#s = state;
  }

  static create(init: MechanismInit, image: DurableImage): Replica {
    return new Replica(new State(makeSetup(init, image), init.now));
  }

  step(now: Micros, inputs: readonly Input<'total-order'>[]): Effects<'total-order'> {
    const s = this.#s;
    s.now = Math.max(s.now, now);
    s.delivered = false;
    if (!s.started) restore(s);
    installDownload(s);
    for (const input of s.guard.inTurn(s.now, inputs, () => s.malformed++)) this.#take(input);
    reportMisbehaviour(s, !s.broken);
    s.requestTracker.expire(s.fx, s.now);
    runTimers(s);
    relayCertificate(s);
    fetchMissing(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
    s.reads.advance(s);
    // The next block is at least an iteration away, so further operations lose little by sharing the next bundle.
    if (s.bundledIn < s.iteration || s.workSince === null) s.requestTracker.flush(s.fx, s.authenticator);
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
        return countOwnVotes(s);
      case 'verified':
        return onVerdict(s, s.authenticator.verified(input.token, input.valid));
      case 'signed':
        return this.#signed(input.token, input.signature);
      case 'compact':
        return compact(s, input.index, input.state);
      case 'suspicion':
        return s.unreachable.report(s.now, input.node, input.phi);
      case 'time':
      case 'transfer': // Simple BFT does not use these inputs.
      case 'reconfigure':
      case 'clock':
        return;
    }
  }

  #signed(token: Token, signature: Uint8Array): void {
    const s = this.#s;
    const statement = s.authenticator.signed(s.fx, token, signature);
    if (statement === null) return;
    const bundle = s.requestTracker.signed(statement);
    if (bundle !== null) return this.#broadcastBundle(bundle);
    if (snapshotSigned(s, statement)) return;
    voteSigned(s, statement);
    proposalSigned(s, statement);
  }

  /** Broadcasts a bundle of local clients' operations, because any member may be the next leader. */
  #broadcastBundle(bundle: SignedBatch): void {
    const s = this.#s;
    if (!s.pool.add(bundle, s.ledger)) return;
    s.bundledIn = s.iteration;
    s.fx.send('all', encodeMessage({ t: 'bundles', bundles: [bundle] }, s.setup.table), {
      lane: 'bulk',
      after: s.bootToken,
    });
  }

  nextDeadline(): Micros | null {
    const s = this.#s;
    if (!s.started) return s.now;
    const times = [
      nextTimerDeadline(s),
      s.requestTracker.nextDeadline(),
      s.reads.nextDeadline(),
      s.fetch?.until ?? null,
      s.relay?.at ?? null,
      s.heartbeatAt,
    ];
    if (s.compaction.isComplete) times.push(s.now);
    return Math.min(...times.filter((time) => time !== null));
  }

  status(): Status<'total-order'> {
    const s = this.#s;
    const leader = s.leaderOf(s.iteration);
    const { ledger, chain, compaction } = s;
    return {
      role: leader === s.setup.self ? 'leader' : 'replica',
      leader,
      term: s.iteration,
      position: ledger.index === 0 ? null : { class: 'total-order', epoch: s.setup.epoch, index: ledger.index },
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
        dropped: s.authenticator.dropped + s.malformed,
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
    const s = this.#s;
    const heights = [s.iteration - 1, s.iteration];
    return heights.flatMap((height) =>
      s.votes.votesOf(s.setup.self, height).map(({ vote }) => ({ height, vote: vote.kind })),
    );
  }

  /** Returns the notarized blocks above the finalized tip. Used by invariant checks. */
  notarized(): readonly { readonly height: number; readonly key: string }[] {
    const { chain } = this.#s;
    const all = chain.certificatesAbove(chain.tip.height).filter(({ kind }) => kind === 'notarize');
    return all.map(({ height, key }) => ({ height, key }));
  }

  fingerprint(): Uint8Array {
    return this.#s.fingerprint();
  }

  clone(): Replica {
    return new Replica(this.#s.clone());
  }
}
