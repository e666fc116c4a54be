import { ByteReader, hashKey, sha256, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import { readHeader } from './block.ts';
import { certificateStatements, readCertificate, type Certificate } from './vote.ts';

/**
 * The proof, in a certificate of release 0.5.0, that a block is final. It contains the block's bundle IDs, the
 * headers from that block up to a directly finalized one, and that block's finalization.
 */
export interface FinalityProof {
  readonly bundleIds: readonly Uint8Array[];
  readonly headers: readonly Uint8Array[];
  readonly finalization: Certificate;
}

const MAX_BUNDLES = 1024;
const MAX_HEADERS = 4096;
const MAX_HEADER = 128;

/**
 * Decodes a proof and checks everything except its signatures. Returns the statements that remain to be verified, or
 * null if the proof is invalid. If they verify, the proof's bundles are final in the order given.
 */
export function readFinalityProof(
  bytes: Uint8Array,
  table: WeightTable,
): { readonly proof: FinalityProof; readonly statements: readonly Signed[] } | null {
  const reader = new ByteReader(bytes);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const headers = reader.list(MAX_HEADERS, (r) => r.bytes(MAX_HEADER));
  const finalization = readCertificate(reader, table);
  if (!reader.done() || finalization.kind !== 'finalize' || !isValidChain(bundleIds, headers, finalization))
    return null;
  return { proof: { bundleIds, headers, finalization }, statements: certificateStatements(finalization) };
}

function isValidChain(ids: readonly Uint8Array[], headers: readonly Uint8Array[], finalization: Certificate): boolean {
  const last = headers.at(-1);
  if (last === undefined || hashKey(sha256(last)) !== finalization.key) return false;
  for (const [i, header] of headers.entries()) {
    const read = readHeader(header);
    const above = headers[i + 1];
    if (read === null || (above !== undefined && readHeader(above)?.parentKey !== hashKey(sha256(header))))
      return false;
    if (i === 0 && !read.covers(ids)) return false;
  }
  return readHeader(last)?.height === finalization.height;
}
