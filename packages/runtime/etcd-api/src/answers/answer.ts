import type { StoreReader } from '@hypersync/host';
import type { Claim } from '@hypersync/network/server';
import { etcdError } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import { Pieces, type Body } from './body.ts';
import { MIN_PIECE_BYTES } from './memory.ts';

/** gRPC states the length of a message in 32 bits. */
export const MAX_MESSAGE_BYTES = 2 ** 32 - 1;

/** The memory for a number in an array that grows. */
export const NUMBER_BYTES = 12;

/** What an answer may use without asking, so that a small one never waits. */
const FREE_BYTES = 16 * 1024;
const GROWTH_BYTES = 64 * 1024;

/**
 * A response with entries of the store. While it is prepared it collects only their locators. It then reads the values
 * piece by piece, as fast as the client takes them, so a client that does not read holds next to no memory.
 */
export class Answer implements Disposable {
  readonly #exchange: Exchange;
  readonly #claim: Claim;
  readonly #withdraw: () => void;
  #reader: StoreReader | null = null;
  #used = 0;

  constructor(exchange: Exchange) {
    this.#exchange = exchange;
    this.#claim = exchange.memory.lanes.large.open(exchange.clientName, 'growing');
    this.#withdraw = exchange.onEnd(() => this.#claim.release());
  }

  /** Opened on first use. From then on, no compaction affects the answer. */
  get reader(): StoreReader {
    return (this.#reader ??= this.#exchange.backend.node.store.openReader());
  }

  /** Opens the reader now if the store allows it, or replaces one that has become invalid before it was used. */
  holdHistory(): void {
    if (this.#reader?.isValid === true) return;
    const { store } = this.#exchange.backend.node;
    this.#reader?.close();
    this.#reader = store.isReadable ? store.openReader() : null;
  }

  /**
   * Runs a short part of the work, in turn with other answers.
   * @throws If the call is over.
   */
  async step<T>(work: () => T): Promise<T> {
    const guarded = (): T => {
      if (this.#exchange.isOver) throw etcdError('timeout');
      return work();
    };
    return this.#reader === null ? guarded() : this.#reader.step(guarded);
  }

  /** Counts memory that the answer has taken, or with a negative number freed. */
  use(bytes: number): void {
    this.#used += bytes;
  }

  /**
   * Waits until the listener has granted the memory in use, and `bytes` more.
   * @throws If the answer has more keys than fit even while no other is prepared.
   */
  async reserve(bytes = 0): Promise<void> {
    if (this.#used > this.#exchange.memory.maxAnswerBytes) throw etcdError('responseExceedsMemory');
    const missing = this.#used + bytes - FREE_BYTES - this.#claim.bytes;
    if (missing <= 0) return;
    if (!this.#exchange.isOver) await this.#claim.pool.reserve(this.#claim, missing + GROWTH_BYTES);
    if (this.#exchange.isOver) throw etcdError('timeout');
  }

  /**
   * Sends a message. Unless the call has only this one, that must be done within `Exchange.inTurn`.
   * @throws If it is too large for gRPC, or cannot be read to its end. Then the call must fail.
   */
  async send(body: Body): Promise<void> {
    const exchange = this.#exchange;
    if (body.length > MAX_MESSAGE_BYTES) throw etcdError('responseTooLarge');
    if (exchange.isOver) return;
    this.#reader?.endScans();
    const pieceBytes = this.#sendingBytes(body);
    if (pieceBytes > 0 && !this.#claim.isSettled) await this.reserve(pieceBytes);
    this.#claim.settle(Math.max(0, this.#used + pieceBytes - FREE_BYTES), exchange);
    const pieces = new Pieces(body, exchange.call.splitsFields === true);
    if (body.length <= MIN_PIECE_BYTES) return exchange.sendWhole(await this.step(() => pieces.next(body.length)));
    using _ = exchange.memory.countLongResponse();
    // A transport that writes pieces as they are is done with one once it has taken it.
    const reusesPieces = exchange.call.splitsFields === true;
    for (let isFirst = true; pieces.left > 0; isFirst = false) {
      const piece = await this.step(() => pieces.next(exchange.pieceBytes, reusesPieces));
      exchange.sendPiece(piece, isFirst ? body.length : null);
      await exchange.untilNextPiece();
    }
  }

  [Symbol.dispose](): void {
    this.#withdraw();
    this.#claim.release();
    this.#reader?.close();
  }

  /** Returns the memory for sending in pieces. If they must hold whole values, the exchange counts one more copy. */
  #sendingBytes({ length }: Body): number {
    const { call, backend, pieceBytes } = this.#exchange;
    if (length <= MIN_PIECE_BYTES) return 0;
    if (call.splitsFields === true) return 3 * MIN_PIECE_BYTES;
    return 2 * Math.min(length, pieceBytes + backend.requestBytes);
  }
}
