import { codes, HyperSyncError } from '@hypersync/base';
import type { Lanes } from './client-memory.ts';
import type { Claim, Holder } from './pool.ts';

/** The size up to which a response is not counted, because the memory of its request covers it. */
export const FREE_RESPONSE_BYTES = 2048;
/** A response exists twice at a time: first as entries and encoded, and then encoded and in the transport. */
const COPIES = 2;

/** How a listener bounds the memory of a response. */
export interface ResponseRoom {
  /**
   * Call it before the response is read into memory. Returns null if there is room, or else what to wait for.
   * @param measure Returns a closer bound than `maxBytes`. It is not called while memory is plentiful.
   */
  reserve(maxBytes: number, measure?: () => number): Promise<void> | null;
}

/** The memory of the responses to one request, each from before it is read from the store until it has been sent. */
export class Room implements ResponseRoom {
  readonly #lanes: Lanes;
  readonly #client: string;
  #claim: Claim | null = null;
  #isClosed = false;

  constructor(lanes: Lanes, client: string) {
    this.#lanes = lanes;
    this.#client = client;
  }

  /** Reserves memory for a response of this size if that needs no wait. */
  tryReserve(bytes: number): boolean {
    const claim = this.#renew(bytes);
    return claim.pool.tryReserve(claim, COPIES * bytes);
  }

  reserve(maxBytes: number, measure = (): number => maxBytes): Promise<void> | null {
    return this.tryReserve(maxBytes) ? null : this.#reserveMeasured(measure);
  }

  /** Hands over the memory of an encoded response, if it needs any. The caller releases it once that has been sent. */
  take(bytes: number, holder: Holder): Claim | null {
    if (bytes <= FREE_RESPONSE_BYTES || this.#isClosed) {
      this.release();
      return null;
    }
    const claim = this.#lanes.for(bytes).open(this.#client);
    claim.settle(COPIES * bytes, holder);
    this.release();
    return claim;
  }

  release(): void {
    this.#claim?.release();
    this.#claim = null;
  }

  /** Releases the memory, and makes a pending or later `reserve` fail, because nobody would get the response. */
  close(): void {
    this.#isClosed = true;
    this.release();
  }

  #reserveMeasured(measure: () => number): Promise<void> | null {
    const bytes = measure();
    if (bytes <= FREE_RESPONSE_BYTES) return null;
    const claim = this.#renew(bytes);
    const waiting = claim.pool.reserve(claim, COPIES * bytes);
    if (waiting === null) return null;
    return waiting.then(async () => {
      this.#requireOpen();
      // Writes continue during the wait, so the response may have grown.
      if (measure() > COPIES * bytes) await this.#reserveMeasured(measure);
    });
  }

  #renew(bytes: number): Claim {
    this.#requireOpen();
    this.release();
    this.#claim = this.#lanes.for(bytes).open(this.#client);
    return this.#claim;
  }

  #requireOpen(): void {
    if (this.#isClosed) throw new HyperSyncError(codes.connectionLost, 'The call ended before its response was read.');
  }
}
