/** Most steps have few kinds of effects, and new lists for the others cost as much as a small step. */
export const NONE: readonly never[] = Object.freeze([]);

/** The list with one more. Most end with one item or two, for which a list of that size is made: those that grow begin with seventeen. */
export function withOneMore<T>(list: readonly T[], item: T): readonly T[] {
  if (list === NONE) return [item];
  if (list.length === 1) return [list[0]!, item];
  (list as T[]).push(item); // whoever holds a list that began with NONE holds the only one
  return list;
}

/** The list without its first `count`. Not by `shift`, which on a short list calls into the engine to give back the room that the next item needs. */
export function withoutFirst<T>(list: readonly T[], count: number): readonly T[] {
  if (count === list.length) return NONE;
  (list as T[]).splice(0, count);
  return list;
}
