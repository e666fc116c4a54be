import { ByteWriter, hashKey, sha256 } from '@hypersync/consensus-kit';
import type { Epoch, Member } from '@hypersync/interface';
import { NULL_DIGEST } from './wire/batch.ts';

/** Returns the initial hash of the log, which binds it to this epoch and member list. */
export function genesisOf(epoch: Epoch, members: readonly Member[]): Uint8Array {
  const writer = new ByteWriter(256).string('pbft-genesis').varint(epoch);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  return sha256(writer.raw(NULL_DIGEST).finish());
}

/** Returns the domain-separation string for signatures on this log. */
export const domainOf = (genesis: Uint8Array): string => `pbft/1/${hashKey(genesis).slice(0, 32)}`;
