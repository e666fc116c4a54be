/**
 * @file Reads the proof in a certificate of release 0.5.0 or earlier. It holds a block's bundle IDs, the headers from
 * that block up to a checkpoint, and the link that finalized the checkpoint.
 */
import { ByteReader, hashKey, sha256, type Signed, type WeightTable } from '@hypersync/consensus-kit';
import {
  attestationSigned,
  makeCheckpoint,
  readAttestation,
  sameCheckpoint,
  type Attestation,
  type Checkpoint,
} from './chain/attestation.ts';
import { MAX_BUNDLES, readHeader } from './chain/block.ts';

/** A Casper FFG supermajority link that finalizes its source checkpoint. */
interface Link {
  readonly checkpoint: Checkpoint;
  /** Attestations from that source to one target. */
  readonly votes: readonly Attestation[];
}

const MAX_HEADERS = 4096;
const MAX_HEADER = 256;

export function readLink(reader: ByteReader, table: WeightTable): Link {
  const [epoch, root] = [reader.varint(), reader.raw(32)];
  return { checkpoint: makeCheckpoint(epoch, root), votes: reader.list(table.size, (r) => readAttestation(r, table)) };
}

/**
 * Decodes a proof and checks everything except its signatures. Returns the statements that remain to be verified, or
 * null if the proof is invalid. The votes count with the weights in `table`.
 */
export function readFinalityProof(
  bytes: Uint8Array,
  table: WeightTable,
): { readonly bundleIds: readonly Uint8Array[]; readonly statements: readonly Signed[] } | null {
  const reader = new ByteReader(bytes);
  const bundleIds = reader.list(MAX_BUNDLES, (r) => r.raw(32));
  const headers = reader.list(MAX_HEADERS, (r) => r.bytes(MAX_HEADER));
  const link = readLink(reader, table);
  if (!reader.done() || !isValidLink(link, table) || !isValidChain(bundleIds, headers, link.checkpoint)) return null;
  return { bundleIds, statements: link.votes.map(attestationSigned) };
}

/**
 * Returns whether over 2/3 of the weight votes from the checkpoint to one target in the next staking epoch. A longer
 * link finalizes its source only if every checkpoint in between is justified, which a proof does not show.
 */
function isValidLink({ checkpoint, votes }: Link, table: WeightTable): boolean {
  const target = votes[0]?.data.target;
  if (target?.epoch !== checkpoint.epoch + 1) return false;
  const agree = votes.every(
    ({ data }) => sameCheckpoint(data.source, checkpoint) && sameCheckpoint(data.target, target),
  );
  return agree && table.hasByzantineQuorum(votes.map(({ validator }) => validator));
}

/** Returns whether the headers form a chain from the block with these bundle IDs up to the checkpoint. */
function isValidChain(ids: readonly Uint8Array[], headers: readonly Uint8Array[], { key }: Checkpoint): boolean {
  const last = headers.at(-1);
  if (last === undefined || hashKey(sha256(last)) !== key) return false;
  for (const [i, header] of headers.entries()) {
    const read = readHeader(header);
    const above = headers[i + 1];
    if (read === null || (above !== undefined && readHeader(above)?.parentKey !== hashKey(sha256(header))))
      return false;
    if (i === 0 && !read.covers(ids)) return false;
  }
  return true;
}
