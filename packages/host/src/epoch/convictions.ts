import { decodeConvictions, type Conviction } from '@hypersync/governance';
import type { BorderReader, BorderWriter } from '@hypersync/interface';

/** Whom evidence in the log of an epoch has convicted, of what, and at which decision; with the key that it had then, or an empty one. */
export interface Convicted extends Conviction {
  readonly publicKey: string;
}

interface Named {
  readonly id: string;
  readonly publicKey: string;
}

/** Out of the state with which an ordered mechanism ended its epoch: the same on every honest member. */
export function convictedIn(sealed: Uint8Array, members: readonly Named[]): readonly Convicted[] {
  return (decodeConvictions(sealed) ?? []).map((conviction) => ({
    ...conviction,
    publicKey: members.find(({ id }) => id === conviction.member)?.publicKey ?? '',
  }));
}

/** Those that a migration would take in again, by name or by key. Who is a member already was taken in with consent before. */
export function readmitted(
  convictions: readonly Convicted[],
  present: readonly Named[],
  next: readonly Named[],
): readonly Convicted[] {
  const isAmong = (members: readonly Named[], { member, publicKey }: Convicted): boolean =>
    members.some((one) => one.id === member || (publicKey !== '' && one.publicKey === publicKey));
  return convictions.filter((convicted) => isAmong(next, convicted) && !isAmong(present, convicted));
}

export function tellConviction({ member, offence, epoch }: Conviction): string {
  return `${member}, convicted of ${offence} in epoch ${epoch}`;
}

export function writeConvictions(writer: BorderWriter, convictions: readonly Convicted[]): void {
  writer.uint(convictions.length);
  for (const { member, offence, publicKey, epoch, index } of convictions) {
    for (const text of [member, offence, publicKey]) writer.text(text);
    for (const number of [epoch, index]) writer.uint(number);
  }
}

/** Throws RangeError for foreign bytes. */
export function readConvictions(reader: BorderReader): readonly Convicted[] {
  return reader.list(() => ({
    member: reader.text(),
    offence: reader.text(),
    publicKey: reader.text(),
    epoch: reader.uint(),
    index: reader.uint(),
  }));
}
