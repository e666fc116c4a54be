/**
 * Returns a function that draws a pseudorandom integer from 0 to `bound` - 1. The same seed gives the same sequence, so
 * every run and every compared library gets the same input. This is a Lehmer generator with the Park-Miller multiplier.
 */
export function seededIntegers(seed: number): (bound: number) => number {
  let state = seed;
  return (bound) => {
    state = (state * 48_271) % 2_147_483_647;
    return state % bound;
  };
}
