/**
 * @file The sequence number of an operation that is bound to its client. It has 53 bits, from the highest:
 *
 * | Bits | Field |
 * |---|---|
 * | 1 | Set, which distinguishes it from a plain sequence number |
 * | 16 | The owner: a hash of the client's name, which the client cannot choose |
 * | 12 | The low bits of the client's own sequence number |
 * | 24 | A checksum of the request |
 *
 * Its session ID has the highest bit set too. To a mechanism, it is an ordinary
 * sequence number that grows with each write.
 */
import { hash } from 'node:crypto';

const BOUND = 2 ** 52;
/** The derived session IDs below this one are those of idempotency keys. */
const FIRST_BOUND = BOUND + 2 ** 51;
const OWNER_UNIT = 2 ** 36;
const COUNTER_UNIT = 2 ** 24;

/** The number of a client's sequence numbers that fit into one session. */
export const SEQUENCES_PER_SESSION = OWNER_UNIT / COUNTER_UNIT;

/**
 * Composes the sequence number of a bound operation.
 * @param owner An integer below 2^16.
 */
export function boundSequence(owner: number, sequence: number, checksum: number): number {
  return BOUND + owner * OWNER_UNIT + (sequence % SEQUENCES_PER_SESSION) * COUNTER_UNIT + (checksum % COUNTER_UNIT);
}

/** Returns a number that identifies the owner of a bound operation, and 0 for any other. */
export function ownerOf(session: number, sequence: number): number {
  return session < BOUND || sequence < BOUND ? 0 : Math.floor(sequence / OWNER_UNIT);
}

/** Whether two bound sequence numbers differ at most in the checksum of their requests. */
export function haveSameCounter(one: number, other: number): boolean {
  return Math.floor(one / COUNTER_UNIT) === Math.floor(other / COUNTER_UNIT);
}

/** Returns the 16 bits that stand for a client in the sequence numbers of its operations. */
export function ownerNumberOf(client: string): number {
  return hash('sha256', client, 'buffer').readUInt16BE();
}

/** Returns `FIRST_BOUND` plus 51 bits of a hash, which is at most `Number.MAX_SAFE_INTEGER`. */
export function boundSessionId(client: string, session: number, range: number): number {
  const digest = hash('sha256', JSON.stringify([client, session, range]), 'buffer');
  return FIRST_BOUND + (digest[6]! & 0x07) * 2 ** 48 + digest.readUIntBE(0, 6);
}

/** Returns the ID under which a client's operation is proposed, except for the checksum of its request. */
export function boundOperationOf(client: string, id: number, sequence: number): { id: number; sequence: number } {
  return {
    id: boundSessionId(client, id, Math.floor(sequence / SEQUENCES_PER_SESSION)),
    sequence: boundSequence(ownerNumberOf(client), sequence, 0),
  };
}
