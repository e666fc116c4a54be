/** @file Reads the parts of a copy or a final state, which are served through peer calls. */
import { LIMITS } from '@hypersync/base';
import { decodePart, encodePartRequest, type PartRequest } from '../epoch/messages/state-copies.ts';
import { CHUNK_BYTES, type Expected, type PartReader } from './download.ts';

/** Parts are sized to take this long, which is well within the timeout of a call. */
const PART_MS = 1000;
const MIN_PART_BYTES = 4096;
const FIRST_PART_BYTES = 16 * 1024;
const ATTEMPTS = 4;

/** The limits of a state that is read through calls. */
export const STATE_LIMITS: Omit<Expected, 'isIntact'> = {
  size: { atMost: LIMITS.beginningBytes },
  minPartBytes: MIN_PART_BYTES,
};

/** Sends an encoded request for a part to a member, and resolves to the reply. */
export type PartCall = (request: Uint8Array) => Promise<Uint8Array>;

/**
 * Returns a reader that fetches parts through calls, and adapts their size to the link's speed. The reader throws
 * HS-2213 if the member does not answer, and a RangeError if what it sends is malformed.
 */
export function readerOfCalls(
  call: PartCall,
  content: Pick<PartRequest, 'target' | 'base'>,
  isWanted: () => boolean,
): PartReader {
  let length = FIRST_PART_BYTES;
  const resize = (factor: number): void =>
    void (length = Math.max(MIN_PART_BYTES, Math.min(CHUNK_BYTES, Math.floor(factor * length))));
  return async (offset) => {
    for (let attempt = 1; isWanted(); attempt++) {
      const began = performance.now();
      try {
        const reply = await call(encodePartRequest({ ...content, offset, length }));
        resize(Math.min(2, PART_MS / (performance.now() - began)));
        return decodePart(reply);
      } catch (thrown) {
        if (attempt === ATTEMPTS) throw thrown;
        resize(1 / 4);
      }
    }
    return null;
  };
}
