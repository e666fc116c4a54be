import type { Lane, NodeId } from '@hypersync/interface';
import type { TransportTime } from '../primitives/time.ts';
import { IncomingOffers, type IncomingOffer } from './incoming-offers.ts';
import { MAX_OFFERED_CHUNKS, MAX_PATIENCE_MS, type Offer } from './offer.ts';
import { RecentMessages } from './recent-messages.ts';

/**
 * How long the receiver may wait for chunks from another lane, as a multiple of the time that sending them would take.
 * The control lane never waits behind bulk data.
 */
const PATIENCE_FACTOR: Readonly<Record<Lane, number>> = { control: 0, bulk: 4 };

/** What one lane uses of a `ChunkExchange`. */
export interface LaneChunks {
  sent(bytes: Uint8Array): void;
  received(bytes: Uint8Array): void;
  /** Returns the offer for a message from `offset` on, or null if there is nothing to offer. */
  makeOffer(bytes: Uint8Array, offset: number, bytesPerSecond: number): Offer | null;
  takeOffer(offer: IncomingOffer): void;
}

/**
 * Avoids sending over a slow link the bytes that a member already holds, as LBFS does. Mechanisms send a large value
 * several times: as a request, in a block, and in repairs from several peers. The sender therefore first offers the
 * digests of a message's chunks, and leaves out the chunks that the receiver finds in any recent message.
 */
export class ChunkExchange {
  readonly #now: () => number;
  readonly #recent: RecentMessages;
  readonly #offers: IncomingOffers;

  constructor(time: TransportTime, recentMessageBytes: number) {
    this.#recent = new RecentMessages(recentMessageBytes);
    this.#offers = new IncomingOffers(this.#recent);
    this.#now = () => time.monotonic();
  }

  forLane(peer: NodeId, lane: Lane): LaneChunks {
    return {
      sent: (bytes) => this.#recent.add(bytes, this.#now),
      received: (bytes) => {
        this.#recent.add(bytes, this.#now);
        if (!this.#offers.isEmpty) this.#offers.answerDue(this.#now());
      },
      makeOffer: (bytes, offset, bytesPerSecond) => this.#makeOffer(lane, bytes, offset, bytesPerSecond),
      takeOffer: (offer) => {
        this.#recent.noteOffer(this.#now());
        this.#offers.add(`${lane} ${peer}`, offer, this.#now());
      },
    };
  }

  /** Must be called several times a second. */
  check(): void {
    this.#recent.expire(this.#now());
    this.#offers.answerDue(this.#now());
  }

  #makeOffer(lane: Lane, bytes: Uint8Array, offset: number, bytesPerSecond: number): Offer | null {
    this.#recent.noteOffer(this.#now());
    // The last chunk is always sent, so that a fragment completes the message.
    const unsent = this.#recent.chunksOf(bytes).filter(({ start, end }) => start >= offset && end < bytes.length);
    if (unsent.length === 0) return null;
    const sendingMs = (1000 * (bytes.length - offset)) / bytesPerSecond;
    const patienceMs = Math.min(MAX_PATIENCE_MS, Math.ceil(PATIENCE_FACTOR[lane] * sendingMs));
    return { patienceMs, chunks: unsent.slice(0, MAX_OFFERED_CHUNKS) };
  }
}
