import { ByteWriter, sameBytes, type Signed, zeroVector } from '@hypersync/consensus-kit';
import type { Misbehaviour, NodeId } from '@hypersync/interface';
import type { CausalBroadcast } from './causal-broadcast.ts';
import { encodeEvent, statementOf, type CausalEvent } from './event.ts';
import type { Message } from './wire.ts';

/*
 * @file With `authentication: signatures`, each event carries its author's signature, which every member verifies
 * before accepting it. A relay can withhold events but cannot forge or alter them.
 */

/** Returns the signatures to verify, skipping the events that this member already has. */
export function signaturesToVerify(
  events: readonly CausalEvent[],
  broadcast: CausalBroadcast,
  members: readonly NodeId[],
): readonly Signed[] {
  const isNew = (event: CausalEvent): boolean => {
    const known = broadcast.find(event.author, event.counter);
    return known === null ? event.counter > broadcast.delivered[event.author]! : !isSame(known, event);
  };
  return events.filter(isNew).map((event) => signedBy(event, members));
}

function signedBy(event: CausalEvent, members: readonly NodeId[]): Signed {
  return { signer: members[event.author]!, payload: statementOf(event), signature: event.signature };
}

/** Compares two events without their signatures, because one statement can have several valid signatures. */
function isSame(a: CausalEvent, b: CausalEvent): boolean {
  return sameBytes(a.signature, b.signature) || sameBytes(statementOf(a), statementOf(b));
}

/** Returns a proof of equivocation if the author signed two different events with the same dot. */
export function equivocation(
  known: CausalEvent | null,
  event: CausalEvent,
  members: readonly NodeId[],
): Misbehaviour | null {
  if (known === null || event.signature.length === 0 || isSame(known, event)) return null;
  const proof = new ByteWriter().bytes(encodeEvent(known)).bytes(encodeEvent(event)).finish();
  return { culprit: members[event.author]!, kind: 'equivocation', provable: true, proof };
}

type Digest = Extract<Message, { type: 'digest' }>;

/** Strips a digest of its unverifiable claims about third members. Keeps the sender's and the receiver's rows. */
export function withoutThirdPartyClaims({ matrix, cut, ...rest }: Digest, sender: number, self: number): Digest {
  const nothing = zeroVector(matrix.length);
  const believed = matrix.map((row, k) => (k === sender || k === self ? row : nothing));
  return { ...rest, matrix: believed, cut: cut.only(sender) };
}
