import { assertOptions } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';
import { MAX_ID_BYTES, MAX_SIGNATURE } from '../authenticator.ts';
import { ByteReader, ByteWriter } from '../codec.ts';
import { sha256 } from '../sha256.ts';
import { hashList } from './hash-key.ts';
import { LEDGER_OPTIONS, Ledger, type LedgerOptions } from './ledger.ts';

/**
 * The application's state after decision `index`, and the chain's state at the last block boundary at or before it. It
 * depends only on the decided order, so correct nodes that compact at the same index produce the same bytes.
 */
export interface Snapshot {
  readonly index: number;
  /** Height or slot of the boundary block. */
  readonly place: number;
  /** The mechanism's canonical encoding of its chain state at the boundary. */
  readonly chain: Uint8Array;
  /** The operation log at the boundary. */
  readonly ledger: Ledger;
  /** The application's state, as the host provided it. */
  readonly state: Uint8Array;
}

/**
 * Returns the prefix of `log` that a snapshot at decision `index` covers. It ends with the first block that ends at
 * `index`, or else with the last block that ends before it. Later blocks are excluded even if they add no decision (an
 * empty block or a read), because other members may not have them yet and would produce a different snapshot.
 * @param base The operation log before the first entry of `log`.
 */
export function coveredBy<E extends { readonly endIndex: number }>(
  index: number,
  base: Ledger,
  log: readonly E[],
): readonly E[] {
  let reached = base.index;
  const end = log.findIndex(({ endIndex }) => {
    if (endIndex > index || reached === index) return true;
    reached = endIndex;
    return false;
  });
  return end < 0 ? log : log.slice(0, end);
}

/** What members sign about a snapshot: its index, its size and the root hash of its partitions. */
export interface SnapshotClaim {
  readonly index: number;
  readonly size: number;
  readonly digest: Uint8Array;
}

/** A snapshot signed by more than two thirds of the weight. */
export interface StableSnapshot extends SnapshotClaim {
  readonly place: number;
  readonly bytes: Uint8Array;
  /** Digests of its partitions. */
  readonly partitions: readonly Uint8Array[];
  readonly signatures: ReadonlyMap<NodeId, Uint8Array>;
}

/** Maximum size of an encoded snapshot, in bytes. */
export const MAX_SNAPSHOT = 1 << 30;
const MAX_SIGNERS = 4096;
const CLAIM_TAG = 0x43;

/** Returns the payload that a member signs for a snapshot. */
export function claimStatement({ index, size, digest }: SnapshotClaim): Uint8Array {
  return new ByteWriter(64).u8(CLAIM_TAG).varint(index).varint(size).raw(digest).finish();
}

/** The unit in which snapshots are transferred, verified and reused, in bytes. */
export const PARTITION = 256 * 1024;
const PARTITIONS_TAG = 0x4d;

/** Returns the digest of each partition of an encoded snapshot. */
export function partitionsOf(bytes: Uint8Array): Uint8Array[] {
  const digests: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += PARTITION) digests.push(sha256(bytes.subarray(at, at + PARTITION)));
  return digests;
}

/**
 * Hashes the partition digests, so that each partition can be verified against the root. This is the partition tree of
 * Castro and Liskov (TOCS 2002, section 5.3) with two levels.
 */
export function rootOf(partitions: readonly Uint8Array[]): Uint8Array {
  return hashList(PARTITIONS_TAG, partitions);
}

/** Returns what members sign about an encoded snapshot. */
export function claimOf(index: number, bytes: Uint8Array, partitions = partitionsOf(bytes)): SnapshotClaim {
  return { index, size: bytes.length, digest: rootOf(partitions) };
}

export function encodeSnapshot({ index, place, chain, ledger, state }: Snapshot): Uint8Array {
  const writer = new ByteWriter(state.length + 4096).varint(index).varint(place);
  return writer.bytes(chain).bytes(ledger.encode()).bytes(state).finish();
}

/** Decodes the output of `encodeSnapshot`. Returns null if it is malformed. */
export function decodeSnapshot(bytes: Uint8Array, options: LedgerOptions): Snapshot | null {
  const reader = new ByteReader(bytes);
  const [index, place] = [reader.varint(), reader.varint()];
  const chain = reader.bytes(MAX_SNAPSHOT);
  const ledger = Ledger.decode(reader.bytes(MAX_SNAPSHOT), options);
  const state = reader.bytes(MAX_SNAPSHOT);
  if (!reader.done() || ledger === null || ledger.index > index) return null;
  return { index, place, chain, ledger, state };
}

/** Encodes a stable snapshot and its signatures for local storage. */
export function encodeStable({ bytes, signatures }: StableSnapshot): Uint8Array {
  const writer = new ByteWriter(bytes.length + 512).bytes(bytes);
  return writer.list([...signatures], (w, [signer, signature]) => void w.string(signer).bytes(signature)).finish();
}

/** Decodes a stable snapshot from local storage, trusting its signatures. Returns null if it is malformed. */
export function decodeStable(
  encoded: Uint8Array,
  options: LedgerOptions,
): { readonly stable: StableSnapshot; readonly snapshot: Snapshot } | null {
  assertOptions('decodeStable', options, LEDGER_OPTIONS);
  const reader = new ByteReader(encoded);
  const bytes = reader.bytes(MAX_SNAPSHOT);
  const signatures = new Map(
    reader.list(MAX_SIGNERS, (r) => [r.string(MAX_ID_BYTES), r.bytes(MAX_SIGNATURE)] as const),
  );
  const snapshot = decodeSnapshot(bytes, options);
  if (!reader.done() || snapshot === null) return null;
  const partitions = partitionsOf(bytes);
  const claim = claimOf(snapshot.index, bytes, partitions);
  return { snapshot, stable: { ...claim, place: snapshot.place, bytes, partitions, signatures } };
}
