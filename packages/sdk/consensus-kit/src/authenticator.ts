import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Guarantee, Lane, NodeId, Send, Token } from '@hypersync/interface';
import { ByteReader, ByteWriter } from './codec.ts';
import type { EffectsBuilder } from './effects-builder.ts';
import { RecentKeys } from './recent-keys.ts';
import { sha256 } from './sha256.ts';
import type { StateWriter } from './state-writer.ts';

/** A signed statement: a payload, its signer and the signature. Certificates consist of these. */
export interface Signed {
  readonly signer: NodeId;
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
}

/** The result of a verification: either an authentic message, or the validity of a group of statements. */
export type Verdict =
  | ({ readonly kind: 'message'; readonly from: NodeId } & Signed)
  | { readonly kind: 'group'; readonly from: NodeId; readonly tag: Uint8Array; readonly valid: boolean };

/** Options for an `Authenticator`. */
export interface AuthenticatorOptions {
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  /** Domain separator. A signature made for one domain is invalid in any other. */
  readonly domain: string;
  readonly epoch: Epoch;
  /** Largest payload accepted from a peer, in bytes. */
  readonly maxPayload: number;
  /**
   * Whether a peer may relay statements signed by other members.
   * @default true
   */
  readonly relay?: boolean;
  /**
   * Maximum verifications in flight per peer. Further ones are dropped and counted.
   * @default 256
   */
  readonly queuePerPeer?: number;
  /**
   * Number of verified statements to cache.
   * @default 1024
   */
  readonly cache?: number;
}

/** Maximum signature size, in bytes. It fits every supported scheme; an ML-DSA-87 signature has 4,627 bytes. */
export const MAX_SIGNATURE = 8192;

/** Maximum size of an encoded member ID, in bytes. */
export const MAX_ID_BYTES = 64;

/** Accepts requests to sign and verify. */
export type CryptoPort = Pick<EffectsBuilder, 'sign' | 'verify'>;

interface Outgoing {
  readonly to: Send['to'] | null;
  readonly payload: Uint8Array;
  readonly lane: Lane;
  readonly after: Token | undefined;
}

interface Group {
  readonly from: NodeId;
  readonly tag: Uint8Array;
  outstanding: number;
  valid: boolean;
}

interface Incoming {
  readonly from: NodeId;
  readonly statement: Signed;
  readonly key: string;
  /** The ID of the statement's group, or null for a single message. */
  readonly group: number | null;
}

const AUTHENTICATOR_OPTIONS: OptionRules<AuthenticatorOptions> = {
  self: 'string',
  members: 'array',
  domain: 'string',
  epoch: 'number',
  maxPayload: 'number',
  relay: 'boolean?',
  queuePerPeer: 'number?',
  cache: 'number?',
};

/**
 * Signs and verifies messages through crypto effects.
 *
 * - Outgoing: `send` requests a signature, and `signed` sends the envelope when the signature arrives.
 * - Incoming: `receive` requests verification, and `verified` returns the payload if it is authentic.
 *
 * Results may arrive in any order. Queues are bounded per peer, so a flooding peer loses only its own messages. The
 * class is deterministic and cloneable.
 */
export class Authenticator<G extends Guarantee = Guarantee> {
  readonly #options: Required<AuthenticatorOptions>;
  readonly #members: ReadonlySet<NodeId>;
  #outgoing = new Map<Token, Outgoing>();
  #incoming = new Map<Token, Incoming>();
  #groups = new Map<number, Group>();
  #nextGroup = 1;
  #inFlight = new Map<NodeId, number>();
  /** Cache of verified statements, by key. */
  #known: RecentKeys;
  #dropped = 0;

  constructor(options: AuthenticatorOptions) {
    assertOptions('Authenticator', options, AUTHENTICATOR_OPTIONS);
    this.#options = { relay: true, queuePerPeer: 256, cache: 1024, ...options };
    this.#members = new Set(options.members);
    this.#known = new RecentKeys(this.#options.cache);
  }

  /**
   * The number of envelopes dropped because they were malformed, from a non-member, badly signed or over the queue
   * limit.
   */
  get dropped(): number {
    return this.#dropped;
  }

  /** Signs and sends a payload. `after` holds the envelope until that token is durable, as in `Send`. */
  send(
    fx: EffectsBuilder<G>,
    to: Send['to'],
    payload: Uint8Array,
    options: { lane?: Lane; after?: Token | undefined } = {},
  ): void {
    assertOptions('Authenticator.send', options, {
      lane: ['bulk', 'control', undefined],
      after: 'number?',
    } satisfies OptionRules<typeof options>);
    const token = fx.sign(this.signedBytes(payload));
    this.#outgoing.set(token, { to, payload, lane: options.lane ?? 'control', after: options.after });
  }

  /** Signs a payload without sending it, such as this node's share of a certificate. `signed` returns the statement. */
  sign(fx: CryptoPort, payload: Uint8Array): void {
    const token = fx.sign(this.signedBytes(payload));
    this.#outgoing.set(token, { to: null, payload, lane: 'control', after: undefined });
  }

  /**
   * Handles a `signed` input and sends the waiting envelope, if any. Returns the statement, or null for an unknown
   * token.
   */
  signed(fx: EffectsBuilder<G>, token: Token, signature: Uint8Array): Signed | null {
    const waiting = this.#outgoing.get(token);
    if (waiting === undefined) return null;
    this.#outgoing.delete(token);
    const statement = { signer: this.#options.self, payload: waiting.payload, signature };
    this.#known.add(statementKey(statement));
    if (waiting.to !== null)
      fx.send(waiting.to, encodeEnvelope(statement), { lane: waiting.lane, after: waiting.after });
    return statement;
  }

  /** Relays a statement that another member signed. */
  relay(fx: EffectsBuilder<G>, to: Send['to'], statement: Signed, lane: Lane = 'control'): void {
    fx.send(to, encodeEnvelope(statement), { lane });
  }

  /**
   * Handles an envelope from a peer. Returns the verdict immediately if the statement is cached. Otherwise returns
   * null: the envelope was dropped, or `verified` will return it.
   */
  receive(fx: EffectsBuilder<G>, from: NodeId, bytes: Uint8Array): Verdict | null {
    const statement = decodeEnvelope(bytes, this.#options.maxPayload);
    const acceptable =
      statement !== null && this.#members.has(statement.signer) && (this.#options.relay || statement.signer === from);
    if (!acceptable) return this.#drop();
    const key = statementKey(statement);
    if (this.#known.has(key)) return { kind: 'message', from, ...statement };
    if (!this.#tryReserve(from, 1)) return this.#drop();
    this.#request(fx, { from, statement, key, group: null });
    return null;
  }

  /**
   * Verifies a group of statements received from `from`, such as a certificate.
   * @param tag An opaque value that is returned in the verdict, so that the caller can match it to the request.
   * @returns The verdict if it is known immediately, or null if `verified` will return it. The verdict is also invalid
   * if a signer is not a member or the peer's queue is full, so an invalid verdict does not prove a forgery.
   */
  verifyGroup(fx: CryptoPort, from: NodeId, tag: Uint8Array, statements: readonly Signed[]): Verdict | null {
    if (statements.some((statement) => !this.#members.has(statement.signer)))
      return { kind: 'group', from, tag, valid: false };
    const keyed = statements.map((statement) => ({ statement, key: statementKey(statement) }));
    const unknown = keyed.filter(({ key }) => !this.#known.has(key));
    if (unknown.length === 0) return { kind: 'group', from, tag, valid: true };
    if (!this.#tryReserve(from, unknown.length)) {
      this.#drop();
      return { kind: 'group', from, tag, valid: false };
    }
    const group = this.#nextGroup++;
    this.#groups.set(group, { from, tag, outstanding: unknown.length, valid: true });
    for (const { statement, key } of unknown) this.#request(fx, { from, statement, key, group });
    return null;
  }

  /**
   * Handles a `verified` input. Returns null for an unknown token, an invalid single message or an incomplete group.
   */
  verified(token: Token, valid: boolean): Verdict | null {
    const asked = this.#incoming.get(token);
    if (asked === undefined) return null;
    this.#incoming.delete(token);
    this.#inFlight.set(asked.from, (this.#inFlight.get(asked.from) ?? 1) - 1);
    if (valid) this.#known.add(asked.key);
    if (asked.group !== null) return this.#groupAnswer(asked.group, valid);
    return valid ? { kind: 'message', from: asked.from, ...asked.statement } : this.#drop();
  }

  #groupAnswer(id: number, valid: boolean): Verdict | null {
    const group = this.#groups.get(id)!;
    group.outstanding--;
    group.valid &&= valid;
    if (group.outstanding > 0) return null;
    this.#groups.delete(id);
    return { kind: 'group', from: group.from, tag: group.tag, valid: group.valid };
  }

  #request(fx: CryptoPort, incoming: Incoming): void {
    const { signer, payload, signature } = incoming.statement;
    this.#incoming.set(fx.verify(signer, this.signedBytes(payload), signature), incoming);
  }

  /** Reserves room for `count` verifications in a peer's queue. Returns false if they do not all fit. */
  #tryReserve(from: NodeId, count: number): boolean {
    const inFlight = (this.#inFlight.get(from) ?? 0) + count;
    if (inFlight > this.#options.queuePerPeer) return false;
    this.#inFlight.set(from, inFlight);
    return true;
  }

  #drop(): null {
    this.#dropped++;
    return null;
  }

  /**
   * Returns the bytes signed for a payload. They include the domain and epoch, to prevent replay in another context.
   */
  signedBytes(payload: Uint8Array): Uint8Array {
    return signedBytes(this.#options, payload);
  }

  clone(): Authenticator<G> {
    const copy = new Authenticator<G>(this.#options);
    copy.#outgoing = new Map(this.#outgoing);
    copy.#incoming = new Map(this.#incoming);
    for (const [id, group] of this.#groups) copy.#groups.set(id, { ...group });
    copy.#nextGroup = this.#nextGroup;
    copy.#inFlight = new Map(this.#inFlight);
    copy.#known = this.#known.clone();
    copy.#dropped = this.#dropped;
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.map(this.#outgoing, (writer, o) => void writer.data([o.to, o.payload, o.lane, o.after ?? 0]));
    state.map(this.#incoming, (writer, i) => {
      writer.data([i.from, i.group, i.statement.signer, i.statement.payload, i.statement.signature]);
    });
    state.map(this.#groups, (writer, g) => void writer.data([g.from, g.tag, g.outstanding, g.valid]));
    state.data([this.#nextGroup, this.#dropped, this.#inFlight, this.#known.keys()]);
  }
}

/** Returns the bytes that an `Authenticator` with this domain and epoch signs for a payload. */
export function signedBytes(
  { domain, epoch }: Pick<AuthenticatorOptions, 'domain' | 'epoch'>,
  payload: Uint8Array,
): Uint8Array {
  return new ByteWriter(payload.length + 64).string(domain).varint(epoch).bytes(payload).finish();
}

/** Encodes a statement in its wire format: signer, payload, signature. */
export function encodeEnvelope(statement: Signed): Uint8Array {
  const size = statement.payload.length + statement.signature.length + 80;
  return new ByteWriter(size).string(statement.signer).bytes(statement.payload).bytes(statement.signature).finish();
}

/** Decodes an envelope. Returns null if it is malformed, exceeds a limit or has trailing bytes. */
export function decodeEnvelope(bytes: Uint8Array, maxPayload: number): Signed | null {
  const reader = new ByteReader(bytes);
  const statement = {
    signer: reader.string(MAX_ID_BYTES),
    payload: reader.bytes(maxPayload),
    signature: reader.bytes(MAX_SIGNATURE),
  };
  return reader.done() ? statement : null;
}

/** Envelopes up to this many bytes are their own cache key. Longer ones are hashed, which bounds the cache's memory. */
const SHORT = 256;

/** Returns a unique cache key. The prefix prevents a short envelope from colliding with a digest. */
function statementKey(statement: Signed): string {
  const envelope = encodeEnvelope(statement);
  return envelope.length <= SHORT ? `e${latin1(envelope)}` : `d${latin1(sha256(envelope))}`;
}

/** Converts bytes to a string. Uses `apply`, because spreading would go through the slower iterator protocol. */
function latin1(bytes: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, null, bytes) as string;
}
