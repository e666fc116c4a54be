/** Resolves after the I/O callbacks of the current event loop turn have run. */
export function endOfTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
