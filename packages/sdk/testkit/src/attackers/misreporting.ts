import { ByteWriter } from '@hypersync/consensus-kit';
import { attacker } from './wrapper.ts';

/**
 * Falsifies its replies to the queries of quorum reads. It mostly reports that it has not voted at all, which helps a
 * lagging node to a stale read, and otherwise a position that no node will reach.
 */
export const misreporting = attacker('misreporting', ({ honest, random }) => ({
  effects(effects) {
    const send = effects.send.map((message) => {
      if (!honest.describeMessage(message.bytes).startsWith('read reply')) return message;
      return { ...message, bytes: withLastVarint(message.bytes, random.chance(3, 4) ? 0 : 2 ** 40) };
    });
    return { ...effects, send };
  },
}));

/** Replaces the last of the varints that end a message. Only a varint's final byte is below 128. */
function withLastVarint(bytes: Uint8Array, value: number): Uint8Array {
  const start = bytes.subarray(0, -1).findLastIndex((byte) => byte < 128) + 1;
  return new ByteWriter().raw(bytes.subarray(0, start)).varint(value).finish();
}
