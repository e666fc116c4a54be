import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Input, Member, Micros, Misbehaviour, NodeId } from '@hypersync/interface';
import type { StateWriter, WeightTable } from '@hypersync/consensus-kit';
import { AuditTrail, type AuditEntry } from './audit-trail.ts';
import { guardConfig, type GuardConfig } from './config.ts';
import { digestOf, EvidenceRegister, type ProvenFault } from './evidence-register.ts';
import {
  decodeEvidence,
  encodeEvidence,
  makeEvidence,
  MAX_SIGNATURE,
  signedStatements,
  toMisbehaviour,
  type ConflictRule,
  type Evidence,
  type SignedStatement,
} from './evidence.ts';
import { EvidenceChecks, type EvidenceCheck } from './evidence-checks.ts';
import { ReplayWindow } from './replay-window.ts';
import { SilenceWatch } from './silence-watch.ts';
import { StatementMemory, type Slot } from './statement-memory.ts';
import { SuspicionTracker, type Admission, type Standing, type Suspicion } from './suspicion.ts';

/** Options for a `ByzantineGuard`. */
export interface GuardOptions {
  readonly self: NodeId;
  readonly members: WeightTable;
  readonly epoch: Epoch;
  /** The mechanism's rule for which statements conflict. */
  readonly conflict: ConflictRule;
  /** Maximum size of a statement's payload, in bytes. It bounds the evidence accepted from peers. */
  readonly maxPayload: number;
  readonly config?: Partial<GuardConfig>;
}

/** The replay protection fields of a message. `age` is in microseconds, or null if no clock is available. */
export interface Freshness {
  readonly epoch: Epoch;
  /** A safe integer that increases with each of the sender's messages, even across restarts. */
  readonly nonce: number;
  readonly age: Micros | null;
}

/** Maximum proofs kept per offender. More would add no information. */
const PROOFS_PER_CULPRIT = 8;
/** The bytes that encoded evidence needs for its version, the offender's ID and the length prefixes. */
const EVIDENCE_OVERHEAD_BYTES = 128;

const GUARD_OPTIONS: OptionRules<GuardOptions> = {
  self: 'string',
  members: 'object',
  epoch: 'number',
  conflict: 'function',
  maxPayload: 'number',
  config: {
    halfLifeMs: 'number?',
    slowAt: 'number?',
    deprioritiseAt: 'number?',
    quarantineAt: 'number?',
    quarantineMs: 'number?',
    slowedPerSecond: 'number?',
    quarantinedPerSecond: 'number?',
    silenceMs: 'number?',
    replayWindowMs: 'number?',
    statementsPerMember: 'number?',
    entriesPerMember: 'number?',
  },
};

/**
 * Detects and responds to misbehavior on behalf of one node. It keeps two kinds of state strictly apart:
 *
 * - Local suspicion (`suspect`, `witness`, `expect`, `standingOf`, `admit`) is reversible and decays. It can slow,
 *   deprioritize, report or quarantine a peer, but never removes a vote.
 * - Committed evidence (`decide`, `endEpoch`, `votingMembers`) is the same on all correct nodes. It removes a member's
 *   vote at the end of an epoch, given two conflicting statements whose signatures this node has verified.
 *
 * No accusation is taken on trust. Each becomes an `EvidenceCheck`, whose signatures the caller verifies before it
 * passes the result to `answer`. The guard is deterministic, cloneable and bounded per member, and untrusted bytes
 * never make it throw.
 */
export class ByzantineGuard {
  readonly #options: GuardOptions;
  readonly #config: GuardConfig;
  #epoch: Epoch;
  #suspicion: SuspicionTracker;
  #statements: StatementMemory;
  #silence: SilenceWatch;
  #checks: EvidenceChecks;
  #register: EvidenceRegister;
  #trail: AuditTrail;
  readonly #windows = new Map<NodeId, ReplayWindow>();
  /** Verified evidence, by offender and digest. */
  readonly #proven = new Map<NodeId, Map<string, Evidence>>();
  #reports: Misbehaviour[] = [];

  /** @throws RangeError if the configuration is invalid (see `GUARD_SETTINGS`). */
  constructor(options: GuardOptions) {
    assertOptions('ByzantineGuard', options, GUARD_OPTIONS);
    this.#options = options;
    this.#config = guardConfig(options.config ?? {});
    this.#epoch = options.epoch;
    this.#suspicion = new SuspicionTracker(this.#config, options.members);
    this.#statements = new StatementMemory(this.#config.statementsPerMember);
    this.#silence = new SilenceWatch(this.#config.silenceMs * 1000);
    this.#checks = new EvidenceChecks();
    this.#register = new EvidenceRegister(options.members, options.conflict, options.maxPayload);
    this.#trail = new AuditTrail(this.#config.entriesPerMember, this.#maxEvidence);
  }

  get #maxEvidence(): number {
    return 2 * (this.#options.maxPayload + MAX_SIGNATURE) + EVIDENCE_OVERHEAD_BYTES;
  }

  // ---- Local suspicion

  /**
   * Adds suspicion points for a peer. `peer` must be the sender that the transport authenticated, never a name from a
   * message.
   */
  suspect(now: Micros, peer: NodeId, what: Suspicion, count = 1): void {
    if (peer === this.#options.self || !this.#options.members.has(peer)) return;
    this.#trail.note(now, peer, 'suspected', what, count);
    const status = this.#suspicion.charge(now, peer, what, count);
    if (status === null) return;
    this.#trail.note(now, peer, 'standing', status);
    // `#prove` has already reported an equivocation, together with its proof.
    if (status === 'quarantined' && what !== 'equivocation')
      this.#reports.push({ culprit: peer, kind: `suspected-${what}`, provable: false, proof: new Uint8Array(0) });
  }

  /**
   * Records a statement whose signature has been verified, in constant time. If the signer has signed a conflicting
   * statement for the same slot, returns new evidence and adds it to the reports.
   */
  witness(now: Micros, signer: NodeId, slot: Slot, statement: SignedStatement): Evidence | null {
    if (!this.#options.members.has(signer)) return null;
    const earlier = this.#statements.enter(signer, slot, statement);
    return earlier === null ? null : this.contradiction(now, signer, earlier, statement);
  }

  /**
   * Records a conflict that the caller found between two verified statements, such as surround votes in different
   * slots. Returns the evidence if it is valid and new.
   */
  contradiction(now: Micros, signer: NodeId, first: SignedStatement, second: SignedStatement): Evidence | null {
    const evidence = makeEvidence(this.#options.conflict, signer, first, second);
    return evidence === null || !this.#prove(now, evidence) ? null : evidence;
  }

  /**
   * Checks a message for replay, and returns true at most once per nonce. A stale, duplicate or wrong-epoch message
   * adds only a few suspicion points, because the network can also cause it.
   */
  isFresh(now: Micros, peer: NodeId, { epoch, nonce, age }: Freshness): boolean {
    if (!this.#options.members.has(peer)) return false;
    if (epoch !== this.#epoch) return this.#notFresh(now, peer, 'wrong-epoch');
    if (age !== null && age > this.#config.replayWindowMs * 1000) return this.#notFresh(now, peer, 'stale');
    let window = this.#windows.get(peer);
    if (window === undefined) this.#windows.set(peer, (window = new ReplayWindow()));
    return window.enter(nonce) || this.#notFresh(now, peer, 'replay');
  }

  #notFresh(now: Micros, peer: NodeId, why: Suspicion): false {
    this.suspect(now, peer, why);
    return false;
  }

  /**
   * Expects a message from a peer. Unless `heard` is called within `silenceMs`, `tick` penalizes the peer for silence.
   */
  expect(now: Micros, peer: NodeId): void {
    if (peer !== this.#options.self && this.#options.members.has(peer)) this.#silence.expect(now, peer);
  }

  /** Cancels the deadline that `expect` set for a peer. */
  heard(peer: NodeId): void {
    this.#silence.heard(peer);
  }

  nextDeadline(): Micros | null {
    return this.#silence.nextDeadline();
  }

  /** Penalizes the peers whose expected message is overdue. */
  tick(now: Micros): void {
    for (const peer of this.#silence.takeOverdue(now)) this.suspect(now, peer, 'silence');
  }

  /**
   * Decides how to treat a message from a peer, in constant time. A quarantined peer's messages are still admitted at a
   * low rate, because its votes still count.
   */
  admit(now: Micros, peer: NodeId): Admission {
    return this.#suspicion.admit(now, peer);
  }

  /**
   * Yields a step's inputs in processing order. Messages from suspected peers are deferred to the end, or dropped with
   * a call to `refused`. Admission is evaluated lazily, so it reflects misbehavior found earlier in the same step.
   */
  *inTurn<I extends Input>(now: Micros, inputs: readonly I[], refused: () => void): Generator<I, void, void> {
    const deferred: I[] = [];
    for (const input of inputs) {
      const admission = input.t === 'message' ? this.admit(now, input.from) : 'process';
      if (admission === 'process') yield input;
      else if (admission === 'defer') deferred.push(input);
      else refused();
    }
    yield* deferred;
  }

  /** Returns a peer's status, which follows from its suspicion points. */
  standingOf(now: Micros, peer: NodeId): Standing {
    return this.#suspicion.standingOf(now, peer);
  }

  /** Returns a peer's current suspicion points, or 0 if it has none. Use it to choose which peer to ask first. */
  penaltyOf(now: Micros, peer: NodeId): number {
    return this.#suspicion.pointsOf(now, peer);
  }

  quarantined(now: Micros): readonly NodeId[] {
    return this.#suspicion.quarantined(now);
  }

  /** Clears the local suspicion of a peer, as an operator may request. Committed proofs of misbehavior remain. */
  release(now: Micros, peer: NodeId): void {
    this.#suspicion.release(peer);
    this.#trail.note(now, peer, 'released', '');
  }

  /** Returns the reports since the last call, for `effects.evidence`. */
  takeReports(): readonly Misbehaviour[] {
    const reports = this.#reports;
    this.#reports = [];
    return reports;
  }

  // ---- Accusations from peers

  /**
   * Handles evidence received from a peer and returns the signatures to verify. Returns null if the evidence is invalid
   * (the sender is penalized), already known or about a non-member, or if the sender has too many checks pending.
   */
  accuse(now: Micros, from: NodeId, bytes: Uint8Array): EvidenceCheck | null {
    const evidence = decodeEvidence(bytes, this.#options.conflict, this.#options.maxPayload);
    if (evidence === null) {
      this.suspect(now, from, 'false-accusation');
      return null;
    }
    if (!this.#options.members.has(evidence.culprit) || this.#isProven(evidence, bytes)) return null;
    return this.#checks.open(from, bytes, signedStatements(evidence));
  }

  /** Completes an evidence check with the result of verification. Returns the evidence if it is valid and new. */
  answer(now: Micros, id: number, valid: boolean): Evidence | null {
    const pending = this.#checks.close(id);
    const evidence =
      pending === null ? null : decodeEvidence(pending.bytes, this.#options.conflict, this.#options.maxPayload);
    if (pending === null || evidence === null) return null;
    this.#register.answer(pending.bytes, valid);
    if (valid) return this.#prove(now, evidence) ? evidence : null;
    this.#trail.note(now, pending.from, 'refuted', evidence.culprit);
    this.suspect(now, pending.from, 'false-accusation');
    return null;
  }

  #isProven(evidence: Evidence, bytes: Uint8Array): boolean {
    return this.#proven.get(evidence.culprit)?.has(digestOf(bytes)) ?? false;
  }

  /** Records and reports verified evidence. Returns false if it is already known or the offender's limit is reached. */
  #prove(now: Micros, evidence: Evidence): boolean {
    const { culprit, offence } = evidence;
    let proven = this.#proven.get(culprit);
    if (proven === undefined) this.#proven.set(culprit, (proven = new Map()));
    const bytes = encodeEvidence(evidence);
    const key = digestOf(bytes);
    if (proven.has(key) || proven.size >= PROOFS_PER_CULPRIT) return false;
    proven.set(key, evidence);
    this.#trail.note(now, culprit, 'proven', offence, 1, bytes);
    this.#reports.push(toMisbehaviour(evidence));
    this.suspect(now, culprit, 'equivocation');
    return true;
  }

  /** Returns all evidence that this node has verified, which a proposer may put into the log. */
  provenEvidence(): readonly Evidence[] {
    return [...this.#proven.values()].flatMap((proven) => [...proven.values()]);
  }

  // ---- Committed evidence

  /**
   * Handles an accusation by `submitter` that was committed at `index`. Call it for every committed accusation, in log
   * order; several may share an index.
   * @returns The check that must complete before the epoch can end, or null if none is needed.
   */
  decide(now: Micros, index: number, submitter: NodeId, bytes: Uint8Array): EvidenceCheck | null {
    const accusation = this.#register.enter(index, submitter, bytes);
    if (accusation === null) return null;
    this.#trail.note(now, accusation.evidence.culprit, 'decided', accusation.evidence.offence);
    if (!this.#isProven(accusation.evidence, bytes)) return this.#startCheck(submitter, bytes, accusation.evidence);
    this.#register.answer(bytes, true);
    return null;
  }

  #startCheck(from: NodeId, bytes: Uint8Array, evidence: Evidence): EvidenceCheck {
    return this.#checks.openDecided(from, bytes, signedStatements(evidence));
  }

  /**
   * Starts a new check for each committed accusation that is not verified yet. After `restoreDecided`, that is all of
   * them.
   */
  openInquiries(): readonly EvidenceCheck[] {
    return this.#register
      .unanswered()
      .map(({ submitter, bytes, evidence }) => this.#startCheck(submitter, bytes, evidence));
  }

  /** True if all committed evidence has been checked, so that `endEpoch` may be called. */
  get mayEndEpoch(): boolean {
    return this.#register.unanswered().length === 0;
  }

  /**
   * Ends the epoch. Removes the vote of each member with committed and verified evidence against it, and clears the
   * epoch's statements, timers and nonces.
   * @param keepsEvidence Whether the faults hold their evidence, which needs feature version 6.
   * @returns The newly proven faults, which are the same on every correct node.
   * @throws RangeError unless `mayEndEpoch` is true.
   */
  endEpoch(now: Micros, keepsEvidence = false): readonly ProvenFault[] {
    const faults = this.#register.endEpoch(this.#epoch, keepsEvidence);
    for (const { member, offence } of faults) this.#trail.note(now, member, 'convicted', offence);
    this.#epoch++;
    this.#statements.clear();
    this.#silence.clear();
    this.#windows.clear();
    return faults;
  }

  /**
   * Records a proven fault directly. Use it instead of `decide` if members verify evidence before voting for its block,
   * and the chain itself determines when a vote is removed.
   * @param proof Stored in the audit trail, unless it is too large.
   */
  convict(now: Micros, fault: ProvenFault, proof: Uint8Array): void {
    if (!this.#register.addFault(fault)) return;
    const { member, offence } = fault;
    const kept = proof.length <= this.#maxEvidence ? proof : new Uint8Array(0);
    this.#trail.note(now, member, 'convicted', offence, 1, kept);
  }

  /** Whether the log already holds verified evidence against this member, so that more is unnecessary. */
  isDoomed(member: NodeId): boolean {
    return this.#register.hasVerifiedEvidence(member);
  }

  /** All proven faults so far. */
  get convictions(): readonly ProvenFault[] {
    return this.#register.faults;
  }

  /** Returns the members without a proven fault. Local suspicion does not affect the result. */
  votingMembers(members: readonly Member[] = this.#options.members.members): readonly Member[] {
    return members.filter(({ id }) => !this.#register.hasProvenFault(id));
  }

  /** Encodes the committed state canonically, for snapshots and for transfer to the next epoch. */
  encodeDecided(): Uint8Array {
    return this.#register.encode();
  }

  /**
   * Restores the state from `encodeDecided`. Call `openInquiries` afterwards. Returns false and changes nothing if the
   * bytes are invalid.
   */
  restoreDecided(bytes: Uint8Array): boolean {
    return this.#register.restore(bytes, this.#maxEvidence);
  }

  // ---- Audit trail

  /** Returns the audit trail, oldest entry first. */
  auditTrail(): readonly AuditEntry[] {
    return this.#trail.entries();
  }

  exportAudit(): Uint8Array {
    return this.#trail.encode();
  }

  /** Restores the trail from `exportAudit`. Returns false and changes nothing if the bytes are invalid. */
  restoreAudit(bytes: Uint8Array): boolean {
    return this.#trail.restore(bytes);
  }

  clone(): ByzantineGuard {
    const copy = new ByzantineGuard(this.#options);
    copy.#epoch = this.#epoch;
    copy.#suspicion = this.#suspicion.clone();
    copy.#statements = this.#statements.clone();
    copy.#silence = this.#silence.clone();
    copy.#checks = this.#checks.clone();
    copy.#register = this.#register.clone();
    copy.#trail = this.#trail.clone();
    for (const [peer, window] of this.#windows) copy.#windows.set(peer, window.clone());
    for (const [culprit, proven] of this.#proven) copy.#proven.set(culprit, new Map(proven));
    copy.#reports = [...this.#reports];
    return copy;
  }

  /** Adds the whole state to a fingerprint. */
  writeTo(state: StateWriter): void {
    state.varint(this.#epoch);
    for (const part of [this.#suspicion, this.#statements, this.#silence, this.#checks, this.#register, this.#trail])
      part.writeTo(state);
    state.map(this.#windows, (writer, window) => {
      window.writeTo(writer);
    });
    state.map(this.#proven, (writer, proven) => void writer.set(new Set(proven.keys())));
    state.list(this.#reports, (writer, { culprit, kind }) => void writer.data([culprit, kind]));
  }
}
