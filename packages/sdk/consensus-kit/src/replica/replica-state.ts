import type { Input, Micros, Misbehaviour, NodeId, Position, Token } from '@hypersync/interface';
import { Authenticator, type AuthenticatorOptions, type Signed, type Verdict } from '../authenticator.ts';
import { EffectsBuilder } from '../effects-builder.ts';
import { Compaction } from '../operations/compaction.ts';
import { Inbox } from '../operations/inbox.ts';
import { Ledger, type Applied } from '../operations/ledger.ts';
import { RequestTracker } from '../operations/request-tracker.ts';
import { ServingBudget } from '../operations/serving-budget.ts';
import { SignedBatchPool } from '../operations/signed-batch-pool.ts';
import type { SignedBatch } from '../operations/signed-batch.ts';
import { cloneFields } from './clone-fields.ts';
import { bundleLimits, type ReplicaSetup } from './setup.ts';
import { runNumberWrite } from './stored-image.ts';

/** Per-peer limit on the bytes that await verification, and on the bytes served in one interval. */
const MAX_PEER_BYTES = 8 * 1024 * 1024;

/** Votes prove only the order of an operation. The host makes a receipt, which proves its outcome. */
const NO_CERTIFICATE = new Uint8Array(0);

type Refusal = 'malformed' | 'flood' | 'bad-signature';

/** The methods of `ByzantineGuard` that the outline calls. The kit cannot import the class from its higher layer. */
interface Guard {
  inTurn<I extends Input>(now: Micros, inputs: readonly I[], refused: () => void): Iterable<I>;
  suspect(now: Micros, peer: NodeId, what: Refusal): void;
  takeReports(): readonly Misbehaviour[];
  restoreDecided(bytes: Uint8Array): boolean;
}

/** The limits and intervals that a protocol chooses for the shared parts of its state. */
export interface StateOptions {
  readonly signing: Pick<AuthenticatorOptions, 'domain' | 'maxPayload' | 'queuePerPeer' | 'cache'>;
  /** The interval after which a peer's budget for large replies is renewed. */
  readonly servingInterval: Micros;
  /** Time without progress after which another peer may take over the download of a snapshot. */
  readonly downloadPatience: Micros;
}

/** A message whose signatures have been checked. */
export interface CheckedMessage<Message> {
  readonly from: NodeId;
  readonly message: Message;
  readonly valid: boolean;
}

/**
 * The state that every Byzantine replica has. A protocol's subclass adds its own fields, and the protocol's rules are
 * functions that update it. All fields must be public, because `clone` copies them with `cloneFields`.
 * @template Message What can wait in the inbox for its signatures to be verified.
 */
export abstract class ReplicaState<Setup extends ReplicaSetup = ReplicaSetup, Message = unknown> {
  readonly setup: Setup;
  now: Micros;
  /** False until the first step, which restores the persistent state. */
  started = false;
  readonly fx = new EffectsBuilder<'total-order'>();
  readonly authenticator: Authenticator<'total-order'>;
  readonly inbox = new Inbox<Message>(MAX_PEER_BYTES);
  /** Tracks the suspicion of peers and the evidence of their misbehavior. */
  abstract readonly guard: Guard;
  /** The number of peer messages that this run has refused. */
  refused = 0;
  /** The requests of this node's clients. */
  readonly requestTracker: RequestTracker;
  /** The undecided bundles of all members. */
  readonly pool = new SignedBatchPool();
  /** The operation log, which numbers the decided operations and removes duplicates. */
  ledger: Ledger;
  /** Decisions up to this index are already in the application's state, and are not delivered again. */
  floor: number;
  /** Whether this step has delivered a decision. */
  delivered = false;
  /** Whether this run has reported the end of the epoch to the host. */
  sealedTold = false;
  readonly compaction: Compaction;
  readonly served: ServingBudget;
  /** When this replica next broadcasts its status. */
  heartbeatAt: Micros;
  /** When this replica last told each peer its status in a reply. */
  readonly statusRepliedAt = new Map<NodeId, Micros>();
  /** The write of the run number. No bundle is sent until it is durable, or the next run could reuse its ID. */
  bootToken: Token = 0;

  constructor(setup: Setup, now: Micros, { signing, servingInterval, downloadPatience }: StateOptions) {
    const { self, epoch, table, votes, config } = setup;
    this.setup = setup;
    this.now = now;
    this.heartbeatAt = now;
    this.floor = setup.applied;
    this.ledger = new Ledger(setup.ledger);
    this.authenticator = new Authenticator({ self, members: table.ids, epoch, ...signing });
    this.served = new ServingBudget(servingInterval, MAX_PEER_BYTES);
    this.compaction = new Compaction({ self, table: votes, ledger: setup.ledger, patience: downloadPatience });
    this.requestTracker = new RequestTracker({
      self,
      epoch,
      incarnation: setup.runNumber,
      limits: bundleLimits(config),
      maxPending: config.maxPending,
      ticketTimeout: config.ticketTimeoutMs * 1000,
    });
  }

  /** The position of the last decision, or null before the first. */
  get position(): Position<'total-order'> | null {
    const { index } = this.ledger;
    return index === 0 ? null : { class: 'total-order', epoch: this.setup.epoch, index };
  }

  /** Stores the run number. Call it once, while restoring the persistent state. */
  persistRunNumber(): void {
    this.bootToken = this.fx.persist([runNumberWrite(this.setup.runNumber)]);
  }

  /** Whether a bundle is neither in the pool nor decided. */
  isNewBundle(bundle: SignedBatch): boolean {
    return !this.pool.has(bundle.key) && !this.ledger.isDecided(bundle);
  }

  /** Sends an encoded bundle of this node's operations to all members, because any of them may be the next leader. */
  broadcastBundle(message: Uint8Array): void {
    this.fx.send('all', message, { lane: 'bulk', after: this.bootToken });
  }

  /**
   * Starts verifying a message's signatures, and charges `bytes` to the sender's quota meanwhile.
   * @param statements Returns the signed statements in the message. It is not called if the quota is full.
   * @returns `pending` if `ByzantineReplica.onChecked` will get the message, `valid` if all its signatures are already
   * known, or `flood` if the sender has too much waiting or a statement names a signer that is not a member.
   */
  verify(from: NodeId, message: Message, bytes: number, statements: () => Signed[]): 'pending' | 'valid' | 'flood' {
    const tag = this.inbox.enter(from, message, bytes);
    if (tag === null) return 'flood';
    const checked = this.takeChecked(this.authenticator.verifyGroup(this.fx, from, tag, statements()));
    if (checked === null) return 'pending';
    return checked.valid ? 'valid' : 'flood';
  }

  /** Removes the message that a verdict is about from the inbox. Returns null if there is no verdict yet. */
  takeChecked(verdict: Verdict | null): CheckedMessage<Message> | null {
    if (verdict?.kind !== 'group') return null;
    const waiting = this.inbox.leave(verdict.tag);
    return waiting === null ? null : { from: waiting.from, message: waiting.message, valid: verdict.valid };
  }

  /** Counts a refused message, and raises the suspicion of its sender. */
  refuse(from: NodeId, why: Refusal): void {
    this.refused++;
    this.guard.suspect(this.now, from, why);
  }

  /** Passes the misbehavior that the guard has found to the host. */
  emitReports(): void {
    for (const report of this.guard.takeReports()) this.fx.evidence(report);
  }

  /**
   * Applies a decided bundle. Delivers each new operation to the application, and resolves local clients' tickets.
   */
  deliver(bundle: SignedBatch): readonly Applied[] {
    const results = this.ledger.apply(bundle);
    for (const { operation, index, result } of results) {
      if (result !== 'delivered' || index <= this.floor) continue;
      this.fx.deliver({
        position: { class: 'total-order', epoch: this.setup.epoch, index },
        proposer: bundle.origin,
        session: operation.session,
        sequence: operation.sequence,
        key: '',
        value: operation.value,
        certificate: NO_CERTIFICATE,
      });
      this.delivered = true;
    }
    this.requestTracker.applied(this.fx, bundle, results);
    return results;
  }

  clone(): this {
    return cloneFields(this);
  }

  /**
   * Hashes all state that affects later behavior. Each protocol lists its own fields, because the recorded trace hashes
   * depend on their order.
   */
  abstract fingerprint(): Uint8Array;
}
