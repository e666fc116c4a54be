import { ByteReader, ByteWriter, sha256, type Signed } from '@hypersync/consensus-kit';
import type { ConflictRule, EvidenceCheck, SignedStatement } from '../src/index.ts';

/** Signs a payload with a fake scheme. Tests call it with a member's name only to act as that member. */
export function signAs(signer: string, payload: Uint8Array): SignedStatement {
  return { payload, signature: signatureOf(signer, payload) };
}

function signatureOf(signer: string, payload: Uint8Array): Uint8Array {
  return sha256(new ByteWriter().string(signer).bytes(payload).finish());
}

export function isValid({ signer, payload, signature }: Signed): boolean {
  return signatureOf(signer, payload).every((byte, i) => byte === signature[i]) && signature.length === 32;
}

/** Verifies the signatures of an evidence check, as the driver would. */
export function check(request: EvidenceCheck): boolean {
  return request.statements.every(isValid);
}

/** Encodes a vote for a value at a height. */
export function vote(height: number, value: string): Uint8Array {
  return new ByteWriter().u8(7).varint(height).string(value).finish();
}

/** Two different votes for one height. */
export const doubleVote: ConflictRule = (first, second) => {
  const [a, b] = [readVote(first), readVote(second)];
  return a !== null && b !== null && a.height === b.height && a.value !== b.value ? 'double-vote' : null;
};

function readVote(payload: Uint8Array): { height: number; value: string } | null {
  const reader = new ByteReader(payload);
  const tag = reader.u8();
  const read = { height: reader.varint(), value: reader.string(32) };
  return reader.done() && tag === 7 ? read : null;
}
