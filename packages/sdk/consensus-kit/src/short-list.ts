/** A shared empty list. Most effect lists stay empty, and allocating them would cost as much as a small step. */
export const NONE: readonly never[] = Object.freeze([]);

/**
 * Appends an item and returns the list, which may be the same array modified in place. The first two items get exactly
 * sized arrays, because most lists stay that short and V8 grows an array to 17 slots on the first push.
 */
export function withOneMore<T>(list: readonly T[], item: T): readonly T[] {
  if (list === NONE) return [item];
  if (list.length === 1) return [list[0]!, item];
  (list as T[]).push(item); // safe: a list built up from NONE has a single owner
  return list;
}

/**
 * Removes the first `count` items and returns the list, which may be the same array modified in place. It avoids
 * `shift`, which shrinks a short array's storage only for the next push to grow it again.
 */
export function withoutFirst<T>(list: readonly T[], count: number): readonly T[] {
  if (count === list.length) return NONE;
  (list as T[]).splice(0, count);
  return list;
}
