import { ByteReader, ByteWriter } from '../codec.ts';
import type { BroadcastStatement, BroadcastStep } from './reliable-broadcast.ts';

const STEPS: readonly BroadcastStep[] = ['send', 'echo', 'ready'];

/** The first tag available to protocols built on reliable broadcast. Lower tags are reserved for its statements. */
export const FIRST_FREE_TAG = 4;

/** Encodes a broadcast statement as tag, slot and payload. */
export function encodeBroadcast({ step, slot, payload }: BroadcastStatement): Uint8Array {
  return new ByteWriter(payload.length + 8)
    .u8(STEPS.indexOf(step) + 1)
    .varint(slot)
    .raw(payload)
    .finish();
}

/** Decodes a broadcast statement. Returns null if it is malformed or its payload exceeds `maxPayload` bytes. */
export function decodeBroadcast(bytes: Uint8Array, maxPayload: number): BroadcastStatement | null {
  const reader = new ByteReader(bytes);
  const step = STEPS[reader.u8() - 1];
  const slot = reader.varint();
  if (!reader.ok || step === undefined || reader.remaining > maxPayload) return null;
  return { step, slot, payload: reader.raw(reader.remaining) };
}
