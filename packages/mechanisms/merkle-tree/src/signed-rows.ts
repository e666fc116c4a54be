import { ByteWriter, sameBytes, type Signed, type Writers } from '@hypersync/consensus-kit';
import type { Misbehaviour } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';
import { compareVersions, leafHash, statementOf, TRANSFERRED, writeRow, type Row } from './row.ts';
import { versionIn } from './versions.ts';
import type { MessageOf } from './wire.ts';

/**
 * A message that carries rows. With `authentication: signatures`, each row carries its author's signature, which every
 * member verifies before accepting it. A relay can withhold rows but cannot forge or alter them.
 */
export type Delivery = MessageOf<'write' | 'answer'>;

export function rowsIn(message: Delivery): readonly Row[] {
  if (message.type === 'write') return message.rows;
  return [...message.rows, ...message.answers.flatMap((answer) => (answer.mode === 'rows' ? answer.rows : []))];
}

/**
 * Whether a row may be sent when signatures are required. Transferred rows need none: a member accepts them from a
 * peer only while it joins.
 */
export function isServable(row: Row): boolean {
  return row.sequence === TRANSFERRED || row.signature !== undefined;
}

/** Returns the signatures to verify, skipping transferred rows and the rows that this member already has. */
export function signaturesToVerify(message: Delivery, set: KeyedSet, { ids, nodes }: Writers): readonly Signed[] {
  const needsVerifying = (row: Row): boolean => {
    const known = set.find(row.key);
    return row.sequence !== TRANSFERRED && (known === undefined || !isSame(known, row));
  };
  return rowsIn(message)
    .filter(needsVerifying)
    .map((row) => ({
      signer: nodes[ids.indexOf(row.author)]!,
      payload: statementOf(versionIn(row)!),
      signature: row.signature ?? new Uint8Array(0),
    }));
}

/** Compares two rows without their signatures, because one statement can have several valid signatures. */
function isSame(a: Row, b: Row): boolean {
  return compareVersions(a, b) === 0 && sameBytes(leafHash(a), leafHash(b));
}

/** Returns a proof of equivocation for each row whose author also signed a different row with the same version. */
export function equivocationsIn(message: Delivery, set: KeyedSet, { ids, nodes }: Writers): readonly Misbehaviour[] {
  return rowsIn(message).flatMap((row) => {
    const known = row.signature === undefined ? undefined : set.find(row.key);
    if (known?.signature === undefined || compareVersions(known, row) !== 0 || isSame(known, row)) return [];
    // Two writes with different numbers can share a timestamp after their author's clock was set back.
    if (set.isCausal && (known.sequence !== row.sequence || row.sequence === TRANSFERRED)) return [];
    const proof = new ByteWriter().list([versionIn(known)!, versionIn(row)!], writeRow).finish();
    return [{ culprit: nodes[ids.indexOf(row.author)] ?? row.author, kind: 'equivocation', provable: true, proof }];
  });
}
