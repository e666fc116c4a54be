import { canonicalJson } from '@hypersync/base';
import { decodeProvenFaults, type ProvenFault } from '@hypersync/governance';
import { MECHANISM_FEATURES, type AbiReader, type AbiWriter, type Member } from '@hypersync/interface';
import { featureVersionOf } from './old-rules.ts';

/**
 * A member whose misbehavior was proved by evidence committed in an epoch's log. `publicKey` is its key at that time,
 * or empty.
 */
export interface Convicted extends Omit<ProvenFault, 'evidence'> {
  readonly publicKey: string;
  /** Absent if the epoch was below feature version 6, or its mechanism hands over no evidence. */
  readonly proof?: KeptProof;
}

/** The evidence behind a conviction, with the facts of its epoch that the signatures cover. */
export interface KeptProof {
  readonly mechanism: string;
  /** The settings that the mechanism ran with. */
  readonly config: Readonly<Record<string, string | number | boolean>>;
  readonly members: readonly Member[];
  readonly evidence: Uint8Array;
}

interface Versioned {
  readonly featureVersion?: number;
}

const keepsProofs = (epoch: Versioned): boolean => featureVersionOf(epoch) >= MECHANISM_FEATURES.keptProofs;

interface Named {
  readonly id: string;
  readonly publicKey: string;
}

/**
 * Extracts the convictions from the state with which a total-order mechanism sealed its epoch. They are the same on
 * every honest member.
 */
export function convictedIn(
  sealed: Uint8Array,
  epoch: Versioned & Pick<KeptProof, 'mechanism' | 'config'> & { readonly members: readonly (Named & Member)[] },
): readonly Convicted[] {
  const { mechanism, config } = epoch;
  const members = epoch.members.map(({ id, weight }) => ({ id, weight }));
  return (decodeProvenFaults(sealed) ?? []).map(({ evidence, ...conviction }) => ({
    ...conviction,
    publicKey: epoch.members.find(({ id }) => id === conviction.member)?.publicKey ?? '',
    ...(evidence && keepsProofs(epoch) && { proof: { mechanism, config, members, evidence: evidence.slice() } }),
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

/** Encodes the convictions in the genesis of an epoch. */
export function writeConvictions(writer: AbiWriter, convictions: readonly Convicted[], next: Versioned): void {
  writer.uint(convictions.length);
  for (const { member, offence, publicKey, epoch, index, proof } of convictions) {
    for (const text of [member, offence, publicKey]) writer.text(text);
    for (const number of [epoch, index]) writer.uint(number);
    if (keepsProofs(next)) writeProof(writer, proof);
  }
}

function writeProof(writer: AbiWriter, proof: KeptProof | undefined): void {
  writer.flag(proof !== undefined);
  if (proof === undefined) return;
  const { mechanism, config, members, evidence } = proof;
  writer.text(canonicalJson({ mechanism, config, members: members.map(({ id, weight }) => ({ id, weight })) }));
  writer.bytes(evidence);
}

/**
 * Decodes what `writeConvictions` wrote.
 *
 * @throws RangeError on malformed input.
 */
export function readConvictions(reader: AbiReader, next: Versioned): readonly Convicted[] {
  return reader.list(() => ({
    member: reader.text(),
    offence: reader.text(),
    publicKey: reader.text(),
    epoch: reader.uint(),
    index: reader.uint(),
    ...(keepsProofs(next) && reader.flag() && { proof: readProof(reader) }),
  }));
}

function readProof(reader: AbiReader): KeptProof {
  return { ...(JSON.parse(reader.text()) as Omit<KeptProof, 'evidence'>), evidence: reader.bytes() };
}
