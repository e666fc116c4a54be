import type { Effects, Input, Lane, MechanismInit, Micros, NodeId, Status } from '@hypersync/interface';
import { EpochEnd, type FinalState } from '../convergence/epoch-end.ts';
import { FrontierCut } from '../convergence/frontier-cut.ts';
import type { Salvage } from '../convergence/salvage.ts';
import type { StableOutput } from '../convergence/stable-output.ts';
import { equalVectors, type Vector } from '../convergence/version-vector.ts';
import type { Writers } from '../convergence/writers.ts';
import { Prng } from '../prng.ts';
import { cloneFields } from '../replica/clone-fields.ts';
import type { Digest } from './messages.ts';
import type { RecordWriter } from './records.ts';

/** The guarantees of the mechanisms in which every member accepts writes on its own. */
export type Leaderless = 'causal' | 'convergent';

/** A client's write, read or state request. */
export type ClientInput<G extends Leaderless> = Extract<Input<G>, { t: 'propose' | 'read' | 'request' }>;

/** A member's copy of the data, as far as the outline uses it. */
export interface LocalReplica<G extends Leaderless> {
  readonly writers: Writers;
  readonly output: StableOutput<G>;
  readonly disk: RecordWriter<G>;
  clone(): LocalReplica<G>;
}

/** What a member has loaded from its storage. */
export interface Loaded<Replica, Write> {
  readonly replica: Replica;
  /** The stored progress of the end of the epoch, or null if the storage is empty. */
  readonly cut: FrontierCut | null;
  readonly salvage: Salvage<Write>;
}

const JOINING = 'This member is still fetching the state from another. Try again, or use another member.';

/**
 * Runs the steps of a mechanism in which every member accepts writes on its own. It routes the inputs, drops malformed
 * messages and ends the epoch, and calls the abstract methods for everything that depends on the protocol. `step` shows
 * the order of the calls. A peer is identified by its index in `writers`.
 *
 * `clone` uses `cloneFields`, so a subclass declares its members `private` and never with `#`.
 * @template Message A decoded peer message.
 * @template Write A write that `Salvage` can recover from a damaged log.
 */
export abstract class LeaderlessMember<G extends Leaderless, Replica extends LocalReplica<G>, Message, Write> {
  protected readonly init: MechanismInit;
  protected readonly writers: Writers;
  protected readonly replica: Replica;
  protected readonly end: EpochEnd<G>;
  protected readonly salvage: Salvage<Write>;
  protected readonly prng: Prng;
  /** The number of malformed messages that this run has received. */
  protected malformed = 0;

  protected constructor(init: MechanismInit, { replica, cut, salvage }: Loaded<Replica, Write>) {
    const { nodes, self, count, retired } = replica.writers;
    this.init = init;
    this.writers = replica.writers;
    this.replica = replica;
    this.end = new EpochEnd(init.epoch, nodes, self, cut ?? new FrontierCut(count), retired);
    this.salvage = salvage;
    this.prng = new Prng(init.seed);
  }

  /** The version vector of the writes that this member has. */
  protected abstract get vector(): Vector;

  /** Whether this member has entered a running cluster with empty storage, and has not received the state yet. */
  protected abstract get isJoining(): boolean;

  /** Marks the storage as this epoch's. It is called before the inputs of every step, and writes only once. */
  protected abstract enterEpoch(): void;

  /** Returns null if the bytes are malformed, or if the cluster's feature version does not allow the message. */
  protected abstract decode(bytes: Uint8Array): Message | null;

  protected abstract encode(message: Message): Uint8Array;

  /** Handles a well-formed message from a peer. `size` is the length of its encoding. */
  protected abstract onMessage(now: Micros, sender: number, message: Message, size: number): void;

  /** Handles a client's request, whose ticket is already open. */
  protected abstract onRequest(now: Micros, input: ClientInput<G>): void;

  /** Applies the protocol's timers and background work, after the inputs. It must call `sealIfComplete`. */
  protected abstract advance(now: Micros): void;

  /** Broadcasts the step's local writes, and returns the step's effects. */
  protected abstract finishStep(now: Micros): Effects<G>;

  /** Adjusts the protocol's state after this member has frozen, or has learned more about the cut. */
  protected abstract onFrozen(): void;

  /** Sends every peer a digest, from which the peer learns that this member has frozen. */
  protected abstract announceFreeze(): void;

  /** Returns the position and the state with which the epoch ends at `cut`. */
  protected abstract finalState(cut: Vector): FinalState<G>;

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    this.enterEpoch();
    for (const input of inputs) this.take(now, input);
    this.advance(now);
    return this.finishStep(now);
  }

  /** Handles one input. A protocol overrides this method for further inputs, such as `signed` and `clock`. */
  protected take(now: Micros, input: Input<G>): void {
    const { output } = this.replica;
    if (input.t === 'message') this.receive(now, input.from, input.bytes);
    else if (input.t === 'durable') output.durable(input.token);
    else if (input.t === 'stop' || isClientInput(input)) {
      output.open(input.ticket);
      if (this.refusesRequests) output.reject(input.ticket, 'no-quorum', JOINING);
      else if (input.t === 'stop') this.stop(input);
      else this.onRequest(now, input);
    }
  }

  /** Whether client requests and `stop` are rejected because this member has no state. */
  protected get refusesRequests(): boolean {
    return this.isJoining;
  }

  // Messages

  private receive(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.writers.indexOf(from);
    const message = this.decode(bytes);
    if (sender < 0 || sender === this.writers.self || message === null) this.onMalformed(from);
    else this.onMessage(now, sender, message, bytes.length);
  }

  /** Counts a message that is malformed or does not come from a peer. */
  protected onMalformed(_from: NodeId): void {
    this.malformed++;
  }

  protected send(to: number | 'all', message: Message, lane: Lane = 'control'): void {
    const { peers, nodes } = this.writers;
    if (peers.length > 0) this.replica.output.send(to === 'all' ? to : nodes[to]!, this.encode(message), lane);
  }

  /** Whether a digest shows that its sender lacks this member's latest vector or its view of the cut. */
  protected isSenderOutOfDate({ matrix, cut }: Digest): boolean {
    return !equalVectors(matrix[this.writers.self]!, this.vector) || this.end.cut.isAheadOf(cut);
  }

  /** Whether anti-entropy must treat every peer as lagging, because this member is joining or is waiting to seal. */
  protected get needsAllPeers(): boolean {
    return this.isJoining || (this.end.frozen && !this.end.sealed);
  }

  // The end of the epoch. See `EpochEnd` for the protocol.

  private stop(input: Extract<Input, { t: 'stop' }>): void {
    if (!this.end.stop(this.replica.output, input, this.vector)) return;
    this.freeze();
    this.announceFreeze();
  }

  /** Merges a peer's view of the cut. This member freezes too if the peer knows of any freeze. */
  protected learnCut(sender: number, cut: FrontierCut): void {
    if (this.end.learn(sender, cut, this.vector)) this.freeze();
  }

  /** Stores the cut, so that this member stays frozen after a restart. */
  protected freeze(): void {
    this.replica.disk.cut(this.end.cut);
    this.onFrozen();
  }

  /** Seals the epoch if the cut is known and this member has every write up to it. */
  protected sealIfComplete(): void {
    const { output, disk } = this.replica;
    if (this.end.settle(output, this.vector, (cut) => this.finalState(cut))) disk.cut(this.end.cut);
  }

  // Inspection

  /** The role in the status. */
  protected get role(): string {
    if (this.isJoining) return 'joining';
    if (this.end.sealed) return 'sealed';
    return this.end.frozen ? 'frozen' : 'replica';
  }

  /** Completes a status with the fields that do not depend on the protocol. */
  protected statusWith({ ready, detail }: Pick<Status, 'ready' | 'detail'>): Status<G> {
    return { role: this.role, leader: null, term: 0, position: this.replica.output.position, ready, detail };
  }

  clone(): this {
    return cloneFields(this);
  }
}

function isClientInput<G extends Leaderless>(input: Input<G>): input is ClientInput<G> {
  return input.t === 'propose' || input.t === 'read' || input.t === 'request';
}
