import { noMemoryFor, tooManyItems, type ClientMemory } from './client-memory.ts';
import type { Claim } from './pool.ts';

/** The size up to which a request is not counted, because the fixed cost of its call covers it. */
export const FREE_REQUEST_BYTES = 1024;

/** A request that was admitted by its length waits again if it turns out to need more than this multiple. */
const FREE_GROWTH = 1.5;

/** How long an upload keeps its admission while others wait, and what must arrive in that time to count as progress. */
const UPLOAD_MS = 1000;
const PROGRESS_BYTES = 4096;

/**
 * Counts the memory of one call's input, one request after the other. A long request is admitted before it is read. A
 * request that flow control cannot hold back, or that arrives slowly, counts toward its client's connection memory
 * until it is complete.
 *
 * Methods that may have to wait return a promise, or null if no wait is needed. Closing the intake ends a wait.
 */
export class Intake {
  readonly #memory: ClientMemory;
  readonly #client: string;
  #claim: Claim | null = null;
  /** What is counted among the connections: the request until it is admitted, and the backlog of a paused stream. */
  #buffered = 0;
  #backlog = 0;
  #arrived = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** How many requests have had to wait. */
  waits = 0;

  constructor(memory: ClientMemory, client: string) {
    this.#memory = memory;
    this.#client = client;
  }

  get isWaiting(): boolean {
    return this.#claim?.bytes === 0;
  }

  /** The size of the longest request for which `expect` never waits. */
  get shortBytes(): number {
    return this.#memory.backlogBytes;
  }

  /**
   * Makes room for a request of up to this size. The stream must be paused during a wait. If the size is unknown, call
   * it as the request grows, and beyond `shortBytes` once with the limit.
   *
   * @param refuse Called if the upload stalls while others need its memory. It must close the intake.
   * @throws HS-2212 if there is no memory to wait.
   */
  expect(bytes: number, refuse: (error: Error) => void): Promise<void> | null {
    if (bytes <= FREE_REQUEST_BYTES || this.#isClosed) return null;
    if (bytes <= this.shortBytes) {
      this.#buffer(bytes);
      return null;
    }
    const waiting = this.#reserve(bytes, 0);
    const start = (): void => {
      this.resume();
      if (!this.#isClosed) this.#timer = setInterval(() => this.#relieveWaiters(refuse), UPLOAD_MS).unref();
    };
    if (waiting === null) start();
    else this.pause();
    return waiting?.then(start) ?? null;
  }

  noteArrival(bytes: number): void {
    this.#arrived += bytes;
  }

  /**
   * Admits a request that has arrived.
   * @param extra What its work needs beyond its own size.
   * @param heldBytes Its size while it waits, if it is compressed.
   * @throws HS-2212 if there is no memory to wait, or HS-1008 if the work can never fit.
   */
  admit(bytes: number, extra = 0, heldBytes = bytes): Promise<void> | null {
    clearInterval(this.#timer);
    if (extra > this.#memory.maxOverhead) throw tooManyItems(this.#memory.budget);
    const claim = this.#claim;
    if (claim !== null) {
      if (bytes + extra <= FREE_GROWTH * claim.bytes || claim.pool.tryReserve(claim, bytes + extra - claim.bytes)) {
        claim.settle(bytes + extra);
        return null;
      }
      // Release first, because requests that kept their memory while waiting for more could deadlock.
      this.take()?.release();
    }
    if (bytes + extra <= FREE_REQUEST_BYTES || this.#isClosed) return null;
    const waiting = this.#reserve(bytes, extra);
    if (waiting !== null) this.#buffer(heldBytes);
    return waiting;
  }

  /** Hands over the memory of the admitted request, if it needs any. The caller releases it when the work has ended. */
  take(): Claim | null {
    clearInterval(this.#timer);
    const claim = this.#claim;
    this.#claim = null;
    this.#buffer(0);
    return claim;
  }

  /**
   * Counts what the client can send while the stream is paused.
   * @throws HS-2212 if there is no memory for that.
   */
  pause(): void {
    if (!this.#isClosed) this.#backlog = this.#recount(this.#backlog, this.#memory.backlogBytes);
  }

  resume(): void {
    this.#backlog = this.#recount(this.#backlog, 0);
  }

  /** Frees all that has not been handed over. Call it also after a method has thrown. */
  close(): void {
    this.#isClosed = true;
    this.take()?.release();
    this.resume();
  }

  #reserve(bytes: number, extra: number): Promise<void> | null {
    const pool = this.#memory.requests.for(bytes);
    this.#claim = pool.open(this.#client);
    const waiting = pool.reserve(this.#claim, bytes + extra);
    if (waiting !== null) this.waits++;
    return waiting;
  }

  #buffer(bytes: number): void {
    this.#buffered = this.#recount(this.#buffered, bytes);
  }

  #recount(before: number, after: number): number {
    const { connections } = this.#memory;
    if (after < before) connections.free(this.#client, before - after);
    else if (after > before && !connections.take(this.#client, after - before, 'passing'))
      throw noMemoryFor('another request');
    return after;
  }

  /**
   * Frees an upload's claim on the pool while other requests wait for the pool. The upload moves to the connection's
   * memory if that has room. Otherwise the upload is refused if it has stalled.
   */
  #relieveWaiters(refuse: (error: Error) => void): void {
    const { connections } = this.#memory;
    const claim = this.#claim;
    const hasProgressed = this.#arrived >= PROGRESS_BYTES;
    this.#arrived = 0;
    if (claim?.pool.hasWaiters !== true) return;
    if (connections.hasRoom(this.#client, claim.bytes, 'lasting')) {
      this.#buffer(claim.bytes);
      this.#claim = null;
      claim.release();
    } else if (!hasProgressed) {
      connections.refusals++;
      refuse(noMemoryFor('a stalled request'));
    }
  }
}
