import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { isMisconfigured, type ClientWatchEvent, type LogPosition, type ResumePosition } from '@hypersync/network';
import { isNodeFailure } from './retry.ts';

/** Event of a watch: a decision, a node event, or a gap in the decisions. */
export type WatchEvent =
  | Exclude<ClientWatchEvent, { type: 'bearing' }>
  /**
   * Some decisions before `next` were not delivered and never will be. The state includes them, so read the keys you
   * need. Mechanisms without total order report a gap after every lost connection, and only the epoch of `next` is
   * meaningful. A watch that resumes from a position of another cluster also reports a gap.
   */
  | { readonly type: 'gap'; readonly next: LogPosition };

/** Errors after which the watch is reopened: the connection was lost, or the consumer was too slow. */
const RESUMABLE: readonly ErrorCode[] = [codes.connectionLost, codes.inFlightLimitReached];
const PAUSE_MS = 50;

/** Watch that survives connection loss by resuming at the next node, after the last decision it delivered. */
export class ResumableWatch implements AsyncIterableIterator<WatchEvent> {
  readonly #open: (from: ResumePosition | undefined) => AsyncIterableIterator<ClientWatchEvent>;
  readonly #timeoutMs: number;
  readonly #leave: () => void;
  #source: AsyncIterableIterator<ClientWatchEvent>;
  /** Position of the next decision; undefined until the first node has reported where the watch starts. */
  #next: ResumePosition | undefined;
  #isClosed = false;

  /**
   * @param timeoutMs How long reconnecting may take.
   * @param leave Moves on to another node, if there is one.
   */
  constructor(
    open: (from: ResumePosition | undefined) => AsyncIterableIterator<ClientWatchEvent>,
    timeoutMs: number,
    from?: ResumePosition,
    leave = (): void => {},
  ) {
    this.#open = open;
    this.#timeoutMs = timeoutMs;
    this.#leave = leave;
    this.#next = from;
    this.#source = open(from);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @throws The last node's error if no node accepts the watch in time. */
  async next(): Promise<IteratorResult<WatchEvent>> {
    let deadline = Number.POSITIVE_INFINITY;
    while (!this.#isClosed) {
      try {
        const { done, value } = await this.#source.next();
        if (done === true) break;
        const event = this.#follow(value);
        if (event !== null) return { done: false, value: event };
        deadline = Number.POSITIVE_INFINITY;
      } catch (error) {
        if (isHyperSyncError(error) && error.details['closed'] === true) break;
        deadline = Math.min(deadline, performance.now() + this.#timeoutMs);
        if (!isResumable(error) || performance.now() >= deadline) throw error;
        if (isNodeFailure(error)) this.#leave();
        await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
        if (!this.#isClosed) this.#source = this.#open(this.#next);
      }
    }
    return { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<WatchEvent>> {
    this.#isClosed = true;
    await this.#source.return?.();
    return { done: true, value: undefined };
  }

  /** Advances the cursor. Returns null for events that the consumer does not need. */
  #follow(event: ClientWatchEvent): WatchEvent | null {
    if (event.type === 'bearing') {
      this.#next = { ...event.next, checksum: event.checksum };
      return event.missed ? { type: 'gap', next: event.next } : null;
    }
    if (event.type === 'decision' && event.position.class === 'total-order')
      this.#next = { epoch: event.position.epoch, index: event.position.index + 1, checksum: event.checksum };
    return event;
  }
}

function isResumable(error: unknown): error is HyperSyncError {
  if (isMisconfigured(error)) return false;
  return isHyperSyncError(error) && (error.details['retryable'] === true || RESUMABLE.includes(error.code));
}
