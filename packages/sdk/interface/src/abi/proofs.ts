/** @file The sandbox ABI's encoding of `MechanismPlugin.readProof`. */
import type { FaultClaim, ProofContext } from '../mechanism.ts';
import { AbiReader, type AbiWriter } from './bytes.ts';
import { readValue, writeValue } from './values.ts';

export function encodeProofRequest(writer: AbiWriter, proof: Uint8Array, context: ProofContext): void {
  writer.bytes(proof);
  writeValue(writer, context);
}

export function decodeProofRequest(bytes: Uint8Array): { readonly proof: Uint8Array; readonly context: ProofContext } {
  const reader = new AbiReader(bytes, /* copy */ true);
  const request = { proof: reader.bytes(), context: readValue(reader) as unknown as ProofContext };
  reader.end();
  return request;
}

export function encodeFaultClaim(writer: AbiWriter, claim: FaultClaim | null): void {
  writer.flag(claim !== null);
  if (claim === null) return;
  writer.text(claim.culprit);
  writer.text(claim.offence);
  writer.list(claim.statements, ({ message, signature }) => {
    writer.bytes(message);
    writer.bytes(signature);
  });
}

export function decodeFaultClaim(bytes: Uint8Array): FaultClaim | null {
  const reader = new AbiReader(bytes, /* copy */ true);
  if (!reader.flag()) return null;
  const [culprit, offence] = [reader.text(), reader.text()];
  const statements = reader.list(() => ({ message: reader.bytes(), signature: reader.bytes() }));
  reader.end();
  return { culprit, offence, statements };
}
