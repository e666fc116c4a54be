import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Epoch, NodeId, Token } from '@hypersync/interface';
import { Authenticator, type CryptoPort, type Signed } from './authenticator.ts';
import { ByteReader, ByteWriter } from './codec.ts';
import type { StateWriter } from './state-writer.ts';

export interface AuthorshipOptions {
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  readonly epoch: Epoch;
  /** Domain separator. A signature made for one domain is invalid in any other. */
  readonly domain: string;
  /** If false, nothing is signed or verified, and items and messages pass through immediately. */
  readonly signs: boolean;
}

/** An item created by this node, with its signature. The signature is empty if signing is disabled. */
export interface Authored<T> {
  readonly item: T;
  readonly signature: Uint8Array;
}

/** A held message whose signatures have been checked. `isGenuine` is true if all of them are valid. */
export interface VerifiedMessage<M> {
  readonly from: NodeId;
  readonly message: M;
  readonly isGenuine: boolean;
}

interface Waiting<T> {
  readonly token: Token;
  readonly item: T;
  readonly statement: Uint8Array;
  readonly signature: Uint8Array | null;
}

interface Held<M> {
  readonly from: NodeId;
  readonly message: M;
  readonly bytes: number;
}

/** Per-peer limits on verifications in flight and on the bytes of waiting messages. Excess messages are dropped. */
const QUEUE = 2_048;
const MAX_HELD_BYTES = 16 * 1024 * 1024;
const EMPTY = new Uint8Array(0);

const AUTHORSHIP_OPTIONS: OptionRules<AuthorshipOptions> = {
  self: 'string',
  members: 'array',
  epoch: 'number',
  domain: 'string',
  signs: 'boolean',
};

/**
 * Authenticates the authors of items in protocols where any member may relay any item. Each author signs its items, and
 * an incoming message is held until all items in it are verified. This node's items are released in creation order,
 * even if their signatures arrive out of order.
 */
export class Authorship<T, M> {
  readonly #options: AuthorshipOptions;
  #authenticator: Authenticator;
  #waiting: readonly Waiting<T>[] = [];
  #held = new Map<number, Held<M>>();
  #nextHeld = 1;
  #heldBytes = new Map<NodeId, number>();
  #dropped = 0;

  constructor(options: AuthorshipOptions) {
    assertOptions('Authorship', options, AUTHORSHIP_OPTIONS);
    this.#options = options;
    const { self, members, epoch, domain } = options;
    this.#authenticator = new Authenticator({ self, members, epoch, domain, maxPayload: 0, queuePerPeer: QUEUE });
  }

  /** The number of messages dropped because of an invalid signature or a full queue. */
  get dropped(): number {
    return this.#dropped;
  }

  /**
   * Requests a signature for a new item, which `signed` returns later. If signing is disabled, returns the item now.
   */
  make(port: CryptoPort, item: T, statementOf: (item: T) => Uint8Array): readonly Authored<T>[] {
    if (!this.#options.signs) return [{ item, signature: EMPTY }];
    const statement = statementOf(item);
    const token = port.sign(this.#authenticator.signedBytes(statement));
    this.#waiting = [...this.#waiting, { token, item, statement, signature: null }];
    return [];
  }

  /** Handles a `signed` input and returns the items that are now ready, in order. Unknown tokens are ignored. */
  signed(token: Token, signature: Uint8Array): readonly Authored<T>[] {
    if (!this.#waiting.some((waiting) => waiting.token === token)) return [];
    const waiting = this.#waiting.map((each) => (each.token === token ? { ...each, signature } : each));
    const ready: Authored<T>[] = [];
    for (const each of waiting) {
      if (each.signature === null) break;
      ready.push({ item: each.item, signature: each.signature });
    }
    this.#waiting = waiting.slice(ready.length);
    return ready;
  }

  /**
   * Verifies the statements in a message.
   * @returns True if all are authentic, false if the message is invalid or over a limit, or null if `verified` will
   * return the result.
   */
  admit(
    port: CryptoPort,
    from: NodeId,
    message: M,
    bytes: number,
    statementsIn: (message: M) => readonly Signed[],
  ): boolean | null {
    const statements = this.#options.signs ? statementsIn(message) : [];
    if (statements.length === 0) return true;
    const held = (this.#heldBytes.get(from) ?? 0) + bytes;
    const hasUnsigned = statements.some(({ signature }) => signature.length === 0);
    if (held > MAX_HELD_BYTES || hasUnsigned) {
      this.#dropped++;
      return false;
    }
    const tag = new ByteWriter(8).varint(this.#nextHeld).finish();
    const verdict = this.#authenticator.verifyGroup(port, from, tag, statements);
    if (verdict === null) {
      this.#held.set(this.#nextHeld++, { from, message, bytes });
      this.#heldBytes.set(from, held);
      return null;
    }
    const isGenuine = verdict.kind === 'group' && verdict.valid;
    if (!isGenuine) this.#dropped++;
    return isGenuine;
  }

  /**
   * Handles a `verified` input. Returns the held message and its result once all its statements are checked, otherwise
   * null. Unknown tokens are ignored.
   */
  verified(token: Token, valid: boolean): VerifiedMessage<M> | null {
    const verdict = this.#authenticator.verified(token, valid);
    if (verdict?.kind !== 'group') return null;
    const id = new ByteReader(verdict.tag).varint();
    const held = this.#held.get(id)!;
    this.#held.delete(id);
    this.#heldBytes.set(held.from, this.#heldBytes.get(held.from)! - held.bytes);
    if (!verdict.valid) this.#dropped++;
    return { from: held.from, message: held.message, isGenuine: verdict.valid };
  }

  clone(): Authorship<T, M> {
    const copy = new Authorship<T, M>(this.#options);
    copy.#authenticator = this.#authenticator.clone();
    copy.#waiting = this.#waiting;
    copy.#held = new Map(this.#held);
    copy.#nextHeld = this.#nextHeld;
    copy.#heldBytes = new Map(this.#heldBytes);
    copy.#dropped = this.#dropped;
    return copy;
  }

  writeTo(state: StateWriter): void {
    if (!this.#options.signs) return;
    this.#authenticator.writeTo(state);
    state.data(this.#waiting.map(({ token, statement, signature }) => [token, statement, signature]));
    state.data([[...this.#held.keys()], this.#nextHeld, this.#dropped]);
  }
}
