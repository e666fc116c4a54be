/** An operation with its position in the order that the mechanism reported. */
export interface Ranked<Rank> {
  readonly id: number;
  readonly call: number;
  /** Null if the operation never returned. */
  readonly return: number | null;
  readonly rank: Rank;
  /** True if the operation occupies its own position, like a write. A read shares the position of the write it saw. */
  readonly own: boolean;
}

/**
 * Checks in one pass that the reported order respects real time, which makes it a linearization. An operation must not
 * precede one that returned before it was called. If it occupies its own position, it must strictly follow that one.
 * @returns The operation that is ordered too early and the one it should follow, or null.
 */
export function realTimeProblem<Rank>(
  operations: readonly Ranked<Rank>[],
  compare: (a: Rank, b: Rank) => number,
): { readonly early: Ranked<Rank>; readonly seen: Ranked<Rank> } | null {
  const byCall = operations.toSorted((a, b) => a.call - b.call);
  const byReturn = operations.filter(isAnswered).toSorted((a, b) => a.return - b.return);
  let latest: Ranked<Rank> | null = null;
  let done = 0;
  for (const operation of byCall) {
    for (; done < byReturn.length && byReturn[done]!.return < operation.call; done++)
      if (latest === null || compare(byReturn[done]!.rank, latest.rank) > 0) latest = byReturn[done]!;
    if (latest === null) continue;
    const order = compare(operation.rank, latest.rank);
    if (order < 0 || (order === 0 && operation.own)) return { early: operation, seen: latest };
  }
  return null;
}

function isAnswered<Rank>(operation: Ranked<Rank>): operation is Ranked<Rank> & { readonly return: number } {
  return operation.return !== null;
}
