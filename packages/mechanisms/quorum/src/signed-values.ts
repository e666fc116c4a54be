import { Authorship, ByteWriter } from '@hypersync/consensus-kit';
import type { Epoch, NodeId } from '@hypersync/interface';
import type { Message } from './messages.ts';
import type { Register } from './register.ts';

/** A local write that is waiting for its signature. */
export interface OwnWrite {
  /** The operation ID. */
  readonly id: number;
  readonly key: string;
  readonly register: Register;
}

/**
 * Self-verifying data for dissemination quorums (Malkhi, Reiter 1998), used if `faultyStores` is above 0. A register
 * carries its writer's signature, so a Byzantine replica can withhold it or replay an old one, but not forge one.
 */
export type SignedValues = Authorship<OwnWrite, Message>;

/** Maximum registers per frontier page when each needs a signature verification. */
export const SIGNED_PAGE = 32;

export function signedValues(self: NodeId, members: readonly NodeId[], epoch: Epoch, signs: boolean): SignedValues {
  return new Authorship({ self, members, epoch, domain: 'hypersync quorum', signs });
}

/** Returns the bytes that a writer signs. `Authorship` adds the epoch and the domain. */
export function statementOf({
  key,
  register: { tag, value, isDeleted },
}: Pick<OwnWrite, 'key' | 'register'>): Uint8Array {
  const writer = new ByteWriter(value.length + 128);
  writer.string(key).varint(tag.ts).string(tag.writer).bytes(value);
  if (isDeleted === true) writer.bool(true);
  return writer.finish();
}
