import { hashKey, type Signed, type SignedBatch } from '@hypersync/consensus-kit';
import { QuorumReplica, type CheckedMessage } from '@hypersync/consensus-kit/replica';
import { emitSealed, reportMisbehaviour } from '@hypersync/governance';
import type {
  ConsensusMechanism,
  DurableImage,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
} from '@hypersync/interface';
import { DESCRIPTOR } from './descriptor.ts';
import { admitRequest, propose, retryIncompleteBatches } from './normal-case.ts';
import { countDurable, flushStep, onStatementSigned } from './outbox.ts';
import { onChecked, receive } from './receiving.ts';
import { restore } from './recovery/restoring.ts';
import { makeSetup } from './setup.ts';
import { snapshots } from './recovery/snapshots.ts';
import { State, type InboxEntry } from './state.ts';
import { nextTimerDeadline, runTimers } from './timers.ts';
import { bodyDeadline, fetchDeadline, fetchMissing } from './recovery/transfer.ts';
import { isStalled } from './views/pre-vote.ts';
import { advanceResignation, resign, resignationDeadline } from './views/resignation.ts';
import { encodeMessage } from './wire/messages.ts';

type TotalOrderInput = Input<'total-order'>;

/** A PBFT replica. Adapts the `ConsensusMechanism` interface to the protocol rules in the other modules. */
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

  /** Broadcasts a bundle of local clients' operations once. PRE-PREPAREs refer to it by ID. */
  protected onBundleSigned(bundle: SignedBatch): void {
    const s = this.state;
    admitRequest(s, bundle);
    s.broadcastBundle(encodeMessage({ t: 'REQUEST', bundles: [bundle] }, s.setup.shape));
    retryIncompleteBatches(s);
  }

  protected onStatementSigned(statement: Signed): void {
    onStatementSigned(this.state, statement);
  }

  protected onDurable(): void {
    countDurable(this.state);
  }

  /** Defers the messages of suspected peers. `receive` decides later whether to drop each of them. */
  protected override takeInputs(inputs: readonly TotalOrderInput[]): void {
    const s = this.state;
    const deferred: TotalOrderInput[] = [];
    for (const input of inputs) {
      if (input.t === 'message' && s.guard.standingOf(s.now, input.from) !== 'trusted') deferred.push(input);
      else this.take(input);
    }
    for (const input of deferred) this.take(input);
  }

  protected override take(input: TotalOrderInput): void {
    const s = this.state;
    if (input.t === 'transfer') return resign(s, input);
    if (input.t !== 'propose' || !this.#wouldOverload(input)) return super.take(input);
    s.fx.open(input.ticket);
    s.fx.reject(input.ticket, 'overloaded');
  }

  /** Whether a proposal would only lengthen the queue. A retry of a decided operation is answered at once instead. */
  #wouldOverload({ session, sequence, op }: Extract<TotalOrderInput, { t: 'propose' }>): boolean {
    const { requestTracker, flow, ledger } = this.state;
    if (requestTracker.pending < flow.admission || ledger.sealed !== null) return false;
    return ledger.indexOf({ kind: 'append', session, sequence, value: op.value }) === null;
  }

  protected advance(): void {
    const s = this.state;
    reportMisbehaviour(s, s.maySign);
    advanceResignation(s);
    runTimers(s);
    propose(s);
    fetchMissing(s);
    flushStep(s);
    reportMisbehaviour(s, s.maySign);
    emitSealed(s);
  }

  protected deadlines(): (Micros | null)[] {
    const s = this.state;
    return [nextTimerDeadline(s), fetchDeadline(s), bodyDeadline(s), resignationDeadline(s)];
  }

  status(): Status<'total-order'> {
    const s = this.state;
    const { ledger, dropped } = s;
    return {
      role: s.isPrimary ? 'primary' : 'backup',
      leader: s.primaryOf(s.view),
      term: s.view,
      position: s.position,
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
    const s = this.state;
    const slots = [...s.slots.all()].map(
      ({ number, prePreparedClaims, own: { COMMIT: own }, committed, accepted }) => ({
        number,
        impliesPrimary: !s.setup.shape.proves || (accepted?.ids != null && accepted.view === own?.view),
        prePrepared: [...prePreparedClaims.values()],
        prepared: own !== null && own.token <= s.fx.durable ? { view: own.view, key: hashKey(own.digest) } : null,
        committed: committed === null ? null : { view: committed.view, key: committed.key },
      }),
    );
    const { number, digest } = s.stable.statement;
    return {
      slots,
      stable: { number, digest },
      start: s.viewStart,
      quarantined: s.guard.quarantined(s.now),
      primaryOf: (view) => s.primaryOf(view),
    };
  }

  clone(): Replica {
    return new Replica(this.state.clone());
  }
}

/** The internal state that invariant checks read. */
export interface Observation {
  readonly slots: readonly {
    readonly number: number;
    /** This slot's Q entries: each pre-prepared digest with the latest view in which it was pre-prepared. */
    readonly prePrepared: readonly { readonly view: number; readonly key: string }[];
    /** The value for which this replica may send COMMIT; null until that is durable. */
    readonly prepared: { readonly view: number; readonly key: string } | null;
    /** Whether `prepared` counts the primary without a PREPARE from it. */
    readonly impliesPrimary: boolean;
    readonly committed: { readonly view: number; readonly key: string } | null;
  }[];
  readonly stable: { readonly number: number; readonly digest: Uint8Array };
  /** The initial state of the current view; null in view 0. */
  readonly start: State['viewStart'];
  readonly quarantined: readonly string[];
  readonly primaryOf: (view: number) => string;
}
