import type {
  CryptoRequest,
  Decision,
  Effects,
  Guarantee,
  Install,
  Lane,
  Membership,
  Misbehaviour,
  NodeId,
  Outcome,
  Persist,
  RejectReason,
  Resolution,
  Sealed,
  Send,
  StoreOp,
  Ticket,
  Token,
} from '@hypersync/interface';
import { NONE, withOneMore } from './short-list.ts';
import type { StateWriter } from './state-writer.ts';

/** `full` says that the state has reached its size limit. It is reported as `overloaded` and not retryable. */
export type Rejection = RejectReason | 'full';

/**
 * Collects the effects of one step. Across steps, it allocates tokens (IDs of persist and crypto operations) and tracks
 * open tickets (requests without an outcome).
 *
 * A contract violation, such as resolving a ticket that is not open or waiting for a token that was never issued,
 * throws a RangeError. It is a bug in the mechanism, and stopping is safer than giving a client a wrong result.
 */
export class EffectsBuilder<G extends Guarantee = Guarantee> {
  #lastToken = 0;
  #durable: Token = 0;
  #open = new Set<Ticket>();
  #persist: readonly Persist[] = NONE;
  #send: readonly Send[] = NONE;
  #crypto: readonly CryptoRequest[] = NONE;
  #deliver: readonly Decision<G>[] = NONE;
  #resolve: readonly Resolution<G>[] = NONE;
  #evidence: readonly Misbehaviour[] = NONE;
  #install: Install | null = null;
  #sealed: Sealed<G> | null = null;
  #membership: Membership | null = null;

  /** Allocates a token larger than all earlier ones. */
  #token(): Token {
    return ++this.#lastToken;
  }

  /** Writes one atomic batch and returns its token. With `sync`, the driver fsyncs and passes a `durable` input. */
  persist(writes: readonly StoreOp[], sync = true): Token {
    const token = this.#token();
    this.#persist = withOneMore(this.#persist, { token, writes, sync });
    return token;
  }

  /** Records a `durable` input. */
  noteDurable(token: Token): void {
    this.#durable = Math.max(this.#durable, token);
  }

  /** The highest token passed to `noteDurable`, or 0. All batches up to it are durable. */
  get durable(): Token {
    return this.#durable;
  }

  /**
   * Sends a message. With `after`, the driver holds it until that token is durable. Token 0 stands for the state that
   * was already durable at startup.
   */
  send(to: Send['to'], bytes: Uint8Array, options: { lane?: Lane; after?: Token | undefined } = {}): void {
    const { lane = 'control', after = 0 } = options;
    if (!(after >= 0 && after <= this.#lastToken)) throw new RangeError(`Token ${after} was never issued.`);
    const message = after > this.#durable ? { to, bytes, lane, after } : { to, bytes, lane };
    this.#send = withOneMore(this.#send, message);
  }

  /** Requests a signature. It arrives as a `signed` input with the returned token. */
  sign(message: Uint8Array): Token {
    const token = this.#token();
    this.#crypto = withOneMore(this.#crypto, { token, op: 'sign', message });
    return token;
  }

  /** Requests a verification. The result arrives as a `verified` input with the returned token. */
  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): Token {
    const token = this.#token();
    this.#crypto = withOneMore(this.#crypto, { token, op: 'verify', signer, message, signature });
    return token;
  }

  deliver(decision: Decision<G>): void {
    this.#deliver = withOneMore(this.#deliver, decision);
  }

  /** Registers the ticket of a request such as `propose`, `read` or `stop`. It must get exactly one outcome. */
  open(ticket: Ticket): void {
    if (this.#open.has(ticket)) throw new RangeError(`Ticket ${ticket} is already open.`);
    this.#open.add(ticket);
  }

  isOpen(ticket: Ticket): boolean {
    return this.#open.has(ticket);
  }

  /** The tickets without an outcome, oldest first. */
  get openTickets(): readonly Ticket[] {
    return [...this.#open];
  }

  /** Resolves an open ticket with its outcome. */
  resolve(ticket: Ticket, outcome: Outcome<G>): void {
    if (!this.#open.delete(ticket)) throw new RangeError(`Ticket ${ticket} was already resolved or was never opened.`);
    this.#resolve = withOneMore(this.#resolve, { ticket, outcome });
  }

  /** Rejects an open ticket. Transient reasons, such as `not-leader` and `overloaded`, are marked as retryable. */
  reject(ticket: Ticket, rejection: Rejection, hint: NodeId | null = null, detail?: string): void {
    const reason = rejection === 'full' ? 'overloaded' : rejection;
    const retryable = rejection !== 'full' && RETRYABLE[reason];
    this.resolve(ticket, { kind: 'rejected', reason, retryable, hint, ...(detail !== undefined && { detail }) });
  }

  evidence(found: Misbehaviour): void {
    this.#evidence = withOneMore(this.#evidence, found);
  }

  install(state: Install): void {
    if (this.#deliver.length > 0)
      throw new RangeError('A snapshot must be installed before any decision is delivered in the same step.');
    this.#install = state;
  }

  seal(sealed: Sealed<G>): void {
    this.#sealed = sealed;
  }

  /** Reports a new membership. The last call in a step wins. */
  membership(now: Membership): void {
    this.#membership = now;
  }

  /** @internal Whether no request is open, and this step has sent, stored, signed, verified and decided nothing. */
  get isIdle(): boolean {
    const effects = this.#send.length + this.#persist.length + this.#crypto.length + this.#deliver.length;
    return effects === 0 && this.#open.size === 0;
  }

  /** Returns the effects collected since the last call and clears them. */
  take(): Effects<G> {
    const effects: Effects<G> = {
      persist: this.#persist,
      send: this.#send,
      crypto: this.#crypto,
      deliver: this.#deliver,
      resolve: this.#resolve,
      evidence: this.#evidence,
      install: this.#install,
      sealed: this.#sealed,
      membership: this.#membership,
    };
    this.#persist = this.#send = this.#crypto = this.#deliver = this.#resolve = this.#evidence = NONE;
    this.#install = null;
    this.#sealed = null;
    this.#membership = null;
    return effects;
  }

  /** Copies the tokens and open tickets. Call it only between steps. */
  clone(): EffectsBuilder<G> {
    const copy = new EffectsBuilder<G>();
    copy.#lastToken = this.#lastToken;
    copy.#durable = this.#durable;
    copy.#open = new Set(this.#open);
    return copy;
  }

  /** Adds the tokens and open tickets to a fingerprint. */
  writeTo(state: StateWriter): void {
    state
      .varint(this.#lastToken)
      .varint(this.#durable)
      .list([...this.#open], (writer, ticket) => writer.varint(ticket));
  }
}

const RETRYABLE = {
  'not-leader': true,
  'no-quorum': true,
  overloaded: true,
  'too-large': false,
  unsupported: false,
  invalid: false,
  superseded: false,
  sealed: true,
} as const satisfies Record<RejectReason, boolean>;
