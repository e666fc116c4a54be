import { ByteReader, hashKey, sha256, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { MAX_BUNDLES, readHeader } from './block.ts';
import { qcStatements, readQc, type QuorumCertificate } from './certificate.ts';
import { isCommitChain, type ChainLength } from '../safety.ts';

/**
 * The proof, in a certificate of release 0.5.0, that a block is committed. It contains the block's bundle IDs,
 * the headers from that block to the end of the commit chain, and the last header's QC. One QC suffices, because its
 * voters verified the earlier ones.
 */
export interface CommitProof {
  readonly bundleIds: readonly Uint8Array[];
  /** Oldest first. The last `chainLength` headers are from consecutive rounds. */
  readonly headers: readonly Uint8Array[];
  readonly qc: QuorumCertificate;
}

const MAX_HEADERS = 4096;
const MAX_HEADER = 256;
/** Stands in for the genesis ID. No header hashes to it, so the genesis QC, which has no votes, proves nothing. */
const NO_GENESIS = new Uint8Array(32);

/**
 * Decodes a proof and checks everything except its signatures. Returns the statements that remain to be verified, or
 * null if the proof is invalid. If they verify, the proof's bundles are committed in the order given.
 */
export function readCommitProof(
  bytes: Uint8Array,
  { table, chainLength }: { readonly table: WeightTable; readonly chainLength: ChainLength },
): { readonly proof: CommitProof; readonly statements: readonly Signed[] } | null {
  const reader = new ByteReader(bytes);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const headers = reader.list(MAX_HEADERS, (r) => r.bytes(MAX_HEADER));
  const qc = readQc(reader, table, NO_GENESIS);
  const proof = { bundleIds, headers, qc };
  if (!reader.done() || !isValidProof(proof, chainLength)) return null;
  return { proof, statements: qcStatements(qc) };
}

/** Checks that the headers form a hash chain from the bundles up to the QC, and end in a commit chain. */
function isValidProof({ bundleIds, headers, qc }: CommitProof, chainLength: ChainLength): boolean {
  const chain = headers.map((header) => readHeader(new ByteReader(header)));
  const last = headers.at(-1);
  if (last === undefined || hashKey(sha256(last)) !== qc.key || chain.at(-1)?.round !== qc.round) return false;
  if (chain[0]?.covers(bundleIds) !== true) return false;
  for (let i = 1; i < chain.length; i++) {
    if (chain[i]?.parentKey !== hashKey(sha256(headers[i - 1]!))) return false;
  }
  const rounds = chain.slice(-chainLength).map((header) => header!.round);
  return isCommitChain(rounds.reverse(), chainLength);
}
