/** An operation with its position in the order that the mechanism reported. */
export interface Placed<Place> {
  readonly id: number;
  readonly call: number;
  /** Null if the operation never returned. */
  readonly return: number | null;
  readonly place: Place;
  /** True if the operation occupies its own position, like a write. A read shares the position of the write it saw. */
  readonly own: boolean;
}

/**
 * Checks in one pass that the reported order respects real time, which makes it a linearization. An operation must not
 * precede one that returned before it was called. If it occupies its own position, it must strictly follow that one.
 * @returns The operation that is ordered too early and the one it should follow, or null.
 */
export function realTimeProblem<Place>(
  operations: readonly Placed<Place>[],
  compare: (a: Place, b: Place) => number,
): { readonly early: Placed<Place>; readonly seen: Placed<Place> } | null {
  const byCall = operations.toSorted((a, b) => a.call - b.call);
  const byReturn = operations.filter(isAnswered).toSorted((a, b) => a.return - b.return);
  let latest: Placed<Place> | null = null;
  let done = 0;
  for (const operation of byCall) {
    for (; done < byReturn.length && byReturn[done]!.return < operation.call; done++)
      if (latest === null || compare(byReturn[done]!.place, latest.place) > 0) latest = byReturn[done]!;
    if (latest === null) continue;
    const order = compare(operation.place, latest.place);
    if (order < 0 || (order === 0 && operation.own)) return { early: operation, seen: latest };
  }
  return null;
}

function isAnswered<Place>(operation: Placed<Place>): operation is Placed<Place> & { readonly return: number } {
  return operation.return !== null;
}
