import type { StoreReader } from '@hypersync/host';
import type { Claim } from '@hypersync/network/server';
import { etcdError } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import { Pieces, type Body } from './body.ts';
import { MIN_PIECE_BYTES } from './memory.ts';

/** The largest gRPC message, whose length must fit into 32 bits. */
export const MAX_MESSAGE_BYTES = 2 ** 32 - 1;

/** The memory that one number takes in a growing array, including the array's spare capacity. */
export const NUMBER_BYTES = 12;

/** The memory that an answer may use without reserving it, so that a small answer never waits. */
const FREE_BYTES = 16 * 1024;
const GROWTH_BYTES = 64 * 1024;

/**
 * A response with entries of the store. While the answer is prepared, it collects only the entries' locators, which say
 * where they are stored. It then reads the values piece by piece, as fast as the client takes them, so a client that
 * does not read holds almost no memory.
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

  /** The reader of the store, which is opened on first use. From then on, no compaction affects the answer. */
  get reader(): StoreReader {
    return (this.#reader ??= this.#exchange.backend.node.store.openReader());
  }

  /**
   * Opens the reader now if the store is readable. A reader that has become invalid before its first use is replaced.
   */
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

  /** Counts memory that the answer has taken. A negative number counts memory that it has freed. */
  use(bytes: number): void {
    this.#used += bytes;
  }

  /**
   * Waits until the listener has granted the memory in use, and `bytes` more.
   * @throws If the answer has too many keys to fit even while no other answer is being prepared.
   */
  async reserve(bytes = 0): Promise<void> {
    if (this.#used > this.#exchange.memory.maxAnswerBytes) throw etcdError('responseExceedsMemory');
    const missing = this.#used + bytes - FREE_BYTES - this.#claim.bytes;
    if (missing <= 0) return;
    if (!this.#exchange.isOver) await this.#claim.pool.reserve(this.#claim, missing + GROWTH_BYTES);
    if (this.#exchange.isOver) throw etcdError('timeout');
  }

  /**
   * Sends a message. If the call can have other messages, call this within `Exchange.inTurn`.
   * @throws If the message is too large for gRPC, or cannot be read to its end. The caller must then fail the call.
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
    // A transport that writes pieces unchanged no longer needs a piece once it has taken it, so the buffer can be
    // reused.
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

  /**
   * Returns the memory needed to send a body in pieces. If pieces must hold whole values, the exchange counts one more
   * copy.
   */
  #sendingBytes({ length }: Body): number {
    const { call, backend, pieceBytes } = this.#exchange;
    if (length <= MIN_PIECE_BYTES) return 0;
    if (call.splitsFields === true) return 3 * MIN_PIECE_BYTES;
    return 2 * Math.min(length, pieceBytes + backend.requestBytes);
  }
}
