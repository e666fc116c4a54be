import { BorderReader, BorderWriter, type Decision } from '@hypersync/interface';
import { AwaitedState, isOffer } from './awaited-state.ts';
import { Answers, type Answer } from './dedup-table.ts';
import { UNCHANGED } from './key-value.ts';
import type { StateMachine } from './state-machine.ts';

/**
 * A state machine with what makes it fault-tolerant: how far it is, and what client operations were answered. Mechanisms recognise a
 * repetition for a while and within their epoch; here an operation takes effect once in all.
 */
export class ReplicatedState {
  readonly machine: StateMachine;
  #epoch = 0;
  #applied = 0;
  #answers = new Answers();
  #awaited: AwaitedState | null = null;
  /** In such an epoch offers go on coming in after the first one that was complete. */
  #knowsOffers = false;

  constructor(machine: StateMachine) {
    this.machine = machine;
  }

  /** Index of the epoch's last decision that is in the state; 0 at first. */
  get applied(): number {
    return this.#applied;
  }

  /** The next epoch counts its decisions from 1 again; the state goes on. */
  enter(epoch: number): void {
    this.#epoch = epoch;
    this.#applied = 0;
  }

  /** The epoch's first decisions bring the state; until then nothing else has an effect. */
  await(): void {
    this.#awaited = new AwaitedState();
    this.#knowsOffers = true;
  }

  /** False until an awaited state has come. */
  get complete(): boolean {
    return this.#awaited === null;
  }

  /** False where nothing changed: a repetition, a comparison that did not hold. Throws RangeError for any decision but the next. */
  apply(index: number, { session, sequence, value }: Pick<Decision, 'session' | 'sequence' | 'value'>): boolean {
    if (index !== this.#applied + 1) throw new RangeError(`decision ${index} after ${this.#applied}`);
    const applied = this.#perform(index, session, sequence, value);
    // Only now: what threw is not in the state, and comes again when the node does.
    this.#applied = index;
    return applied;
  }

  #perform(index: number, session: number, sequence: number, value: Uint8Array): boolean {
    if (this.#awaited !== null) this.#await(this.#awaited, session, value);
    else if (!(this.#knowsOffers && isOffer(value)) && this.#answers.find(session, sequence) === undefined)
      return this.#change(index, session, sequence, value);
    return false;
  }

  #change(index: number, session: number, sequence: number, value: Uint8Array): boolean {
    // The value lies in the buffer of a whole reply, which would be kept with it; so would a piece of Node's pool.
    const command = this.machine.borrows === true ? value : Buffer.from(new Uint8Array(value).buffer);
    const answer = this.machine.apply(command, { epoch: this.#epoch, index });
    this.#answers.record(session, sequence, answer, performance.now());
    return answer !== UNCHANGED;
  }

  /** What an operation was answered that is applied; null also when that is too long ago. */
  answer(session: number, sequence: number): Answer {
    return this.#answers.find(session, sequence) ?? null;
  }

  /** Whether it would know a repetition of an operation that was first asked at `since`, on the clock of `performance`. */
  recognises(since: number, session?: { readonly id: number; readonly sequence: number }): boolean {
    if (since >= this.#answers.forgottenUntil) return true;
    return session !== undefined && this.#answers.find(session.id, session.sequence) !== undefined;
  }

  snapshot(): Uint8Array {
    const state = this.machine.snapshot();
    if (!(state instanceof Uint8Array)) throw new TypeError('the snapshot of the state machine is no Uint8Array');
    const head = new BorderWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
    this.#answers.write(head);
    head.uint(state.length);
    // One copy of the state, in memory of its own.
    const snapshot = new Uint8Array(head.length + state.length);
    snapshot.set(head.written());
    snapshot.set(state, head.length);
    return snapshot;
  }

  /** `index` is the decision that the snapshot includes last; 0 at an epoch's beginning. Throws RangeError on foreign bytes. */
  restore(index: number, snapshot: Uint8Array): void {
    const reader = new BorderReader(snapshot, true);
    const answers = Answers.read(reader);
    const state = reader.bytes();
    reader.end();
    this.machine.restore(state);
    answers.forgottenUntil = this.#answers.forgottenUntil;
    this.#answers = answers;
    this.#applied = index;
    this.#awaited = null;
  }

  #await(awaited: AwaitedState, session: number, value: Uint8Array): void {
    const entries = awaited.take(session, value);
    if (entries === null) return;
    this.machine.load?.(entries);
    this.#awaited = null;
  }
}
