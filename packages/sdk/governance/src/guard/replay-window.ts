import type { StateWriter } from '@hypersync/consensus-kit';

const WORDS = 32;
/** The size of the anti-replay window. Nonces this far or further below a sender's highest one are rejected. */
export const NONCE_WINDOW = WORDS * 32;

/**
 * An anti-replay window for one sender and epoch: the highest nonce and a circular bitmap of those below it, as in RFC
 * 6479. It takes constant time and 128 bytes. A sender's nonces must keep increasing across restarts.
 */
export class ReplayWindow {
  #highest = -1;
  readonly #bits = new Uint32Array(WORDS);

  /** Records a nonce. Returns false if it was seen before or is below the window. */
  enter(nonce: number): boolean {
    if (nonce > this.#highest) this.#advance(nonce);
    else if (nonce <= this.#highest - NONCE_WINDOW) return false;
    const word = Math.floor(nonce / 32) % WORDS;
    const bit = 1 << (nonce % 32);
    if ((this.#bits[word]! & bit) !== 0) return false;
    this.#bits[word]! |= bit;
    return true;
  }

  /** Slides the window forward and clears the bits that are reused. */
  #advance(nonce: number): void {
    const steps = Math.min(nonce - this.#highest, NONCE_WINDOW);
    for (let i = 0; i < steps; i++) {
      const freed = nonce - i;
      this.#bits[Math.floor(freed / 32) % WORDS]! &= ~(1 << (freed % 32));
    }
    this.#highest = nonce;
  }

  clone(): ReplayWindow {
    const copy = new ReplayWindow();
    copy.#highest = this.#highest;
    copy.#bits.set(this.#bits);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#highest, [...this.#bits]]);
  }
}
