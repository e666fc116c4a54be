import type { Effects, Input, Micros, NodeId, Ticket, Token } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import type { SignedBatch } from '../operations/signed-batch.ts';
import type { CheckedMessage, ReplicaState } from './replica-state.ts';
import type { ReplicaSetup } from './setup.ts';

type ReplicaInput = Input<'total-order'>;

/** The methods of the protocol's `Snapshots` that a step calls. */
interface SnapshotSteps<State> {
  compact(s: State, index: number, state: Uint8Array): unknown;
  signed(s: State, statement: Signed): boolean;
  installDownload(s: State): void;
}

/**
 * Runs the steps of a Byzantine total-order mechanism. It handles client requests, signatures and compaction, and calls
 * the abstract methods for everything that depends on the protocol. `step` shows the order of the calls.
 * @template Message What can wait in the state's inbox.
 */
export abstract class ByzantineReplica<State extends ReplicaState<ReplicaSetup, Message>, Message> {
  protected readonly state: State;
  protected abstract readonly snapshots: SnapshotSteps<State>;

  constructor(state: State) {
    this.state = state;
  }

  /** Restores the persistent state in the first step of a run. It must call `ReplicaState.persistRunNumber`. */
  protected abstract restore(): void;

  /** Handles the bytes of a peer's message. */
  protected abstract onMessage(from: NodeId, bytes: Uint8Array): void;

  /** Handles a message from the inbox when the host has checked its signatures. */
  protected abstract onChecked(checked: CheckedMessage<Message>): void;

  /** Handles the host's signature for a bundle of this node's operations. */
  protected abstract onBundleSigned(bundle: SignedBatch): void;

  /** Handles the host's signature for one of the protocol's own statements, such as a vote or a proposal. */
  protected abstract onStatementSigned(statement: Signed): void;

  /** Handles a `durable` input, after which the writes up to `fx.durable` are on disk. */
  protected abstract onDurable(): void;

  /** Applies the protocol's rules and timers, once in each step, after the inputs. */
  protected abstract advance(): void;

  /** Returns the time at which each of the protocol's timers expires, or null for a timer that is not running. */
  protected abstract deadlines(): (Micros | null)[];

  step(now: Micros, inputs: readonly ReplicaInput[]): Effects<'total-order'> {
    const s = this.state;
    s.now = Math.max(s.now, now);
    s.delivered = false;
    if (!s.started) {
      s.started = true;
      this.restore();
    }
    this.snapshots.installDownload(s);
    this.takeInputs(inputs);
    s.requestTracker.expire(s.fx, s.now);
    this.advance();
    this.advanceReads();
    if (this.mayBundle()) s.requestTracker.flush(s.fx, s.authenticator);
    return s.fx.take();
  }

  /** Handles a step's inputs in the order that the guard chooses, which puts suspected peers last. */
  protected takeInputs(inputs: readonly ReplicaInput[]): void {
    const s = this.state;
    for (const input of s.guard.inTurn(s.now, inputs, () => s.refused++)) this.take(input);
  }

  /** Handles one input. A protocol overrides this method for the inputs that it treats differently. */
  protected take(input: ReplicaInput): void {
    const s = this.state;
    switch (input.t) {
      case 'message':
        return this.onMessage(input.from, input.bytes);
      case 'propose':
      case 'read':
      case 'stop':
        return s.requestTracker.accept(s.fx, s.now, input, s.ledger);
      case 'durable':
        s.fx.noteDurable(input.token);
        return this.onDurable();
      case 'verified':
        return this.#verified(input);
      case 'signed':
        return this.#signed(input.token, input.signature);
      case 'compact':
        return void this.snapshots.compact(s, input.index, input.state);
      case 'transfer':
      case 'reconfigure':
        return this.#rejectAsUnsupported(input.ticket);
      case 'suspicion':
      case 'clock':
      case 'time':
        return;
    }
  }

  #verified({ token, valid }: Extract<ReplicaInput, { t: 'verified' }>): void {
    const checked = this.state.takeChecked(this.state.authenticator.verified(token, valid));
    if (checked !== null) this.onChecked(checked);
  }

  #signed(token: Token, signature: Uint8Array): void {
    const s = this.state;
    const statement = s.authenticator.signed(s.fx, token, signature);
    if (statement === null) return;
    const bundle = s.requestTracker.signed(statement);
    if (bundle !== null) this.onBundleSigned(bundle);
    else if (!this.snapshots.signed(s, statement)) this.onStatementSigned(statement);
  }

  #rejectAsUnsupported(ticket: Ticket): void {
    this.state.fx.open(ticket);
    this.state.fx.reject(ticket, 'unsupported');
  }

  /** Answers the reads that wait outside the log. By default there are none, because reads are ordered like writes. */
  protected advanceReads(): void {}

  /** Whether this step may put the queued operations into bundles. */
  protected mayBundle(): boolean {
    return true;
  }

  nextDeadline(): Micros {
    const s = this.state;
    if (!s.started) return s.now;
    const times = [...this.deadlines(), s.requestTracker.nextDeadline()];
    if (s.compaction.isComplete) times.push(s.now);
    return Math.min(...times.filter((time) => time !== null));
  }

  fingerprint(): Uint8Array {
    return this.state.fingerprint();
  }
}
