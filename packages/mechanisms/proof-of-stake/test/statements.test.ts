import { describe, expect, it } from 'vitest';
import { attestationStatement, makeCheckpoint, proposalStatement, readStatement } from '../src/chain/attestation.ts';

describe('statements', () => {
  it('round-trip as signed', () => {
    const data = {
      slot: 9,
      head: new Uint8Array(32),
      source: makeCheckpoint(1, new Uint8Array(32)),
      target: makeCheckpoint(2, new Uint8Array(32)),
    };
    expect(readStatement(attestationStatement(data))).toEqual({ t: 'attestation', data });
    expect(readStatement(proposalStatement(9, data.head))).toEqual({ t: 'proposal', slot: 9, root: data.head });
    expect(readStatement(new Uint8Array([0x41]))).toBeNull();
    expect(readStatement(attestationStatement({ ...data, source: makeCheckpoint(2, data.head) }))).toBeNull();
  });
});
