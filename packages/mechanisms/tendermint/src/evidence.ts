import { ByteReader, ByteWriter, hashKey, sameBytes, sha256, type Signed } from '@hypersync/consensus-kit';
import type { Misbehaviour, NodeId } from '@hypersync/interface';
import { decodeHeader, MAX_HEADER, type Header } from './chain/block.ts';
import { decodeMembers } from './chain/validators.ts';
import {
  MAX_SIGNATURE,
  MAX_STATEMENT,
  readStatement,
  type ProposalHead,
  type Statement,
  type Vote,
} from './chain/vote.ts';

/** Number of decided heights whose votes are kept to detect equivocation. */
export const EVIDENCE_DEPTH = 16;

/**
 * Misbehavior that signed messages prove, classified as in CometBFT's "Fork accountability":
 * - F1, equivocation: `double-proposal` and `double-vote`.
 * - F2, `amnesia`. It also covers F3, "back to the past", because a precommit forged for an earlier round conflicts
 *   with the prevotes that followed it.
 * - F4, `phantom`, and F5, `lunatic`.
 */
export type Offence = 'double-proposal' | 'double-vote' | 'amnesia' | 'lunatic' | 'phantom';

export interface SignedPayload {
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
}

/** A decoded proof of misbehavior. */
export interface Evidence {
  readonly kind: Offence;
  readonly culprit: NodeId;
  /** Statements by the culprit. The evidence is valid if their signatures verify. */
  readonly statements: readonly Signed[];
}

/** The offenses, indexed by their tag in an encoded proof. */
export const OFFENCES: readonly Offence[] = ['double-proposal', 'double-vote', 'amnesia', 'lunatic', 'phantom'];
const MAX_ATTACHMENT = 65_000;

/** Returns the offense committed by signing both statements, or null if a correct node may sign both. */
export function offenceOf(
  first: Statement | null,
  second: Statement | null,
): 'double-proposal' | 'double-vote' | 'amnesia' | null {
  if (first === null || second === null) return null;
  if (first.kind === 'proposal' && second.kind === 'proposal') {
    return isSameRound(first.head, second.head) && !isSameHead(first.head, second.head) ? 'double-proposal' : null;
  }
  if (first.kind === 'vote' && second.kind === 'vote' && first.vote.type === second.vote.type) {
    return isSameRound(first.vote, second.vote) && !isSameHead(first.vote, second.vote) ? 'double-vote' : null;
  }
  return violatesLock(first, second) || violatesLock(second, first) ? 'amnesia' : null;
}

function isSameRound(a: ProposalHead, b: ProposalHead): boolean {
  return a.height === b.height && a.round === b.round;
}

function isSameHead(a: ProposalHead, b: ProposalHead): boolean {
  return a.polRound === b.polRound && sameBytes(a.id, b.id);
}

/**
 * Detects amnesia (lines 29 and 40). A validator that precommits a value in round r locks it, and may later prevote or
 * propose another value only with a proof of lock from round r or later.
 */
function violatesLock(locking: Statement, later: Statement): boolean {
  if (locking.kind !== 'vote' || locking.vote.type !== 'precommit') return false;
  if (later.kind === 'vote' && later.vote.type !== 'prevote') return false;
  const lock = locking.vote;
  const choice = later.kind === 'vote' ? later.vote : later.head;
  if (lock.id.length === 0 || choice.id.length === 0 || sameBytes(lock.id, choice.id)) return false;
  return choice.height === lock.height && choice.round > lock.round && choice.polRound < lock.round;
}

function makeProof(
  kind: Offence,
  culprit: NodeId,
  statements: readonly SignedPayload[],
  attachments: readonly Uint8Array[] = [],
): Misbehaviour | null {
  const writer = new ByteWriter(512).u8(OFFENCES.indexOf(kind)).string(culprit);
  writer.list(statements, (w, { payload, signature }) => void w.bytes(payload).bytes(signature));
  const proof = writer.list(attachments, (w, bytes) => void w.bytes(bytes)).finish();
  return readEvidence(proof) === null ? null : { culprit, kind, provable: true, proof };
}

/** Returns evidence if two statements conflict, otherwise null. */
export function contradiction(culprit: NodeId, first: SignedPayload, second: SignedPayload): Misbehaviour | null {
  const kind = offenceOf(readStatement(first.payload), readStatement(second.payload));
  return kind === null ? null : makeProof(kind, culprit, [first, second]);
}

/**
 * Returns evidence that a validator signed a header which is inconsistent with its own parent or height, otherwise
 * null.
 */
export function lunatic(
  culprit: NodeId,
  statement: SignedPayload,
  header: Uint8Array,
  parent: Uint8Array | null,
): Misbehaviour | null {
  return makeProof('lunatic', culprit, [statement], parent === null ? [header] : [header, parent]);
}

/** Returns evidence that a node voted for a header whose validator set does not include it, otherwise null. */
export function phantom(
  culprit: NodeId,
  vote: SignedPayload,
  header: Uint8Array,
  validators: Uint8Array,
): Misbehaviour | null {
  return makeProof('phantom', culprit, [vote], [header, validators]);
}

/** Decodes self-contained evidence. Returns null unless it proves its claim. Signatures are not verified here. */
export function readEvidence(proof: Uint8Array): Evidence | null {
  const reader = new ByteReader(proof);
  const kind = OFFENCES[reader.u8()];
  const culprit = reader.string(64);
  const signed = reader.list(2, (r) => ({
    signer: culprit,
    payload: r.bytes(MAX_STATEMENT),
    signature: r.bytes(MAX_SIGNATURE),
  }));
  const attachments = reader.list(2, (r) => r.bytes(MAX_ATTACHMENT));
  if (!reader.done() || kind === undefined) return null;
  const holds = isPair(kind)
    ? signed.length === 2 && attachments.length === 0 && contradicts(kind, signed)
    : signed.length === 1 && provesHeaderOffence(kind, culprit, signed[0]!.payload, attachments);
  return holds ? { kind, culprit, statements: signed } : null;
}

function isPair(kind: Offence): kind is 'double-proposal' | 'double-vote' | 'amnesia' {
  return kind !== 'lunatic' && kind !== 'phantom';
}

function contradicts(kind: Offence, [first, second]: readonly Signed[]): boolean {
  return offenceOf(readStatement(first!.payload), readStatement(second!.payload)) === kind;
}

/**
 * Checks an offense that takes one statement. The first attachment is the header that the statement names. The second
 * is the parent header for `lunatic`, where it is optional, and the header's validator set for `phantom`.
 */
function provesHeaderOffence(
  kind: 'lunatic' | 'phantom',
  culprit: NodeId,
  payload: Uint8Array,
  [headerBytes, other]: readonly Uint8Array[],
): boolean {
  const statement = readStatement(payload);
  const header = headerBytes === undefined ? null : decodeHeader(headerBytes.slice(0, MAX_HEADER));
  if (statement === null || headerBytes === undefined || header === null) return false;
  const head: ProposalHead | Vote = statement.kind === 'vote' ? statement.vote : statement.head;
  if (!sameBytes(head.id, sha256(headerBytes))) return false;
  if (kind === 'lunatic') return isLunatic(head.height, header, other ?? null);
  const validators = statement.kind === 'vote' && other !== undefined ? decodeMembers(other) : null;
  return validators !== null && validators.key === hashKey(header.validatorsHash) && !validators.has(culprit);
}

/**
 * Returns whether no correct validator signs this header at `height`: it has another height, or it contradicts the
 * parent that it names. Any other header passed as the parent proves nothing.
 */
function isLunatic(height: number, header: Header, parentBytes: Uint8Array | null): boolean {
  if (header.height !== height) return true;
  const parent = parentBytes === null ? null : decodeHeader(parentBytes);
  if (parentBytes === null || parent === null || !sameBytes(sha256(parentBytes), header.parent)) return false;
  return (
    header.height !== parent.height + 1 ||
    header.time <= parent.time ||
    !sameBytes(header.validatorsHash, parent.nextValidatorsHash)
  );
}
