import { digestOf, type Chunk } from './chunking.ts';
import type { Offer } from './offer.ts';
import { RETENTION_MICROS, type RecentMessages } from './recent-messages.ts';

/** An offer stops waiting for a message of which nothing has arrived for this long. TCP may back off for seconds. */
const IDLE_MICROS = 3_000_000;

/** A message that is being reassembled. */
export interface PartialMessage {
  readonly bytes: Uint8Array;
  /** The length of the prefix that is complete. */
  readonly filled: number;
}

/** An offer that a peer has made for the message that it is sending. */
export interface IncomingOffer extends Offer {
  readonly message: PartialMessage;
  /** Receives the content of each chunk, or null if the peer has to send it. */
  answer(contents: readonly (Uint8Array | null)[]): void;
}

interface Waiting {
  readonly offer: IncomingOffer;
  readonly digests: ReadonlySet<string>;
  readonly deadline: number;
}

/** A message whose offer has been answered. */
interface Transfer {
  readonly message: PartialMessage;
  readonly missing: readonly Chunk[];
  filled: number;
  movedAt: number;
}

/**
 * Answers the offers of all peers with the chunks that this node holds. If offered chunks are already arriving on
 * another lane, the answer waits for them. The offer's sender limits that wait, so a faulty peer gains little by
 * sending the chunks slowly.
 */
export class IncomingOffers {
  readonly #recent: RecentMessages;
  readonly #waiting = new Map<string, Waiting>();
  readonly #transfers = new Map<string, Transfer>();

  constructor(recent: RecentMessages) {
    this.#recent = recent;
  }

  /** Whether no offer is waiting for its answer. */
  get isEmpty(): boolean {
    return this.#waiting.size === 0;
  }

  /** Replaces the previous offer of the lane that `from` names. */
  add(from: string, offer: IncomingOffer, now: number): void {
    const digests = new Set(offer.chunks.map(({ digest }) => digest));
    this.#waiting.set(from, { offer, digests, deadline: now + offer.patienceMs * 1000 });
    this.answerDue(now);
  }

  /** Call at intervals, and when a message is complete. */
  answerDue(now: number): void {
    this.#trackTransfers(now);
    for (const [from, waiting] of this.#waiting) {
      if (isComplete(waiting.offer.message)) this.#waiting.delete(from);
      else if (now >= waiting.deadline || !this.#isOnItsWay(from, waiting, now)) this.#answer(from, waiting, now);
    }
  }

  #trackTransfers(now: number): void {
    for (const [from, transfer] of this.#transfers) {
      if (transfer.message.filled > transfer.filled) transfer.movedAt = now;
      transfer.filled = transfer.message.filled;
      if (isComplete(transfer.message) || now - transfer.movedAt >= RETENTION_MICROS) this.#transfers.delete(from);
    }
  }

  #isOnItsWay(from: string, { digests }: Waiting, now: number): boolean {
    for (const [sender, { missing, filled, movedAt }] of this.#transfers) {
      if (sender === from || now - movedAt >= IDLE_MICROS) continue;
      if (missing.some(({ end, digest }) => end > filled && digests.has(digest))) return true;
    }
    return false;
  }

  #answer(from: string, { offer, digests }: Waiting, now: number): void {
    const { message, chunks } = offer;
    const candidates = new Map([...this.#findInTransfers(digests), ...this.#recent.find(digests)]);
    const contents = chunks.map((chunk) => verifyContent(chunk, candidates.get(chunk.digest)));
    const missing = chunks.filter((_, i) => contents[i] === null);
    this.#waiting.delete(from);
    this.#transfers.set(from, { message, missing, filled: message.filled, movedAt: now });
    offer.answer(contents);
  }

  /** Finds the chunks in unfinished messages, which include those that a lost connection has cut off. */
  #findInTransfers(digests: ReadonlySet<string>): Map<string, Uint8Array> {
    const found = new Map<string, Uint8Array>();
    for (const { message, missing } of this.#transfers.values()) {
      for (const { start, end, digest } of missing) {
        if (end <= message.filled && digests.has(digest)) found.set(digest, message.bytes.subarray(start, end));
      }
    }
    return found;
  }
}

function isComplete({ bytes, filled }: PartialMessage): boolean {
  return filled >= bytes.length;
}

/**
 * Returns the content if it matches the chunk, and otherwise null. The digests of an unfinished message come unverified
 * from its sender, and a handler may have modified a finished message.
 */
function verifyContent({ start, end, digest }: Chunk, content: Uint8Array | undefined): Uint8Array | null {
  return content?.length === end - start && digestOf(content) === digest ? content : null;
}
