import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, compareBytes, hashKey, type Signed, type WeightTable } from '@hypersync/consensus-kit';

/** A Casper FFG checkpoint: the last block at or before a staking epoch's first slot. */
export interface Checkpoint {
  readonly epoch: number;
  readonly root: Uint8Array;
  readonly key: string;
}

/**
 * A validator's vote for a staking epoch: an LMD GHOST vote for `head`, and a Casper FFG vote for the link from
 * `source` to `target`.
 */
export interface AttestationData {
  readonly slot: number;
  readonly head: Uint8Array;
  readonly source: Checkpoint;
  readonly target: Checkpoint;
}

/** A validator's signed vote. */
export interface Attestation {
  readonly data: AttestationData;
  readonly validator: NodeId;
  readonly signature: Uint8Array;
}

const ATTESTATION_TAG = 0x41;
const PROPOSAL_TAG = 0x48;
/** Maximum size of a signature, in bytes. It fits every supported scheme. */
export const MAX_SIGNATURE = 8192;

export function makeCheckpoint(epoch: number, root: Uint8Array): Checkpoint {
  return { epoch, root, key: hashKey(root) };
}

export function sameCheckpoint(a: Checkpoint, b: Checkpoint): boolean {
  return a.epoch === b.epoch && a.key === b.key;
}

export function sameAttestationData(a: AttestationData, b: AttestationData): boolean {
  const isSameLink = sameCheckpoint(a.source, b.source) && sameCheckpoint(a.target, b.target);
  return isSameLink && a.slot === b.slot && compareBytes(a.head, b.head) === 0;
}

function writeData(writer: ByteWriter, data: AttestationData): void {
  writer.varint(data.slot).raw(data.head);
  for (const checkpoint of [data.source, data.target]) writer.varint(checkpoint.epoch).raw(checkpoint.root);
}

function readData(reader: ByteReader): AttestationData {
  const slot = reader.varint();
  const head = reader.raw(32);
  const checkpoint = (): Checkpoint => makeCheckpoint(reader.varint(), reader.raw(32));
  const data = { slot, head, source: checkpoint(), target: checkpoint() };
  if (data.source.epoch >= data.target.epoch && data.target.epoch > 0) reader.fail();
  return data;
}

/** Returns the payload that an attester signs. The authenticator adds the domain and the cluster's epoch. */
export function attestationStatement(data: AttestationData): Uint8Array {
  const writer = new ByteWriter(160).u8(ATTESTATION_TAG);
  writeData(writer, data);
  return writer.finish();
}

/** Returns the payload that a proposer signs. */
export function proposalStatement(slot: number, root: Uint8Array): Uint8Array {
  return new ByteWriter(48).u8(PROPOSAL_TAG).varint(slot).raw(root).finish();
}

/** What a validator signs for an attestation or a block. */
export type Statement =
  | { readonly t: 'attestation'; readonly data: AttestationData }
  | { readonly t: 'proposal'; readonly slot: number; readonly root: Uint8Array };

/** Decodes an attestation or proposal statement, or returns null if the payload is neither. */
export function readStatement(payload: Uint8Array): Statement | null {
  const reader = new ByteReader(payload);
  const tag = reader.u8();
  if (tag !== ATTESTATION_TAG && tag !== PROPOSAL_TAG) return null;
  const statement: Statement =
    tag === ATTESTATION_TAG
      ? { t: 'attestation', data: readData(reader) }
      : { t: 'proposal', slot: reader.varint(), root: reader.raw(32) };
  return reader.done() ? statement : null;
}

/** Returns the signed statement to verify for an attestation. */
export function attestationSigned({ data, validator, signature }: Attestation): Signed {
  return { signer: validator, payload: attestationStatement(data), signature };
}

/** Writes an attestation. The validator is encoded as its member index. */
export function writeAttestation(writer: ByteWriter, attestation: Attestation, table: WeightTable): void {
  writer.varint(table.ids.indexOf(attestation.validator));
  writeData(writer, attestation.data);
  writer.bytes(attestation.signature);
}

export function readAttestation(reader: ByteReader, table: WeightTable): Attestation {
  const validator = table.ids[reader.varint()];
  if (validator === undefined) reader.fail();
  return { validator: validator ?? '', data: readData(reader), signature: reader.bytes(MAX_SIGNATURE) };
}
