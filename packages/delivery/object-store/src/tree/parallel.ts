const PARALLEL_REQUESTS = 8;

/**
 * Runs `action` on a few items at a time. After a failure it starts no further item, waits for the running actions, and
 * throws the first error.
 */
export async function inParallel<T>(items: Iterable<T>, action: (item: T) => Promise<void>): Promise<void> {
  const failures: unknown[] = [];
  const queue = [...items].values();
  const work = async (): Promise<void> => {
    for (const item of queue) {
      if (failures.length > 0) return;
      await action(item).catch((thrown: unknown) => failures.push(thrown));
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
  if (failures.length > 0) throw failures[0];
}
