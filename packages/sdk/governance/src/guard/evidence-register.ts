import type { Epoch, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, sha256, type StateWriter, type WeightTable } from '@hypersync/consensus-kit';
import { decodeEvidence, type ConflictRule, type Evidence } from './evidence.ts';

/** Misbehavior proven by evidence that was committed at `index`. The member loses its vote at the end of `epoch`. */
export interface ProvenFault {
  readonly member: NodeId;
  readonly offence: string;
  readonly epoch: Epoch;
  readonly index: number;
  /** The committed evidence, which the host keeps. It must be absent below feature version 6. */
  readonly evidence?: Uint8Array;
}

/** An accusation committed in the current epoch. Except for `valid`, it is the same on every correct node. */
export interface DecidedAccusation {
  readonly index: number;
  /** The member that submitted it to the log. */
  readonly submitter: NodeId;
  readonly bytes: Uint8Array;
  readonly evidence: Evidence;
  /** `digestOf(bytes)`. */
  readonly key: string;
  /** The result of this node's signature check, or null while it is pending. */
  valid: boolean | null;
}

/** Maximum accusations per submitter and epoch, so that one submitter cannot crowd out the others. */
export const ACCUSATIONS_PER_SUBMITTER = 16;
const VERSION = 1;
/** The encoding in which each fault is followed by its evidence. It is used only if a fault has some. */
const VERSION_WITH_EVIDENCE = 2;
const MAX_EVIDENCE_BYTES = 1 << 24;
const NO_EVIDENCE = new Uint8Array(0);
const MAX_FAULTS = 1 << 16;
const MAX_ACCUSATIONS = 1 << 16;

/**
 * The register of committed evidence. Its contents depend only on the log and on deterministic signature checks, so all
 * correct nodes find the same members faulty.
 */
export class EvidenceRegister {
  readonly #members: WeightTable;
  readonly #rule: ConflictRule;
  readonly #maxPayload: number;
  /** In log order. */
  #accusations: DecidedAccusation[] = [];
  #faults = new Map<NodeId, ProvenFault>();

  constructor(members: WeightTable, rule: ConflictRule, maxPayload: number) {
    this.#members = members;
    this.#rule = rule;
    this.#maxPayload = maxPayload;
  }

  get faults(): readonly ProvenFault[] {
    return [...this.#faults.values()];
  }

  hasProvenFault(member: NodeId): boolean {
    return this.#faults.has(member);
  }

  /**
   * Whether the member has a proven fault, or will have one at the end of the epoch because of a verified accusation.
   */
  hasVerifiedEvidence(member: NodeId): boolean {
    const isTrue = ({ evidence, valid }: DecidedAccusation): boolean => valid === true && evidence.culprit === member;
    return this.hasProvenFault(member) || this.#accusations.some(isTrue);
  }

  /**
   * Records a committed accusation. Ignores it and returns null if it is malformed, involves a non-member, accuses a
   * member with a proven fault, repeats the submitter's accusation of the same member, or exceeds the submitter's
   * limit.
   */
  enter(index: number, submitter: NodeId, bytes: Uint8Array): DecidedAccusation | null {
    const evidence = decodeEvidence(bytes, this.#rule, this.#maxPayload);
    if (evidence === null || !this.#members.has(evidence.culprit) || !this.#members.has(submitter)) return null;
    if (this.hasProvenFault(evidence.culprit)) return null;
    let submitted = 0;
    for (const other of this.#accusations) {
      if (other.submitter !== submitter) continue;
      if (other.evidence.culprit === evidence.culprit || ++submitted >= ACCUSATIONS_PER_SUBMITTER) return null;
    }
    const accusation = { index, submitter, bytes, evidence, key: digestOf(bytes), valid: null };
    this.#accusations.push(accusation);
    return accusation;
  }

  answer(bytes: Uint8Array, valid: boolean): void {
    const key = digestOf(bytes);
    for (const accusation of this.#accusations) if (accusation.key === key) accusation.valid = valid;
  }

  /** Records a fault that the mechanism's chain has established. Returns false for a non-member or a known offender. */
  addFault(fault: ProvenFault): boolean {
    const { member } = fault;
    if (!this.#members.has(member) || this.hasProvenFault(member)) return false;
    this.#faults.set(member, fault);
    return true;
  }

  /** Returns the accusations whose signatures this node has not checked yet. They block the end of the epoch. */
  unanswered(): DecidedAccusation[] {
    return this.#accusations.filter(({ valid }) => valid === null);
  }

  /**
   * Turns the verified accusations into proven faults and starts a new epoch.
   * @throws RangeError if an accusation has not been checked.
   */
  endEpoch(epoch: Epoch, keepsEvidence: boolean): ProvenFault[] {
    if (this.unanswered().length > 0)
      throw new RangeError('The epoch cannot end before all committed evidence has been checked.');
    const found: ProvenFault[] = [];
    for (const { index, bytes, evidence, valid } of this.#accusations) {
      if (valid !== true || this.hasProvenFault(evidence.culprit)) continue;
      const fault = { member: evidence.culprit, offence: evidence.offence, epoch, index };
      const kept = keepsEvidence ? { ...fault, evidence: bytes } : fault;
      this.#faults.set(evidence.culprit, kept);
      found.push(kept);
    }
    this.#accusations = [];
    return found;
  }

  /** Encodes the register canonically. The bytes are equal on all correct nodes that have applied the same log. */
  encode(): Uint8Array {
    const faults = [...this.#faults.values()].sort((a, b) => (a.member < b.member ? -1 : 1));
    const hasEvidence = faults.some(({ evidence }) => evidence !== undefined && evidence.length > 0);
    const writer = new ByteWriter(256).u8(hasEvidence ? VERSION_WITH_EVIDENCE : VERSION);
    writer.list(faults, (w, { member, offence, epoch, index, evidence = NO_EVIDENCE }) => {
      w.string(member).string(offence).varint(epoch).varint(index);
      if (hasEvidence) w.bytes(evidence);
    });
    writer.list(
      this.#accusations,
      (w, { index, submitter, bytes }) => void w.varint(index).string(submitter).bytes(bytes),
    );
    return writer.finish();
  }

  /**
   * Restores the state from `encode`. Its accusations must be checked again. Returns false and changes nothing if the
   * bytes are invalid.
   */
  restore(bytes: Uint8Array, maxEvidence: number): boolean {
    const copy = new EvidenceRegister(this.#members, this.#rule, this.#maxPayload);
    const reader = new ByteReader(bytes);
    for (const fault of readFaults(reader)) copy.#faults.set(fault.member, fault);
    let last = 0;
    reader.list(MAX_ACCUSATIONS, (r) => {
      const [index, submitter, evidence] = [r.varint(), r.string(64), r.bytes(maxEvidence)];
      if (!r.ok || index < last || copy.enter(index, submitter, evidence) === null) r.fail();
      last = index;
    });
    if (!reader.done()) return false;
    this.#faults = copy.#faults;
    this.#accusations = copy.#accusations;
    return true;
  }

  clone(): EvidenceRegister {
    const copy = new EvidenceRegister(this.#members, this.#rule, this.#maxPayload);
    copy.#faults = new Map(this.#faults);
    copy.#accusations = this.#accusations.map((accusation) => ({ ...accusation }));
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.bytes(this.encode()).data(this.#accusations.map(({ valid }) => valid));
  }
}

function readFaults(reader: ByteReader): ProvenFault[] {
  const version = reader.u8();
  if (version !== VERSION && version !== VERSION_WITH_EVIDENCE) reader.fail();
  let previous = '';
  return reader.list(MAX_FAULTS, (r) => {
    const fault = { member: r.string(64), offence: r.string(128), epoch: r.varint(), index: r.varint() };
    if (fault.member <= previous) r.fail();
    previous = fault.member;
    const evidence = version === VERSION_WITH_EVIDENCE ? r.bytes(MAX_EVIDENCE_BYTES) : NO_EVIDENCE;
    return evidence.length === 0 ? fault : { ...fault, evidence };
  });
}

/**
 * Decodes the members that must not vote in the next epoch from the `Sealed.state` of a mechanism that commits
 * evidence. Empty input means that there are none. Returns null if the input is malformed or has pending accusations.
 */
export function decodeProvenFaults(bytes: Uint8Array): readonly ProvenFault[] | null {
  if (bytes.length === 0) return [];
  const reader = new ByteReader(bytes);
  const faults = readFaults(reader);
  const open = reader.varint();
  return reader.done() && open === 0 ? faults : null;
}

/** Returns the key that identifies encoded evidence. */
export function digestOf(evidence: Uint8Array): string {
  return hashKey(sha256(evidence));
}
