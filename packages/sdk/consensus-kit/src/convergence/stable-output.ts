import { EffectsBuilder, type Rejection } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';
import type {
  Decision,
  Effects,
  Guarantee,
  Lane,
  Misbehaviour,
  NodeId,
  Outcome,
  Position,
  Sealed,
  Send,
  StoreOp,
  Ticket,
  Token,
} from '@hypersync/interface';

/** The output of a step, which may be released once `token` is durable. */
interface StepOutput<G extends Guarantee> {
  readonly token: Token;
  readonly decisions: readonly Decision<G>[];
  readonly answers: readonly { readonly ticket: Ticket; readonly outcome: Outcome<G> }[];
  readonly sealed: Sealed<G> | null;
  readonly position: Position<G>;
}

/**
 * Collects a step's effects and holds back messages, decisions and outcomes until all earlier writes are durable. The
 * in-memory state may be ahead of the disk, but a crash loses only changes that nobody has observed. Each step writes
 * at most one synced batch, so the driver's group commit determines the cost of fsync.
 */
export class StableOutput<G extends Guarantee> {
  #effects = new EffectsBuilder<G>();
  #writes: StoreOp[] = [];
  /** The index in `#writes` of this step's write to each key, which a later write to the key replaces. */
  #slots = new Map<string, number>();
  #outbox: { to: Send['to']; bytes: Uint8Array; lane: Lane }[] = [];
  #decisions: Decision<G>[] = [];
  #answers: { ticket: Ticket; outcome: Outcome<G> }[] = [];
  #sealed: Sealed<G> | null = null;
  #parked: StepOutput<G>[] = [];
  #position: Position<G>;
  #lastToken: Token = 0;

  /** Starts at `position`, the position of the durable image. */
  constructor(position: Position<G>) {
    this.#position = position;
  }

  /** The durable position, which is the one visible outside this node. */
  get position(): Position<G> {
    return this.#position;
  }

  open(ticket: Ticket): void {
    this.#effects.open(ticket);
  }

  put(key: string, value: Uint8Array): void {
    this.#write(key, { op: 'put', key, value });
  }

  delete(key: string): void {
    this.#write(key, { op: 'delete', key });
  }

  deleteRange(from: string, to: string): void {
    this.#writes.push({ op: 'delete-range', from, to });
    this.#slots.clear(); // a later put must not be merged into one before the deletion
  }

  #write(key: string, op: StoreOp): void {
    const slot = this.#slots.get(key);
    if (slot === undefined) this.#slots.set(key, this.#writes.push(op) - 1);
    else this.#writes[slot] = op;
  }

  send(to: Send['to'], bytes: Uint8Array, lane: Lane = 'control'): void {
    this.#outbox.push({ to, bytes, lane });
  }

  deliver(decision: Decision<G>): void {
    this.#decisions.push(decision);
  }

  resolve(ticket: Ticket, outcome: Outcome<G>): void {
    this.#answers.push({ ticket, outcome });
  }

  seal(sealed: Sealed<G>): void {
    this.#sealed = sealed;
  }

  /** Requests a signature, which arrives as a `signed` input. The request reveals nothing, so it is not held back. */
  sign(message: Uint8Array): Token {
    return this.#effects.sign(message);
  }

  /** Requests a verification, whose result arrives as a `verified` input. */
  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): Token {
    return this.#effects.verify(signer, message, signature);
  }

  evidence(found: Misbehaviour): void {
    this.#effects.evidence(found);
  }

  /** Rejects a request immediately, because a rejection does not depend on any write. */
  reject(ticket: Ticket, reason: Rejection, detail?: string): void {
    this.#effects.reject(ticket, reason, null, detail);
  }

  /** Handles a `durable` input. Releases the output that was waiting for this token or an earlier one. */
  durable(token: Token): void {
    if (token > this.#lastToken) return;
    this.#effects.noteDurable(token);
    const waiting = this.#parked.findIndex((parked) => parked.token > this.#effects.durable);
    const ready = this.#parked.splice(0, waiting < 0 ? this.#parked.length : waiting);
    for (const released of ready) this.#release(released);
  }

  /** Ends a step that reached `position`. Emits its writes as one batch and holds its output until that is durable. */
  take(position: Position<G>): Effects<G> {
    if (this.#writes.length > 0) this.#lastToken = this.#effects.persist(this.#writes);
    for (const { to, bytes, lane } of this.#outbox) this.#effects.send(to, bytes, { lane, after: this.#lastToken });
    const rest = {
      token: this.#lastToken,
      decisions: this.#decisions,
      answers: this.#answers,
      sealed: this.#sealed,
      position,
    };
    if (this.#lastToken <= this.#effects.durable) this.#release(rest);
    else this.#park(rest);
    this.#writes = [];
    this.#slots = new Map();
    this.#outbox = [];
    this.#decisions = [];
    this.#answers = [];
    this.#sealed = null;
    return this.#effects.take();
  }

  /**
   * Queues output until it is durable. A step without output only updates the position of the last entry, so that the
   * queue does not grow while the disk is slow.
   */
  #park(rest: StepOutput<G>): void {
    const last = this.#parked.at(-1);
    const isEmpty = rest.decisions.length === 0 && rest.answers.length === 0 && rest.sealed === null;
    if (isEmpty && last?.token === rest.token) this.#parked.splice(-1, 1, { ...last, position: rest.position });
    else this.#parked.push(rest);
  }

  #release({ decisions, answers, sealed, position }: StepOutput<G>): void {
    this.#position = position;
    for (const decision of decisions) this.#effects.deliver(decision);
    for (const { ticket, outcome } of answers) this.#effects.resolve(ticket, outcome);
    if (sealed !== null) this.#effects.seal(sealed);
  }

  /** Returns a copy. Call it only between steps. */
  clone(): StableOutput<G> {
    const copy = new StableOutput<G>(this.#position);
    copy.#effects = this.#effects.clone();
    copy.#parked = [...this.#parked];
    copy.#lastToken = this.#lastToken;
    return copy;
  }

  /**
   * Adds the state to a fingerprint. A summary of the queued output is enough, because the rest follows from the
   * mechanism's state and the tokens.
   */
  writeTo(state: StateWriter): void {
    this.#effects.writeTo(state);
    state.varint(this.#lastToken);
    state.list(this.#parked, (writer, parked) => {
      writer.varint(parked.token).bool(parked.sealed !== null);
      writer.list(parked.answers, (inner, { ticket, outcome }) => inner.varint(ticket).string(outcome.kind));
      writer.list(parked.decisions, (inner, decision) =>
        inner.string(decision.proposer).string(decision.key).bytes(decision.value),
      );
    });
  }
}
