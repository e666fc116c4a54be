import { status, type StatusObject } from '@grpc/grpc-js';
import { errorFrom } from '@hypersync/base';
import { retryDelay } from '../primitives/backoff.ts';
import { plainReason, type Dialled } from '../grpc/dialer.ts';
import type { LaneContext } from './lane-link.ts';

/** So long an answer may take. */
const PATIENCE_MS = 5000;
/** Between two attempts at least: whoever dials mostly comes by itself. */
const LEAST_MS = 250;

/**
 * For the side that does not dial: asks the peer to, again and again until it has. It comes at once then, not when its next attempt is due;
 * and who was removed while it was away hears of it.
 */
export class Knocking {
  readonly #context: Pick<LaneContext, 'time' | 'random'>;
  readonly #dial: () => Dialled;
  readonly #refused: (problem: string) => void;
  #cancel: (() => void) | null = null;
  #attempt = 0;

  /** `refused`: why the peer does not want to, or cannot be reached. */
  constructor(context: Pick<LaneContext, 'time' | 'random'>, dial: () => Dialled, refused: (problem: string) => void) {
    this.#context = context;
    this.#dial = dial;
    this.#refused = refused;
  }

  begin(): void {
    if (this.#cancel === null) this.#wait();
  }

  end(): void {
    this.#cancel?.();
    this.#cancel = null;
    this.#attempt = 0;
  }

  #wait(): void {
    const delay = LEAST_MS + retryDelay(this.#attempt++, this.#context.random);
    this.#cancel = this.#after(delay, () => this.#knock());
  }

  #knock(): void {
    try {
      const { stream, close } = this.#dial();
      const giveUp = this.#after(PATIENCE_MS, close);
      const cancel = (this.#cancel = (): void => {
        giveUp();
        close();
      });
      stream.resume().once('status', ({ code, details }: StatusObject) => {
        const isOver = this.#cancel !== cancel;
        cancel();
        if (!isOver) this.#again(code === status.OK ? null : plainReason(details));
      });
    } catch (error) {
      this.#again(errorFrom(error).message);
    }
  }

  #again(problem: string | null): void {
    this.#wait();
    if (problem !== null) this.#refused(problem);
  }

  #after(ms: number, callback: () => void): () => void {
    const { time } = this.#context;
    return time.wake(time.monotonic() + ms * 1000, callback);
  }
}
