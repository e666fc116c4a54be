import { codes, isHyperSyncError, type Random } from '@hypersync/base';

/**
 * Client sessions for proposals in flight. Mechanisms remember what each session was answered, so each carries one proposal
 * at a time; retries repeat its session and sequence and are decided once. Names are drawn by chance, 48 bits: no two nodes
 * or clients of a cluster have one in common.
 */
export class SessionPool {
  readonly #free: { session: number; sequence: number }[] = [];
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  /** A session goes on only after an answer (a rejection is one): what is still open somewhere must stay its last. */
  async use<T>(body: (session: number, sequence: number) => Promise<T>): Promise<T> {
    const slot = this.#free.pop() ?? { session: this.#name(), sequence: 0 };
    slot.sequence++;
    try {
      const result = await body(slot.session, slot.sequence);
      this.#free.push(slot);
      return result;
    } catch (error) {
      if (isHyperSyncError(error) && error.code === codes.operationRejected) this.#free.push(slot);
      throw error;
    }
  }

  /** From 1 on: session 0 means none. */
  #name(): number {
    const bytes = new DataView(this.#random.bytes(6).buffer);
    return bytes.getUint16(0) * 2 ** 32 + bytes.getUint32(2) + 1;
  }
}
