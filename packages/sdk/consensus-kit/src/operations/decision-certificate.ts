import { assertOptions, booleanFrom, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Member, NodeId } from '@hypersync/interface';
import { hashTree, rootFrom, type HashTree } from '@hypersync/interface/hash-tree';
import { decodeAttestation, decodeReceipt, rootOf, statementOf } from '@hypersync/interface/receipt';
import { MAX_ID_BYTES, signedBytes, type Signed } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { sha256 } from '../sha256.ts';
import { WeightTable } from '../weights.ts';
import { attestedStatement, readAttestations } from './attested-certificate.ts';
import { computeBatchId, leavesOf, MAX_OPERATIONS, operationLeaf, type SignedBatch } from './signed-batch.ts';
import { hashKey } from './hash-key.ts';

/**
 * Returns a function that builds the certificate for the operation at an index of a decided batch. A certificate
 * consists of the mechanism's proof that the batch was decided and the operation's Merkle path. If `proof` is empty, so
 * are the certificates.
 */
export function certifierOf(proof: Uint8Array, batch: SignedBatch): (place: number) => Uint8Array {
  if (proof.length === 0) return () => proof;
  const { origin, incarnation, number, operations } = batch;
  let tree: HashTree | null = null;
  return (place) => {
    tree ??= hashTree(sha256, leavesOf(batch));
    const { session, sequence } = operations[place]!;
    return new ByteWriter(proof.length + 512)
      .bytes(proof)
      .string(origin)
      .varint(incarnation)
      .varint(number)
      .varint(operations.length)
      .varint(place)
      .varint(session)
      .varint(sequence)
      .list(tree.pathOf(place), (w, hash) => void w.raw(hash))
      .finish();
  };
}

/** The mechanism-specific part of verifying a certificate. */
export interface ProofRules {
  /** Returns the signature domain for an epoch. */
  domain(epoch: Epoch, members: WeightTable): string;
  /**
   * Parses a proof and checks everything but its signatures. Returns the IDs of the batches that it covers and the
   * signatures to verify, or null if it is invalid.
   */
  read(
    proof: Uint8Array,
    members: WeightTable,
  ): { readonly bundleIds: readonly Uint8Array[]; readonly statements: readonly Signed[] } | null;
  /** Whether these signers include an honest member. By default, they need more than a third of the weight. */
  readonly attests?: (signers: readonly NodeId[], members: WeightTable) => boolean;
}

/** A claim that a cluster decided a value, with the data needed to check it. */
export interface DecisionClaim {
  /** The epoch in the decision's position. */
  readonly epoch: Epoch;
  /** All members of that epoch. */
  readonly members: readonly Member[];
  /** The decided value. */
  readonly value: Uint8Array;
  readonly certificate: Uint8Array;
  /** Verifies one signature. `message` is the complete signed byte string. */
  readonly verify: (signer: NodeId, message: Uint8Array, signature: Uint8Array) => boolean | Promise<boolean>;
}

const CLAIM: OptionRules<DecisionClaim> = {
  epoch: 'integer',
  members: 'array',
  value: 'bytes',
  certificate: 'bytes',
  verify: 'function',
};

/** Maximum size of a proof, in bytes. It allows for a long chain of headers and the signatures of all members. */
const MAX_PROOF = 16 * 1024 * 1024;
const MAX_DEPTH = 16;

const PROOF_RULES: OptionRules<ProofRules> = { domain: 'function', read: 'function', attests: 'function?' };

/**
 * Resolves to true if `claim.certificate` is a receipt, signed in `claim.epoch`, for a write of `claim.value` that took
 * effect. Malformed bytes yield false and never throw.
 *
 * @param attests Whether the signers include an honest member. By default, they need more than a third of the weight.
 */
export async function tookEffect(claim: DecisionClaim, attests?: ProofRules['attests']): Promise<boolean> {
  assertOptions('isDecided', claim, CLAIM);
  const members = new WeightTable(claim.members);
  const receipt = decodeReceipt(claim.certificate);
  if (receipt?.applied.tookEffect !== true || hashKey(receipt.applied.digest) !== hashKey(sha256(claim.value)))
    return false;
  const [root, attestation] = [rootOf(sha256, receipt), decodeAttestation(receipt.attestation)];
  if (root === null || attestation?.epoch !== claim.epoch) return false;
  const { record, signatures } = attestation;
  if (record.members.length !== members.size || !record.members.every(({ id }) => members.has(id))) return false;
  const signers = [...new Set(signatures.map(({ member }) => member))];
  if (!signers.every((id) => members.has(id)) || !(attests?.(signers, members) ?? members.hasOneThird(signers)))
    return false;
  const statement = statementOf('receipt', attestation, root);
  for (const { member, ed25519 } of signatures)
    if (!booleanFrom('verify', await claim.verify(member, statement, ed25519))) return false;
  return true;
}

/**
 * Verifies a certificate that proves only order, using the epoch's membership. The value may have had no effect.
 * A receipt for which `tookEffect` holds passes too. Malformed bytes yield false and never throw.
 */
export async function isProven(rules: ProofRules, claim: DecisionClaim): Promise<boolean> {
  assertOptions('isProven', rules, PROOF_RULES);
  assertOptions('isDecided', claim, CLAIM);
  const { epoch, certificate, value } = claim;
  if (decodeReceipt(certificate) !== null) return tookEffect(claim, rules.attests);
  const verify: DecisionClaim['verify'] = async (...signed) => booleanFrom('verify', await claim.verify(...signed));
  const members = new WeightTable(claim.members);
  const attestations = readAttestations(certificate, members);
  if (attestations !== null) {
    const signers = [...attestations.keys()];
    if (!(rules.attests?.(signers, members) ?? members.hasOneThird(signers))) return false;
    const statement = attestedStatement(epoch, members, value);
    for (const [signer, signature] of attestations) if (!(await verify(signer, statement, signature))) return false;
    return true;
  }

  const reader = new ByteReader(certificate);
  const proof = reader.bytes(MAX_PROOF);
  const [origin, incarnation, number] = [reader.string(MAX_ID_BYTES), reader.varint(), reader.varint()];
  const [count, place] = [reader.varint(MAX_OPERATIONS), reader.varint(MAX_OPERATIONS)];
  const [session, sequence] = [reader.varint(), reader.varint()];
  const path = reader.list(MAX_DEPTH, (r) => r.raw(32));
  if (!reader.done()) return false;
  const root = rootFrom(sha256, operationLeaf({ kind: 'append', session, sequence, value }), { place, count, path });
  const read = root === null ? null : rules.read(proof, members);
  if (root === null || read === null) return false;
  const id = hashKey(computeBatchId({ origin, incarnation, number }, count, root));
  if (!read.bundleIds.some((other) => hashKey(other) === id)) return false;
  const domain = rules.domain(epoch, members);
  for (const { signer, payload, signature } of read.statements)
    if (!(await verify(signer, signedBytes({ domain, epoch }, payload), signature))) return false;
  return true;
}
