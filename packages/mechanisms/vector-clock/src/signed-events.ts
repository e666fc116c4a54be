import { ByteWriter, sameBytes, type Signed } from '@hypersync/consensus-kit';
import type { Misbehaviour, NodeId } from '@hypersync/interface';
import type { KeyedSibling } from './dotted-store.ts';
import { decodeAttestation, encodeEvent, statementOf, type CausalEvent } from './event.ts';
import type { Replica } from './replica.ts';
import type { MessageOf } from './wire.ts';

/**
 * @file With `authentication: signatures`, each event carries its author's signature, which every member verifies
 * before accepting it. A relay can withhold events but cannot forge or alter them.
 */

const NOTHING = new Uint8Array(0);

/** Returns the signatures to verify, skipping the events that this member already has. */
export function signaturesToVerify(message: MessageOf<'events' | 'chunk'>, replica: Replica): readonly Signed[] {
  const { broadcast } = replica;
  if (message.type === 'chunk') {
    const unseen = message.items.filter(({ sibling }) => sibling.counter > broadcast.delivered[sibling.author]!);
    return unseen.map((item) => attestedBy(item, replica));
  }
  const isNew = (event: CausalEvent): boolean => {
    const known = broadcast.find(event.author, event.counter);
    return known === null ? event.counter > broadcast.delivered[event.author]! : !isSame(known, event);
  };
  return message.events.filter(isNew).map((event) => signedBy(event, replica));
}

function signedBy(event: CausalEvent, replica: Replica): Signed {
  return {
    signer: replica.writers.nodes[event.author]!,
    payload: replica.statementOf(event),
    signature: event.signature,
  };
}

/** Rebuilds the event that wrote a sibling. Without an attestation, the signature is empty and so invalid. */
function attestedBy({ key, sibling }: KeyedSibling, replica: Replica): Signed {
  const { writers } = replica;
  const { author, counter, value, attestation = NOTHING } = sibling;
  const event = decodeAttestation(attestation, writers.count);
  if (event === null) return { signer: writers.nodes[author]!, payload: NOTHING, signature: NOTHING };
  const vectors = { past: writers.padded(event.past), context: writers.padded(event.context) };
  return signedBy({ ...event, ...vectors, author, counter, key, value }, replica);
}

/** Compares two events without their signatures, because one statement can have several valid signatures. */
function isSame(a: CausalEvent, b: CausalEvent): boolean {
  return sameBytes(statementOf(a), statementOf(b));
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
