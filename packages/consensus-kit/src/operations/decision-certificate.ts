import type { Epoch, Member, NodeId } from '@hypersync/interface';
import { signedBytes, type Signed } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { WeightTable } from '../weights.ts';
import { bundleIdFrom, leavesOf, MAX_OPERATIONS, operationLeaf, type Bundle } from './bundle.ts';
import { hashKey } from './hash-key.ts';
import { pathsOf, rootFrom } from './hash-tree.ts';

/**
 * Makes the certificates of a decided bundle's operations, by their places: a mechanism's proof that some bundles were decided, and what binds the
 * operation to one of them. Without a proof (empty) there is no certificate.
 */
export function certifierOf(proof: Uint8Array, bundle: Bundle): (place: number) => Uint8Array {
  if (proof.length === 0) return () => proof;
  const { origin, incarnation, number, operations } = bundle;
  let pathOf: ReturnType<typeof pathsOf> | null = null;
  return (place) => {
    pathOf ??= pathsOf(leavesOf(bundle));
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

/** What a mechanism knows of its own proofs. */
export interface ProofRules {
  /** What signatures of this epoch are made under. */
  domain(epoch: Epoch, members: WeightTable): string;
  /** The bundles that a proof is about, once the signatures under these statements are found good; null when it does not hold. */
  read(
    proof: Uint8Array,
    members: WeightTable,
  ): { readonly bundleIds: readonly Uint8Array[]; readonly statements: readonly Signed[] } | null;
}

/** What somebody claims that a cluster has decided. */
export interface DecisionClaim {
  /** Of the decision's position. */
  readonly epoch: Epoch;
  /** All members of that epoch. */
  readonly members: readonly Member[];
  /** The operation's value, as the cluster decided it. */
  readonly value: Uint8Array;
  readonly certificate: Uint8Array;
  /** Checks one signature; `message` is the whole of what was signed. */
  readonly verify: (signer: NodeId, message: Uint8Array, signature: Uint8Array) => boolean | Promise<boolean>;
}

/** The largest proof: headers of a long chain, and the signatures of all members. */
const MAX_PROOF = 16 * 1024 * 1024;
const MAX_DEPTH = 16;

/** Whether a certificate proves a claim to somebody who knows the members and nothing else. Bytes from anywhere never throw. */
export async function isProven(rules: ProofRules, claim: DecisionClaim): Promise<boolean> {
  const { epoch, certificate, value, verify } = claim;
  const members = new WeightTable(claim.members);
  const reader = new ByteReader(certificate);
  const proof = reader.bytes(MAX_PROOF);
  const [origin, incarnation, number] = [reader.string(64), reader.varint(), reader.varint()];
  const [count, place] = [reader.varint(MAX_OPERATIONS), reader.varint(MAX_OPERATIONS)];
  const [session, sequence] = [reader.varint(), reader.varint()];
  const path = reader.list(MAX_DEPTH, (r) => r.raw(32));
  if (!reader.done()) return false;
  const root = rootFrom(operationLeaf({ kind: 'append', session, sequence, value }), place, count, path);
  const read = root === null ? null : rules.read(proof, members);
  if (root === null || read === null) return false;
  const id = hashKey(bundleIdFrom({ origin, incarnation, number }, count, root));
  if (!read.bundleIds.some((other) => hashKey(other) === id)) return false;
  const domain = rules.domain(epoch, members);
  for (const { signer, payload, signature } of read.statements)
    if (!(await verify(signer, signedBytes({ domain, epoch }, payload), signature))) return false;
  return true;
}
