import { codes, isHyperSyncError, type Random } from '@hypersync/base';
import { isStoreRefusal } from '../rpc/store-refusal.ts';

/**
 * Pool of client sessions for proposals in flight. Mechanisms remember the last result of each session, so a session
 * carries one proposal at a time. Retries reuse the session and sequence and are decided once. Session IDs are 48
 * random bits, which makes collisions within a cluster negligible.
 */
export class SessionPool {
  readonly #free: { session: number; sequence: number }[] = [];
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Runs `body` with a free session. The session is reused only after a definite result or rejection, because a
   * proposal that may still be pending must remain its last.
   */
  async use<T>(body: (session: number, sequence: number) => Promise<T>): Promise<T> {
    const slot = this.#free.pop() ?? { session: this.#newId(), sequence: 0 };
    slot.sequence++;
    try {
      const result = await body(slot.session, slot.sequence);
      this.#free.push(slot);
      return result;
    } catch (error) {
      if (isStoreRefusal(error) || (isHyperSyncError(error) && error.code === codes.operationRejected))
        this.#free.push(slot);
      throw error;
    }
  }

  /** Returns a random session ID of at least 1; session 0 means none. */
  #newId(): number {
    const bytes = new DataView(this.#random.bytes(6).buffer);
    return bytes.getUint16(0) * 2 ** 32 + bytes.getUint32(2) + 1;
  }
}
