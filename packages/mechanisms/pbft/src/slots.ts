import type { NodeId, Token } from '@hypersync/interface';
import { invariant, type StateWriter, type WeightTable } from '@hypersync/consensus-kit';
import { NULL_BATCH, NULL_KEY, type Batch } from './wire/batch.ts';
import type { PrepareCertificate } from './wire/prepare-certificate.ts';
import type { Certificate, Claim, Commit } from './wire/statements.ts';
import { MAX_DIGESTS_PER_NUMBER } from './views/view-change.ts';

/**
 * A replica's PREPARE or COMMIT. Signatures are verified only as needed for a quorum, so `state` is `held` (not
 * verified), `asked` (being verified) or `good` (verified).
 */
export interface Vote {
  readonly view: number;
  readonly digest: Uint8Array;
  readonly key: string;
  readonly signature: Uint8Array;
  state: 'held' | 'asked' | 'good';
}

/** The PRE-PREPARE that this replica accepted in the current view. */
export interface Accepted {
  readonly view: number;
  readonly digest: Uint8Array;
  readonly key: string;
  /** The request IDs; null if the slot came from a NEW-VIEW, which gives only the digest. */
  readonly ids: readonly Uint8Array[] | null;
  /**
   * The primary's signature, kept as evidence. It is empty on the primary itself, with channel authentication, and if
   * the slot came from a NEW-VIEW. Without `Shape.proves`, a restart loses it.
   */
  readonly signature: Uint8Array;
}

/** One of our own statements, kept for retransmission. */
export interface OwnStatement {
  readonly view: number;
  readonly digest: Uint8Array;
  /** The write that must be durable before it is sent; 0 if there is none to wait for. */
  readonly token: Token;
  /** Empty with channel authentication. */
  readonly signature: Uint8Array;
}

/** The batch for which a slot has a quorum of COMMITs. */
export interface Committed {
  readonly view: number;
  readonly key: string;
  /**
   * The commit certificate; null with channel authentication. It is stored because later views may replace the votes.
   */
  readonly commit: Certificate<Commit> | null;
}

type OwnVotes = { 'PRE-PREPARE': OwnStatement | null; PREPARE: OwnStatement | null; COMMIT: OwnStatement | null };

/** The protocol state of one sequence number between the watermarks. */
export class Slot {
  readonly number: number;
  accepted: Accepted | null = null;
  /** The batch of the accepted PRE-PREPARE. */
  batch: Batch | null = null;
  /** PREPAREs of the current view. */
  readonly prepares = new Map<NodeId, Vote>();
  /** Each replica's COMMIT of the highest view. They are counted during a view change too. */
  readonly commits = new Map<NodeId, Vote>();
  readonly own: OwnVotes = { 'PRE-PREPARE': null, PREPARE: null, COMMIT: null };
  /** Whether the slot is prepared in the view of `accepted`. */
  prepared = false;
  committed: Committed | null = null;
  /** This slot's Q entries: each pre-prepared digest with the latest view in which it was pre-prepared. */
  readonly prePreparedClaims = new Map<string, Claim>();
  /** This slot's P entry. */
  preparedClaim: Claim | null = null;
  /** The other members' votes behind the P entry; null without `Shape.proves`. */
  prepareCertificate: PrepareCertificate | null = null;
  /** Keys of the batches that this slot retains, in memory and on disk. */
  readonly bodies = new Set<string>();

  constructor(number: number) {
    this.number = number;
  }

  /**
   * Returns whether a digest may be pre-prepared without exceeding the bound on Q. Known and null digests always may.
   * The last place in Q is reserved for the null digest.
   */
  admits(key: string): boolean {
    if (key === NULL_KEY || this.prePreparedClaims.has(key)) return true;
    return this.prePreparedClaims.size < MAX_DIGESTS_PER_NUMBER - 1;
  }

  /**
   * Adds the accepted digest to Q. If a NEW-VIEW requires it and Q is full, evicts the oldest entry that is not in P.
   */
  claimPrePrepared(): void {
    const { view, digest, key } = this.accepted!;
    for (const claim of this.prePreparedClaims.values()) {
      const conflicts = claim.view === view && claim.key !== key;
      invariant(!conflicts, 'a replica pre-prepares one batch per view and number', { view, number: this.number });
    }
    if (!this.prePreparedClaims.has(key) && this.prePreparedClaims.size >= MAX_DIGESTS_PER_NUMBER) {
      const others = [...this.prePreparedClaims.values()].filter((claim) => claim.key !== this.preparedClaim?.key);
      this.prePreparedClaims.delete(others.reduce((oldest, one) => (one.view < oldest.view ? one : oldest)).key);
    }
    this.prePreparedClaims.set(key, { number: this.number, view, digest, key });
  }

  claimPrepared(): void {
    const { view, digest, key } = this.accepted!;
    const last = this.preparedClaim?.view ?? -1;
    invariant(view > last, 'a replica votes to commit once per view and number', { view, last, number: this.number });
    this.preparedClaim = { number: this.number, view, digest, key };
  }

  /** Discards the old view's state, except for the P and Q entries and the COMMITs. */
  leaveView(view: number): void {
    this.accepted = null;
    this.batch = null;
    this.prepared = false;
    for (const [id, vote] of this.prepares) if (vote.view !== view) this.prepares.delete(id);
  }

  clone(): Slot {
    const copy = new Slot(this.number);
    copy.accepted = this.accepted;
    copy.batch = this.batch;
    for (const [id, vote] of this.prepares) copy.prepares.set(id, { ...vote });
    for (const [id, vote] of this.commits) copy.commits.set(id, { ...vote });
    Object.assign(copy.own, this.own);
    copy.prepared = this.prepared;
    copy.committed = this.committed;
    for (const [key, claim] of this.prePreparedClaims) copy.prePreparedClaims.set(key, claim);
    copy.preparedClaim = this.preparedClaim;
    copy.prepareCertificate = this.prepareCertificate;
    for (const key of this.bodies) copy.bodies.add(key);
    return copy;
  }

  writeTo(state: StateWriter): void {
    const votes = (map: ReadonlyMap<NodeId, Vote>) =>
      state.map(map, (w, { view, key, state: known }) => void w.data([view, key, known]));
    const own = ({ view, digest, signature, token }: OwnStatement) => [view, digest, signature, token];
    votes(this.prepares);
    votes(this.commits);
    state.data([this.number, this.accepted?.view, this.accepted?.key, this.batch?.key, this.prepared]);
    state.data([this.committed?.view, this.committed?.key, this.preparedClaim?.view, this.preparedClaim?.key]);
    state.map(this.prePreparedClaims, (w, { view }) => void w.varint(view));
    state.data(Object.values(this.own).map((one) => (one === null ? null : own(one))));
    state.set(this.bodies);
  }
}

/** The message log between the watermarks h and h + L (OSDI 1999, section 4.3). Nothing outside them is stored. */
export class Slots {
  readonly #window: number;
  readonly #slots = new Map<number, Slot>();
  #low = 0;

  constructor(window: number) {
    this.#window = window;
  }

  /** The low watermark h: the sequence number of the last stable checkpoint. */
  get low(): number {
    return this.#low;
  }

  /** The high watermark H. */
  get high(): number {
    return this.#low + this.#window;
  }

  isInWindow(number: number): boolean {
    return number > this.#low && number <= this.high;
  }

  /** Returns a slot, creating it if necessary, or null outside the watermarks. */
  ensure(number: number): Slot | null {
    if (!this.isInWindow(number)) return null;
    let slot = this.#slots.get(number);
    if (slot === undefined) this.#slots.set(number, (slot = new Slot(number)));
    return slot;
  }

  peek(number: number): Slot | undefined {
    return this.#slots.get(number);
  }

  /** Returns the slots in no particular order. */
  all(): Iterable<Slot> {
    return this.#slots.values();
  }

  /** Returns the slots by ascending sequence number. */
  sorted(): Slot[] {
    return [...this.#slots.values()].sort((a, b) => a.number - b.number);
  }

  /** Raises the low watermark and returns the discarded slots. */
  advance(low: number): Slot[] {
    invariant(low >= this.#low, 'the low watermark never falls', { from: this.#low, to: low });
    this.#low = low;
    const gone = [...this.#slots.values()].filter(({ number }) => number <= low);
    for (const { number } of gone) this.#slots.delete(number);
    return gone;
  }

  clone(): Slots {
    const copy = new Slots(this.#window);
    copy.#low = this.#low;
    for (const [number, slot] of this.#slots) copy.#slots.set(number, slot.clone());
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#low).map(this.#slots, (w, slot) => slot.writeTo(w));
  }
}

/** Sums the weight of the matching votes that are verified or being verified, and lists the unverified ones. */
export function tallyVotes(
  votes: ReadonlyMap<NodeId, Vote>,
  { view, key }: { readonly view: number; readonly key: string },
  table: WeightTable,
): { good: number; asked: number; held: [NodeId, Vote][] } {
  const tally = { good: 0, asked: 0, held: [] as [NodeId, Vote][] };
  for (const [id, vote] of votes) {
    if (vote.view !== view || vote.key !== key) continue;
    if (vote.state === 'held') tally.held.push([id, vote]);
    else tally[vote.state] += table.weightOf(id);
  }
  return tally;
}

/** Reference-counted batches, by digest. */
export class BatchStore {
  readonly #batches = new Map<string, { readonly batch: Batch; holders: number }>();

  get size(): number {
    return this.#batches.size;
  }

  get(key: string): Batch | undefined {
    return key === NULL_KEY ? NULL_BATCH : this.#batches.get(key)?.batch;
  }

  hold(batch: Batch): void {
    if (batch.key === NULL_KEY) return;
    const known = this.#batches.get(batch.key);
    if (known === undefined) this.#batches.set(batch.key, { batch, holders: 1 });
    else known.holders++;
  }

  release(key: string): void {
    const known = this.#batches.get(key);
    if (known !== undefined && --known.holders === 0) this.#batches.delete(key);
  }

  clone(): BatchStore {
    const copy = new BatchStore();
    for (const [key, entry] of this.#batches) copy.#batches.set(key, { ...entry });
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#batches, (w, { holders }) => void w.varint(holders));
  }
}
