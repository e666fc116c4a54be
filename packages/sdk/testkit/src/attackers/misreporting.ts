import { ByteWriter } from '@hypersync/consensus-kit';
import { attacker } from './wrapper.ts';

/**
 * Falsifies its replies to the queries of quorum reads. Three in four replies claim that the attacker has not voted at
 * all, which could let a lagging node serve a stale read. The others claim a position that no node will reach.
 */
export const misreporting = attacker('misreporting', ({ honest, random }) => ({
  effects(effects) {
    const send = effects.send.map((message) => {
      // The test kit cannot decode a mechanism's messages, so it recognizes a reply by the mechanism's description.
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
