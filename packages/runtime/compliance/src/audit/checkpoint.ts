/**
 * @file Checkpoints: signed statements of an audit log's last entry. Copies that are kept off the host reveal a later
 * truncation or rewrite.
 */
import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto';
import { canonicalJson, codes, HyperSyncError, parseJson, toUtf8 } from '@hypersync/base';
import { anyText, count, oneOf, record } from '@hypersync/base/shape';

/** What a checkpoint states. */
export interface CheckpointBody {
  readonly node: string;
  /** The number of the last entry, whose `hash` covers all earlier ones. */
  readonly number: number;
  readonly hash: string;
  /** The time of signing, in ISO 8601. */
  readonly at: string;
}

export interface Checkpoint extends CheckpointBody {
  readonly format: typeof FORMAT;
  /** Ed25519 over the canonical JSON of the other fields, in base64. */
  readonly signature: string;
}

/** The format is signed too, so that a signature made for another purpose cannot pass for a checkpoint. */
const FORMAT = 'hypersync-audit-checkpoint-1';

/** The largest size of a checkpoint file. */
export const CHECKPOINT_BYTES = 4096;

const isCheckpoint = record<Checkpoint>({
  format: oneOf(FORMAT),
  node: anyText,
  number: count,
  hash: anyText,
  at: anyText,
  signature: anyText,
});

/**
 * Parses a key that signs or verifies checkpoints.
 * @throws HS-2620 unless the text is an Ed25519 key of that type, in PEM.
 */
export function parseCheckpointKey(pem: string, type: 'private' | 'public', source: string): KeyObject {
  try {
    const key = type === 'private' ? createPrivateKey(pem) : createPublicKey(pem);
    if (key.asymmetricKeyType === 'ed25519') return key;
  } catch {
    // The error below says what is expected, and does not quote the key.
  }
  throw new HyperSyncError(codes.invalidCheckpointKey, `${source} is not an Ed25519 ${type} key in PEM format.`);
}

export function signCheckpoint({ node, number, hash, at }: CheckpointBody, key: KeyObject): Checkpoint {
  const signed = { format: FORMAT, node, number, hash, at } as const;
  return { ...signed, signature: sign(null, toUtf8(canonicalJson(signed)), key).toString('base64') };
}

/**
 * Parses and verifies a checkpoint.
 * @throws HS-2621 unless the bytes are a checkpoint that one of the keys has signed.
 */
export function readCheckpoint(bytes: Uint8Array, keys: readonly KeyObject[], source: string): Checkpoint {
  const checkpoint = parseCheckpoint(bytes, source);
  const { signature, ...signed } = checkpoint;
  const [message, proof] = [toUtf8(canonicalJson(signed)), Buffer.from(signature, 'base64')];
  if (keys.some((key) => verify(null, message, key, proof))) return checkpoint;
  throw new HyperSyncError(codes.invalidCheckpoint, `${source} was modified, or signed with another key.`);
}

function parseCheckpoint(bytes: Uint8Array, source: string): Checkpoint {
  const message = `${source} is not an audit checkpoint.`;
  let value: unknown;
  try {
    value = parseJson(bytes, { maxBytes: CHECKPOINT_BYTES, maxDepth: 2, source });
  } catch (cause) {
    throw new HyperSyncError(codes.invalidCheckpoint, message, { cause });
  }
  if (isCheckpoint(value)) return value;
  throw new HyperSyncError(codes.invalidCheckpoint, message);
}
