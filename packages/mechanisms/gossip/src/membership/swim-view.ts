import { invariant, type ByteReader, type ByteWriter, type StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';

/** Member states in increasing precedence. Only a member itself announces `left`, on a graceful shutdown. */
export const HEALTH = ['alive', 'suspect', 'dead', 'left'] as const;
export type Health = (typeof HEALTH)[number];

/** A membership update. Only the member concerned increments its incarnation. */
export interface Claim {
  readonly member: number;
  readonly health: Health;
  readonly incarnation: number;
  /** The member that reported `suspect` or `dead`; otherwise the member itself. */
  readonly accuser: number;
}

interface Entry {
  readonly health: Health;
  readonly incarnation: number;
  /** When the member entered this state. `accusers` lists the members that suspect it independently. */
  readonly since: Micros;
  readonly accusers: readonly number[];
}

/** Suspicion timeouts: `longest` with no confirmation, `shortest` with the maximum number of confirmations. */
export interface SuspicionTimes {
  readonly longest: Micros;
  readonly shortest: Micros;
}

/**
 * Accusations above this incarnation are ignored. Otherwise a false one could exhaust the incarnation numbers (doubles
 * are exact up to 2^53) and leave the member unable to refute it.
 */
const MAX_ACCUSED_INCARNATION = 2 ** 52;

/**
 * How far the timeout moves from `longest` to `shortest` after c of k confirmations, in thousandths: log(c + 1) / log(k
 * + 1), from Lifeguard (Dadgar, Phillips, Currey 2018), section IV.B. This is a table because `Math.log` differs
 * between engines.
 */
const SHARE = [[1000], [0, 1000], [0, 631, 1000], [0, 500, 792, 1000]] as const;

/**
 * The local membership view: SWIM (Das, Gupta, Motivala 2002) with incarnation numbers, suspicion and refutation, and
 * Lifeguard's suspicion timeouts that shrink with confirmations. Membership is fixed within an epoch, so a dead member
 * stays listed and can return with a higher incarnation.
 */
export class SwimView {
  readonly #self: number;
  readonly #times: SuspicionTimes;
  readonly #confirmations: number;
  #entries: Entry[];
  #version = 0;
  #suspects = 0;

  constructor(self: number, members: number, times: SuspicionTimes) {
    this.#self = self;
    this.#times = times;
    this.#confirmations = Math.max(0, Math.min(SHARE.length - 1, members - 2));
    const fresh: Entry = { health: 'alive', incarnation: 0, since: 0, accusers: [] };
    this.#entries = Array.from({ length: members }, () => fresh);
  }

  /** A counter that increases with every change to the view. */
  get version(): number {
    return this.#version;
  }

  #set(member: number, entry: Entry): void {
    this.#suspects += Number(entry.health === 'suspect') - Number(this.healthOf(member) === 'suspect');
    this.#entries[member] = entry;
    this.#version++;
  }

  healthOf(member: number): Health {
    return this.#entries[member]!.health;
  }

  incarnationOf(member: number): number {
    return this.#entries[member]!.incarnation;
  }

  /** Returns the members that suspect `member` independently, in order, or the one that declared it dead. */
  accusersOf(member: number): readonly number[] {
    return this.#entries[member]!.accusers;
  }

  get ownIncarnation(): number {
    return this.#entries[this.#self]!.incarnation;
  }

  /** Marks this member alive in a new incarnation, which overrides all claims about earlier ones. */
  startIncarnation(incarnation: number): void {
    const own = this.ownIncarnation;
    invariant(incarnation >= own, "a member's incarnation never falls", { from: own, to: incarnation });
    this.#set(this.#self, { health: 'alive', incarnation, since: 0, accusers: [] });
  }

  /** Marks this member as having left. It refutes no further claims. */
  leave(): void {
    this.#set(this.#self, { health: 'left', incarnation: this.ownIncarnation, since: 0, accusers: [] });
  }

  claimOf(member: number): Claim {
    const { health, incarnation, accusers } = this.#entries[member]!;
    return { member, health, incarnation, accuser: accusers[0] ?? member };
  }

  /** All entries that differ from the initial state, for push-pull. */
  get claims(): readonly Claim[] {
    const claims: Claim[] = [];
    for (const [member, { health, incarnation }] of this.#entries.entries()) {
      if (health !== 'alive' || incarnation > 0) claims.push(this.claimOf(member));
    }
    return claims;
  }

  /**
   * Merges a claim. Returns true if it is new and must be disseminated. A claim against this member is refuted by
   * raising `ownIncarnation`; the caller then disseminates the refutation instead.
   */
  merge(now: Micros, claim: Claim): boolean {
    const isAboutSelf = claim.member === this.#self;
    if (claim.incarnation > MAX_ACCUSED_INCARNATION && (isAboutSelf || claim.health !== 'alive')) return false;
    if (isAboutSelf) return this.#refute(claim);
    // only the member itself may announce this
    if (claim.health === 'left' && claim.accuser !== claim.member) return false;
    const entry = this.#entries[claim.member]!;
    if (!overrides(claim, entry)) return this.#confirm(claim, entry);
    const accusers = claim.health === 'alive' || claim.health === 'left' ? [] : [claim.accuser];
    this.#set(claim.member, { health: claim.health, incarnation: claim.incarnation, since: now, accusers });
    return true;
  }

  #refute({ health, incarnation }: Claim): boolean {
    const own = this.ownIncarnation;
    if (this.healthOf(this.#self) === 'left') return false;
    // An alive claim with a higher incarnation comes from an earlier run whose state this member has lost.
    if (health === 'alive' ? incarnation <= own : incarnation < own) return false;
    this.startIncarnation(incarnation + 1);
    return true;
  }

  /** Counts an independent confirmation of a suspicion, which shortens its timeout. */
  #confirm(claim: Claim, entry: Entry): boolean {
    const same = claim.health === 'suspect' && entry.health === 'suspect' && claim.incarnation === entry.incarnation;
    if (!same || entry.accusers.includes(claim.accuser) || entry.accusers.length > this.#confirmations) return false;
    this.#set(claim.member, { ...entry, accusers: [...entry.accusers, claim.accuser] });
    return true;
  }

  /** Declares dead the suspects whose timeout has expired, and returns them. */
  expire(now: Micros): readonly number[] {
    const dead: number[] = [];
    if (this.#suspects === 0) return dead;
    for (const [member, entry] of this.#entries.entries()) {
      if (entry.health !== 'suspect' || now < this.#deadlineOf(entry)) continue;
      this.#set(member, { ...entry, health: 'dead', since: now, accusers: [this.#self] });
      dead.push(member);
    }
    return dead;
  }

  #deadlineOf(entry: Entry): Micros {
    const { longest, shortest } = this.#times;
    const share = SHARE[this.#confirmations]![Math.min(entry.accusers.length - 1, this.#confirmations)]!;
    return entry.since + longest - Math.floor(((longest - shortest) * share) / 1000);
  }

  get deadline(): Micros {
    let next = Number.POSITIVE_INFINITY;
    if (this.#suspects === 0) return next;
    for (const entry of this.#entries) if (entry.health === 'suspect') next = Math.min(next, this.#deadlineOf(entry));
    return next;
  }

  count(health: Health): number {
    return this.#entries.filter((entry) => entry.health === health).length;
  }

  clone(): SwimView {
    const copy = new SwimView(this.#self, this.#entries.length, this.#times);
    copy.#entries = [...this.#entries];
    copy.#suspects = this.#suspects;
    return copy;
  }

  writeTo(state: StateWriter): void {
    for (const { health, incarnation, since, accusers } of this.#entries) {
      state.data([health, incarnation, since, accusers]);
    }
  }
}

/** SWIM, section 4.2: the higher incarnation wins; within an incarnation, the later state in `HEALTH` wins. */
function overrides(claim: Claim, entry: Entry): boolean {
  if (claim.incarnation !== entry.incarnation) return claim.incarnation > entry.incarnation;
  return HEALTH.indexOf(claim.health) > HEALTH.indexOf(entry.health);
}

export function writeClaim(writer: ByteWriter, claim: Claim): void {
  writer.varint(claim.member).u8(HEALTH.indexOf(claim.health)).varint(claim.incarnation).varint(claim.accuser);
}

export function readClaim(reader: ByteReader, members: number): Claim {
  const member = reader.varint(members - 1);
  const health = HEALTH[reader.u8()];
  if (health === undefined) reader.fail();
  const incarnation = reader.varint();
  return { member, health: health ?? 'alive', incarnation, accuser: reader.varint(members - 1) };
}

/** Upper bound of a claim's encoded size. */
export const CLAIM_BYTES = 16;
