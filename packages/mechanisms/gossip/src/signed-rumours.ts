import { ByteWriter, sameBytes, type Signed } from '@hypersync/consensus-kit';
import type { Misbehaviour, NodeId } from '@hypersync/interface';
import { statementOf, writeRumour, type Rumour } from './rumour.ts';
import type { RumourStore } from './store/rumour-store.ts';

/**
 * @file With `authentication: signatures`, each rumour carries its origin's signature, which every member verifies
 * before accepting it. A relay can withhold rumours but cannot forge or alter them.
 */

/** Returns the signatures to verify, skipping the rumours that this member already has. */
export function signaturesToVerify(
  rumours: readonly Rumour[],
  store: RumourStore,
  members: readonly NodeId[],
): readonly Signed[] {
  const isNew = (rumour: Rumour): boolean => {
    const known = store.find(rumour.origin, rumour.counter);
    return known === null ? !store.has(rumour.origin, rumour.counter) : !isSame(known, rumour);
  };
  return rumours.filter(isNew).map((rumour) => {
    const signature = rumour.signature ?? new Uint8Array(0);
    return { signer: members[rumour.origin]!, payload: statementOf(rumour), signature };
  });
}

/** Compares two rumours without their signatures, because one statement can have several valid signatures. */
function isSame(a: Rumour, b: Rumour): boolean {
  return sameBytes(statementOf(a), statementOf(b));
}

/** Returns a proof of equivocation if the origin signed two different rumours with the same counter. */
export function equivocation(known: Rumour | null, rumour: Rumour, members: readonly NodeId[]): Misbehaviour | null {
  if (known?.signature === undefined || rumour.signature === undefined || isSame(known, rumour)) return null;
  const proof = new ByteWriter().list([known, rumour], writeRumour).finish();
  return { culprit: members[rumour.origin]!, kind: 'equivocation', provable: true, proof };
}
