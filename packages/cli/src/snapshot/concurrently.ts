const MAX_IN_FLIGHT = 64;

/** Runs a task for each item, a limited number at a time, and stops at the first failure. */
export async function concurrently<T>(
  items: Iterable<T> | AsyncIterable<T>,
  task: (item: T) => Promise<unknown>,
): Promise<void> {
  const open = new Set<Promise<unknown>>();
  const failures: unknown[] = [];
  for await (const item of items) {
    const running = task(item)
      .catch((thrown: unknown) => failures.push(thrown))
      .finally(() => open.delete(running));
    open.add(running);
    if (open.size >= MAX_IN_FLIGHT) await Promise.race(open);
    if (failures.length > 0) throw failures[0];
  }
  await Promise.all(open);
  if (failures.length > 0) throw failures[0];
}
