import { kindOf } from '@hypersync/base/options';
import type { Epoch, FaultClaim, Misbehaviour, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, compareBytes, signedBytes, type Signed } from '@hypersync/consensus-kit';

/** A payload with a member's signature. */
export interface SignedStatement {
  readonly payload: Uint8Array;
  readonly signature: Uint8Array;
}

/** Two conflicting statements signed by one member. Anyone who can verify the signatures can check it. */
export interface Evidence {
  readonly culprit: NodeId;
  /** The mechanism's name for the violation, such as `double-vote` or `double-proposal`. */
  readonly offence: string;
  /** Sorted by payload, so that each pair has one encoding. */
  readonly statements: readonly [SignedStatement, SignedStatement];
}

/**
 * A mechanism's definition of equivocation. Returns the name of the offense (at most 64 ASCII characters) if no correct
 * member would sign both payloads, otherwise null.
 *
 * It must be pure and symmetric, and must not throw on any input. Payloads must include the epoch and slot, or a
 * correct member's statements from different epochs would appear to conflict.
 */
export type ConflictRule = (first: Uint8Array, second: Uint8Array) => string | null;

/** Maximum signature size, in bytes. It fits every supported scheme; an ML-DSA-87 signature has 4,627 bytes. */
export const MAX_SIGNATURE = 8192;
const MAX_ID = 64;
const VERSION = 1;

/**
 * Builds evidence from two statements, or returns null if they do not conflict. The caller must verify the signatures.
 */
export function makeEvidence(
  rule: ConflictRule,
  culprit: NodeId,
  first: SignedStatement,
  second: SignedStatement,
): Evidence | null {
  const order = compareBytes(first.payload, second.payload);
  if (order === 0) return null;
  const statements = order < 0 ? ([first, second] as const) : ([second, first] as const);
  const offence = rule(statements[0].payload, statements[1].payload);
  if (offence !== null && typeof offence !== 'string')
    throw new RangeError(
      `The conflict rule must return the name of an offense or null, but it returned ${kindOf(offence)}.`,
    );
  return offence === null ? null : { culprit, offence, statements };
}

/** Encodes evidence canonically. The offense is omitted, because the receiver derives it from the statements. */
export function encodeEvidence({ culprit, statements }: Evidence): Uint8Array {
  const writer = new ByteWriter(256).u8(VERSION).string(culprit);
  for (const { payload, signature } of statements) writer.bytes(payload).bytes(signature);
  return writer.finish();
}

/**
 * Decodes evidence. Returns null unless the bytes canonically encode two statements that conflict under `rule`. The
 * caller must verify the signatures.
 */
export function decodeEvidence(bytes: Uint8Array, rule: ConflictRule, maxPayload: number): Evidence | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION) reader.fail();
  const culprit = reader.string(MAX_ID);
  const one = (): SignedStatement => ({ payload: reader.bytes(maxPayload), signature: reader.bytes(MAX_SIGNATURE) });
  const [first, second] = [one(), one()];
  if (!reader.done() || compareBytes(first.payload, second.payload) >= 0) return null;
  return makeEvidence(rule, culprit, first, second);
}

/** Returns the two signatures that must be verified before the evidence is accepted. */
export function signedStatements({ culprit, statements }: Evidence): readonly Signed[] {
  return statements.map(({ payload, signature }) => ({ signer: culprit, payload, signature }));
}

/** Converts evidence to a provable report for `effects.evidence`. */
export function toMisbehaviour(evidence: Evidence): Misbehaviour {
  return { culprit: evidence.culprit, kind: evidence.offence, provable: true, proof: encodeEvidence(evidence) };
}

/**
 * Implements `MechanismPlugin.readProof` for a mechanism whose evidence comes from a `ByzantineGuard`.
 *
 * @param domain The domain of the mechanism's `Authenticator` in that epoch.
 */
export function readFaultClaim(proof: Uint8Array, rule: ConflictRule, domain: string, epoch: Epoch): FaultClaim | null {
  const evidence = decodeEvidence(proof, rule, proof.length);
  return evidence === null ? null : toFaultClaim(evidence, domain, epoch);
}

/** Converts evidence to the messages that an `Authenticator` has signed for its statements. */
export function toFaultClaim(
  evidence: Pick<Evidence, 'culprit' | 'offence'> & { readonly statements: readonly SignedStatement[] },
  domain: string,
  epoch: Epoch,
): FaultClaim {
  const statements = evidence.statements.map(({ payload, signature }) => ({
    message: signedBytes({ domain, epoch }, payload),
    signature,
  }));
  return { culprit: evidence.culprit, offence: evidence.offence, statements };
}
