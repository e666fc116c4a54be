import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import { emitSealed, reportMisbehaviour } from '@hypersync/governance';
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
import { DESCRIPTOR } from './descriptor.ts';
import { admitRequest, propose, retryIncompleteBatches } from './normal-case.ts';
import { countDurable, flushStep, onStatementSigned } from './outbox.ts';
import { onVerdict, receive } from './receiving.ts';
import { restore } from './recovery/restoring.ts';
import { makeSetup } from './setup.ts';
import { compact, installDownload, snapshotSigned } from './recovery/snapshots.ts';
import { State } from './state.ts';
import { nextTimerDeadline, runTimers } from './timers.ts';
import { bodyDeadline, fetchDeadline, fetchMissing } from './recovery/transfer.ts';
import { isStalled } from './views/pre-vote.ts';
import { advanceResignation, resign, resignationDeadline } from './views/resignation.ts';
import { encodeMessage } from './wire/messages.ts';

type TotalOrderInput = Input<'total-order'>;
type Request = Extract<TotalOrderInput, { t: 'propose' | 'stop' }>;

/** A PBFT replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
export class Replica implements ConsensusMechanism<'total-order'> {
  readonly descriptor = DESCRIPTOR;
  readonly #s: State;

  private constructor(state: State) {
    this.#s = state;
  }

  static create(init: MechanismInit, image: DurableImage): Replica {
    return new Replica(new State(makeSetup(init, image), init.now));
  }

  step(now: Micros, inputs: readonly TotalOrderInput[]): Effects<'total-order'> {
    const s = this.#s;
    s.now = Math.max(s.now, now);
    s.delivered = false;
    if (!s.started) restore(s);
    installDownload(s);
    const deferred: Extract<TotalOrderInput, { t: 'message' }>[] = [];
    for (const input of inputs) {
      if (input.t !== 'message') this.#take(input);
      else if (s.guard.standingOf(s.now, input.from) === 'trusted') receive(s, input.from, input.bytes);
      else deferred.push(input);
    }
    for (const { from, bytes } of deferred) receive(s, from, bytes);
    reportMisbehaviour(s, s.maySign);
    s.requestTracker.expire(s.fx, s.now);
    advanceResignation(s);
    runTimers(s);
    propose(s);
    fetchMissing(s);
    flushStep(s);
    reportMisbehaviour(s, s.maySign);
    emitSealed(s);
    s.reads.advance(s);
    s.requestTracker.flush(s.fx, s.authenticator);
    return s.fx.take();
  }

  #take(input: Exclude<TotalOrderInput, { t: 'message' }>): void {
    const s = this.#s;
    switch (input.t) {
      case 'read':
        return s.reads.accept(s, input);
      case 'propose':
      case 'stop':
        return this.#accept(input);
      case 'durable':
        return countDurable(s, input.token);
      case 'verified':
        return onVerdict(s, s.authenticator.verified(input.token, input.valid));
      case 'signed':
        return this.#signed(input.token, input.signature);
      case 'transfer':
        return resign(s, input);
      case 'reconfigure':
        s.fx.open(input.ticket);
        return s.fx.reject(input.ticket, 'unsupported');
      case 'compact':
        return compact(s, input.index, input.state);
      case 'suspicion':
        return s.unreachable.report(s.now, input.node, input.phi);
      case 'time':
      case 'clock':
        return;
    }
  }

  /** Accepts a client request, or rejects it as `overloaded` if it would only lengthen the queue. */
  #accept(request: Request): void {
    const s = this.#s;
    if (request.t === 'propose' && s.requestTracker.pending >= s.flow.admission && s.ledger.sealed === null) {
      const { session, sequence, op } = request;
      if (s.ledger.indexOf({ kind: 'append', session, sequence, value: op.value }) === null) {
        s.fx.open(request.ticket);
        return s.fx.reject(request.ticket, 'overloaded');
      }
    }
    s.requestTracker.accept(s.fx, s.now, request, s.ledger);
  }

  #signed(token: Token, signature: Uint8Array): void {
    const s = this.#s;
    const statement = s.authenticator.signed(s.fx, token, signature);
    if (statement === null) return;
    const bundle = s.requestTracker.signed(statement);
    if (bundle !== null) return this.#broadcastRequest(bundle);
    if (!snapshotSigned(s, statement)) onStatementSigned(s, statement);
  }

  /** Broadcasts a bundle of local clients' operations once. PRE-PREPAREs refer to it by ID. */
  #broadcastRequest(bundle: SignedBatch): void {
    const s = this.#s;
    admitRequest(s, bundle);
    s.fx.send('all', encodeMessage({ t: 'REQUEST', bundles: [bundle] }, s.setup.shape), {
      lane: 'bulk',
      after: s.bootToken,
    });
    retryIncompleteBatches(s);
  }

  nextDeadline(): Micros | null {
    const s = this.#s;
    if (!s.started) return s.now;
    const times = [
      nextTimerDeadline(s),
      s.requestTracker.nextDeadline(),
      s.reads.nextDeadline(),
      fetchDeadline(s),
      bodyDeadline(s),
      resignationDeadline(s),
    ];
    if (s.compaction.isComplete) times.push(s.now);
    return Math.min(...times.filter((time) => time !== null));
  }

  status(): Status<'total-order'> {
    const s = this.#s;
    const { ledger, dropped } = s;
    return {
      role: s.isPrimary ? 'primary' : 'backup',
      leader: s.primaryOf(s.view),
      term: s.view,
      position: ledger.index === 0 ? null : { class: 'total-order', epoch: s.setup.epoch, index: ledger.index },
      ready: s.started && s.active && !isStalled(s) && !s.broken && ledger.sealed === null,
      detail: {
        view: s.view,
        active: s.active,
        complaint: s.complaint?.reason ?? '',
        stable: s.slots.low,
        executed: s.executed,
        assigned: s.assigned,
        logBatches: s.log.entries.length,
        snapshotIndex: s.compaction.stableIndex,
        undecided: s.pool.size,
        pending: s.requestTracker.pending,
        ...s.reads.counts,
        failedViews: s.attempts,
        newViewRequests: s.viewStart?.keys.length ?? 0,
        transferring: s.plan !== null,
        pipelineDepth: s.flow.depth,
        batchSize: s.flow.batchSize,
        latencyMicros: s.flow.latency,
        admission: s.flow.admission,
        dropped: Object.values(dropped).reduce((sum, count) => sum + count, s.authenticator.dropped),
        droppedEpoch: dropped.epoch,
        droppedView: dropped.view,
        droppedWatermark: dropped.watermark,
        droppedSignature: dropped.signature,
        quarantined: s.guard.quarantined(s.now).length,
        quarantinedMembers: s.guard.quarantined(s.now).join(','),
        proven: new Set(s.guard.provenEvidence().map(({ culprit }) => culprit)).size,
        convicted: s.guard.convictions.length,
        sealed: ledger.sealed !== null,
        broken: s.broken,
      },
    };
  }

  /** Returns the state of the slots between the watermarks. Used by invariant checks. */
  observe(): Observation {
    const s = this.#s;
    const slots = [...s.slots.all()].map(({ number, prePreparedClaims, own: { COMMIT: own }, committed }) => ({
      number,
      prePrepared: [...prePreparedClaims.values()],
      prepared: own !== null && own.token <= s.fx.durable ? { view: own.view, key: hashKey(own.digest) } : null,
      committed: committed === null ? null : { view: committed.view, key: committed.key },
    }));
    const { number, digest } = s.stable.statement;
    return {
      slots,
      stable: { number, digest },
      start: s.viewStart,
      quarantined: s.guard.quarantined(s.now),
      primaryOf: (view) => s.primaryOf(view),
    };
  }

  fingerprint(): Uint8Array {
    return this.#s.fingerprint();
  }

  clone(): Replica {
    return new Replica(this.#s.clone());
  }
}

export interface Observation {
  readonly slots: readonly {
    readonly number: number;
    /** This slot's Q entries: each pre-prepared digest with the latest view in which it was pre-prepared. */
    readonly prePrepared: readonly { readonly view: number; readonly key: string }[];
    /** The value for which this replica may send COMMIT; null until that is durable. */
    readonly prepared: { readonly view: number; readonly key: string } | null;
    readonly committed: { readonly view: number; readonly key: string } | null;
  }[];
  readonly stable: { readonly number: number; readonly digest: Uint8Array };
  /** The initial state of the current view; null in view 0. */
  readonly start: State['viewStart'];
  readonly quarantined: readonly string[];
  readonly primaryOf: (view: number) => string;
}
