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
import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import { runHeartbeat } from '@hypersync/consensus-kit/heartbeat';
import { emitSealed, type AuditEntry } from '@hypersync/governance';
import { countOwnVotes, voteSigned } from './rounds/voting.ts';
import { fetchMissing } from './catch-up.ts';
import { compact, installDownload, snapshotSigned } from './checkpointing.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { encodeMessage } from './messages.ts';
import { nextTimerDeadline, runTimers, sendStatus } from './rounds/timers.ts';
import { proposalSigned } from './rounds/proposing.ts';
import { receive, onVerdict } from './receiving.ts';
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
    for (const input of s.guard.inTurn(s.now, inputs, () => s.dropped++)) this.#take(input);
    s.requestTracker.expire(s.fx, s.now);
    this.#decideOn();
    fetchMissing(s);
    runHeartbeat(s, sendStatus);
    emitSealed(s);
    s.guard.tick(s.now);
    for (const suspicion of s.guard.takeReports()) s.fx.evidence(suspicion);
    s.reads.advance(s);
    s.requestTracker.flush(s.fx, s.authenticator);
    return s.fx.take();
  }

  /** Runs the current height with its buffered messages, and repeats for as long as that decides a height. */
  #decideOn(): void {
    const s = this.#s;
    let height = -1;
    while (height !== s.instance.height) {
      ({ height } = s.instance);
      for (const { from, bytes } of s.early.take(height)) receive(s, from, bytes);
      runTimers(s);
    }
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
      case 'transfer':
      case 'reconfigure':
        s.fx.open(input.ticket);
        return s.fx.reject(input.ticket, 'unsupported');
      case 'compact':
        return compact(s, input.index, input.state);
      case 'clock':
        return s.clock.set(s.now, input.earliest, input.latest);
      case 'suspicion':
        return s.unreachable.report(s.now, input.node, input.phi);
      case 'time':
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

  /** Broadcasts a bundle of local clients' operations, because any validator may be the next proposer. */
  #broadcastBundle(bundle: SignedBatch): void {
    const s = this.#s;
    if (!s.pool.add(bundle, s.ledger)) return;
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
      s.heartbeatAt,
    ];
    if (s.compaction.isComplete) times.push(s.now);
    return Math.min(...times.filter((time) => time !== null));
  }

  status(): Status<'total-order'> {
    const s = this.#s;
    const { instance: i, ledger, chain, compaction } = s;
    const proposer: NodeId = i.proposer(i.round);
    return {
      role: chain.validators.has(s.setup.self) ? (proposer === s.setup.self ? 'proposer' : 'validator') : 'observer',
      leader: proposer,
      term: i.height,
      position: ledger.index === 0 ? null : { class: 'total-order', epoch: s.setup.epoch, index: ledger.index },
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
        dropped: s.authenticator.dropped + s.dropped,
        sealed: ledger.sealed !== null,
        broken: s.broken,
      },
    };
  }

  /** Returns internal state for the simulator's coverage counters and invariant checks. */
  observe(): Observation {
    const { instance: i, log, reported, skips, compaction } = this.#s;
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
    return this.#s.guard.auditTrail();
  }

  /** Returns this node's durable votes at the current height. Used by invariant checks. */
  ownVotes(): readonly Vote[] {
    const { instance: i, setup } = this.#s;
    return [...i.votes.all()].filter(({ voter }) => voter === setup.self).map(({ vote }) => vote);
  }

  fingerprint(): Uint8Array {
    return this.#s.fingerprint();
  }

  clone(): Replica {
    return new Replica(this.#s.clone());
  }
}
