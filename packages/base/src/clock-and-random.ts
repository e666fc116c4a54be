import { randomBytes } from 'node:crypto';

/** A source of wall-clock time, in milliseconds since the Unix epoch. */
export interface Clock {
  now(): number;
}

/** A source of random bytes. */
export interface Random {
  /** Returns `length` random bytes: unpredictable from `systemRandom`, reproducible from `seededRandom`. */
  bytes(length: number): Uint8Array;
}

export const systemClock: Clock = { now: () => Date.now() };

/** Creates a clock that stays at `now` until `set` is called. */
export function fixedClock(now: number): Clock & { set(now: number): void } {
  let current = now;
  return { now: () => current, set: (next) => void (current = next) };
}

export const systemRandom: Random = { bytes: (length) => randomBytes(length) };

/** Creates a reproducible generator for tests and jitter (xorshift128, Marsaglia 2003). Not for cryptographic use. */
export function seededRandom(seed: number): Random {
  let [x, y, z, w] = [123456789 ^ seed, 362436069, 521288629, 88675123];
  const next = (): number => {
    const t = x ^ (x << 11);
    [x, y, z] = [y, z, w];
    w = w ^ (w >>> 19) ^ t ^ (t >>> 8);
    return w & 0xff;
  };
  return { bytes: (length) => Uint8Array.from({ length }, next) };
}
