import { decodeProvenFaults, type ProvenFault } from '@hypersync/governance';
import type { AbiReader, AbiWriter } from '@hypersync/interface';

/**
 * A member whose misbehavior was proved by evidence committed in an epoch's log. `publicKey` is its key at that time,
 * or empty.
 */
export interface Convicted extends ProvenFault {
  readonly publicKey: string;
}

interface Named {
  readonly id: string;
  readonly publicKey: string;
}

/**
 * Extracts the convictions from the state with which a total-order mechanism sealed its epoch. They are the same on
 * every honest member.
 */
export function convictedIn(sealed: Uint8Array, members: readonly Named[]): readonly Convicted[] {
  return (decodeProvenFaults(sealed) ?? []).map((conviction) => ({
    ...conviction,
    publicKey: members.find(({ id }) => id === conviction.member)?.publicKey ?? '',
  }));
}

/**
 * Returns the convicted members that a migration would add again, matched by name or by key. Current members are left
 * out, because their readmission has already been approved.
 */
export function readmitted(
  convictions: readonly Convicted[],
  current: readonly Named[],
  next: readonly Named[],
): readonly Convicted[] {
  const isAmong = (members: readonly Named[], { member, publicKey }: Convicted): boolean =>
    members.some((one) => one.id === member || (publicKey !== '' && one.publicKey === publicKey));
  return convictions.filter((convicted) => isAmong(next, convicted) && !isAmong(current, convicted));
}

export function describeConviction({ member, offence, epoch }: ProvenFault): string {
  return `node "${member}", convicted of ${offence} in epoch ${epoch}`;
}

export function writeConvictions(writer: AbiWriter, convictions: readonly Convicted[]): void {
  writer.uint(convictions.length);
  for (const { member, offence, publicKey, epoch, index } of convictions) {
    for (const text of [member, offence, publicKey]) writer.text(text);
    for (const number of [epoch, index]) writer.uint(number);
  }
}

/**
 * Decodes what `writeConvictions` wrote.
 *
 * @throws RangeError on malformed input.
 */
export function readConvictions(reader: AbiReader): readonly Convicted[] {
  return reader.list(() => ({
    member: reader.text(),
    offence: reader.text(),
    publicKey: reader.text(),
    epoch: reader.uint(),
    index: reader.uint(),
  }));
}
