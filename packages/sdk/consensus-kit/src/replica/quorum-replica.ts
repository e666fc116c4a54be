/** @file The outline for protocols that decide with a quorum of votes, and can therefore confirm reads the same way. */
import type { Input, Micros } from '@hypersync/interface';
import { QuorumReads, type ReadProgress } from '../operations/quorum-reads.ts';
import type { ReadMessage } from '../operations/read-messages.ts';
import { UnreachablePeers } from '../unreachable-peers.ts';
import { ByzantineReplica } from './byzantine-replica.ts';
import { ReplicaState, type StateOptions } from './replica-state.ts';
import type { ReplicaSetup } from './setup.ts';
import { brokenWrite } from './stored-image.ts';

interface QuorumStateOptions extends StateOptions {
  /** How long a read waits for a quorum before it is ordered like a write. */
  readonly readTimeout: Micros;
  /** Wraps a message about reads in the protocol's own format. */
  readonly encodeRead: (message: ReadMessage) => Uint8Array;
}

/** A `ReplicaState` that also tracks quorum reads and the peers that the host's failure detector suspects. */
export abstract class QuorumState<Setup extends ReplicaSetup = ReplicaSetup, Message = unknown> extends ReplicaState<
  Setup,
  Message
> {
  readonly reads: QuorumReads;
  readonly unreachable: UnreachablePeers;
  /** Whether this replica has stopped signing, because it saw proof that too much of the weight is faulty. */
  broken = false;

  constructor(setup: Setup, now: Micros, options: QuorumStateOptions) {
    super(setup, now, options);
    const { self, epoch, table, runNumber, featureVersion, config } = setup;
    this.unreachable = new UnreachablePeers(self, table.ids);
    this.reads = new QuorumReads({
      self,
      epoch,
      incarnation: runNumber,
      featureVersion,
      timeout: options.readTimeout,
      maxPending: config.maxPending,
      encode: options.encodeRead,
    });
  }

  abstract get readProgress(): ReadProgress;

  /** Stops signing after a safety violation. The next run must set `broken` again from `StoredImage.isBroken`. */
  stopSigning(): void {
    if (this.broken) return;
    this.broken = true;
    this.fx.persist([brokenWrite()]);
  }
}

/** A `ByzantineReplica` that serves linearizable reads without a log entry. See `QuorumReads`. */
export abstract class QuorumReplica<State extends QuorumState<ReplicaSetup, Message>, Message> extends ByzantineReplica<
  State,
  Message
> {
  protected override take(input: Input<'total-order'>): void {
    const s = this.state;
    if (input.t === 'read') s.reads.accept(s, input);
    else if (input.t === 'suspicion') s.unreachable.report(s.now, input.node, input.phi);
    else super.take(input);
  }

  protected override advanceReads(): void {
    this.state.reads.advance(this.state);
  }

  override nextDeadline(): Micros {
    return Math.min(super.nextDeadline(), this.state.reads.nextDeadline() ?? Infinity);
  }
}
