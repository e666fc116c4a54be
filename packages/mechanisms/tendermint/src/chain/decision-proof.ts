import { ByteReader, hashKey, sha256, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { decodeHeader, MAX_BUNDLES, MAX_HEADER, payloadHash, type Header } from './block.ts';
import { certificateStatements, readCertificate, type Certificate } from './vote.ts';

/** The proof, in a certificate of release 0.5.0, that a block was decided: its header, bundle IDs and commit. */
export interface DecisionProof {
  readonly header: Header;
  readonly bundleIds: readonly Uint8Array[];
  readonly commit: Certificate;
}

/**
 * Decodes a proof and checks everything except its signatures and the signers' weight, which depends on the height.
 * Returns the statements that remain to be verified, or null if the proof is invalid.
 * @param table All members of the epoch.
 */
export function readDecisionProof(
  bytes: Uint8Array,
  table: WeightTable,
): { readonly proof: DecisionProof; readonly statements: readonly Signed[] } | null {
  const reader = new ByteReader(bytes);
  const encoded = reader.bytes(MAX_HEADER);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const commit = readCertificate(reader, table);
  const header = decodeHeader(encoded);
  if (!reader.done() || header === null || commit.type !== 'precommit') return null;
  const fits =
    commit.key === hashKey(sha256(encoded)) &&
    commit.height === header.height &&
    hashKey(payloadHash(bundleIds)) === hashKey(header.payloadHash);
  return fits ? { proof: { header, bundleIds, commit }, statements: certificateStatements(commit) } : null;
}
