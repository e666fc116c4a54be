import { ByteReader, ByteWriter, invariant, type StateWriter } from '@hypersync/consensus-kit';
import { cloneFields } from '@hypersync/consensus-kit/replica';
import type { AttestationData } from '../chain/attestation.ts';

/**
 * Minimal slashing protection (EIP-3076): the highest proposed slot and the highest attested source and target staking
 * epochs. It is durable before a signature is sent. Targets strictly increase, which prevents double votes, and sources
 * never decrease, which prevents surround votes.
 */
export interface ProtectionRecord {
  /** -1 before the first proposal. */
  readonly proposedSlot: number;
  readonly source: number;
  readonly target: number;
}

/** Decides from a `ProtectionRecord` what this validator may sign, and keeps that record up to date. */
export class SlashProtection {
  record: ProtectionRecord = { proposedSlot: -1, source: -1, target: -1 };

  allowsProposal(slot: number): boolean {
    return slot > this.record.proposedSlot;
  }

  allowsAttestation({ source, target }: AttestationData): boolean {
    return target.epoch > this.record.target && source.epoch >= this.record.source;
  }

  /**
   * Records a proposal and returns the updated record.
   * @throws InvariantError if `allowsProposal` forbids it. Stopping is safer than being slashed.
   */
  markProposal(slot: number): ProtectionRecord {
    const { proposedSlot } = this.record;
    invariant(slot > proposedSlot, 'a validator proposes in increasing slots', { slot, proposedSlot });
    this.record = { ...this.record, proposedSlot: slot };
    return this.record;
  }

  markAttestation(data: AttestationData): ProtectionRecord {
    const { source, target } = this.record;
    const links = { last: [source, target], next: [data.source.epoch, data.target.epoch] };
    invariant(data.target.epoch > target, 'a validator attests once per target epoch', links);
    invariant(data.source.epoch >= source, 'an attestation never surrounds an earlier one', links);
    this.record = { ...this.record, source: data.source.epoch, target: data.target.epoch };
    return this.record;
  }

  clone(): SlashProtection {
    return cloneFields(this);
  }

  writeTo(state: StateWriter): void {
    state.bytes(encodeProtection(this.record));
  }
}

export function encodeProtection({ proposedSlot, source, target }: ProtectionRecord): Uint8Array {
  return new ByteWriter(24)
    .varint(proposedSlot + 1)
    .varint(source + 1)
    .varint(target + 1)
    .finish();
}

/** Decodes a stored record, or returns null if it is corrupt. */
export function decodeProtection(bytes: Uint8Array): ProtectionRecord | null {
  const reader = new ByteReader(bytes);
  const record = { proposedSlot: reader.varint() - 1, source: reader.varint() - 1, target: reader.varint() - 1 };
  return reader.done() ? record : null;
}
