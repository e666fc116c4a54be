import { assertOptions, booleanFrom, type OptionRules } from '@hypersync/base/options';
import type { Epoch, Member, NodeId } from '@hypersync/interface';
import { MAX_ID_BYTES, signedBytes, type Signed } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { WeightTable } from '../weights.ts';
import { attestedStatement, readAttestations } from './attested-certificate.ts';
import { computeBatchId, leavesOf, MAX_OPERATIONS, operationLeaf, type SignedBatch } from './signed-batch.ts';
import { hashKey } from './hash-key.ts';
import { pathsOf, rootFrom } from './hash-tree.ts';

/**
 * Returns a function that builds the certificate for the operation at an index of a decided batch. A certificate
 * consists of the mechanism's proof that the batch was decided and the operation's Merkle path. If `proof` is empty, so
 * are the certificates.
 */
export function certifierOf(proof: Uint8Array, batch: SignedBatch): (place: number) => Uint8Array {
  if (proof.length === 0) return () => proof;
  const { origin, incarnation, number, operations } = batch;
  let pathOf: ReturnType<typeof pathsOf> | null = null;
  return (place) => {
    pathOf ??= pathsOf(leavesOf(batch));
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
      .list(pathOf(place), (w, hash) => void w.raw(hash))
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
  attests?(signers: readonly NodeId[], members: WeightTable): boolean;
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

/** Verifies a decision certificate using only the epoch's membership. Malformed bytes yield false and never throw. */
export async function isProven(rules: ProofRules, claim: DecisionClaim): Promise<boolean> {
  assertOptions('isProven', rules, PROOF_RULES);
  assertOptions('isDecided', claim, CLAIM);
  const { epoch, certificate, value } = claim;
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
  const root = rootFrom(operationLeaf({ kind: 'append', session, sequence, value }), place, count, path);
  const read = root === null ? null : rules.read(proof, members);
  if (root === null || read === null) return false;
  const id = hashKey(computeBatchId({ origin, incarnation, number }, count, root));
  if (!read.bundleIds.some((other) => hashKey(other) === id)) return false;
  const domain = rules.domain(epoch, members);
  for (const { signer, payload, signature } of read.statements)
    if (!(await verify(signer, signedBytes({ domain, epoch }, payload), signature))) return false;
  return true;
}
