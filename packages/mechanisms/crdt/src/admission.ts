/** @file The checks that a client's write must pass. */
import { KEY_BYTES, validateKey } from '@hypersync/consensus-kit';
import { MAX_DEPTH, TYPES } from './address.ts';
import { Refusal, type Edit } from './edit.ts';
import type { NewEntry } from './entry.ts';
import { isCounterMutation } from './mutation.ts';
import { editOf, findTypeConflict, type Target } from './objects.ts';
import type { ReplicaState } from './replica-state.ts';
import type { Author } from './types/plan.ts';

/** The most values that writes with stale contexts may leave in a multi-value register. */
export const MAX_SIBLINGS = 64;

/** Returns the reason to reject a key, or null if the key is valid. */
export function checkKey(key: string): Refusal | null {
  const reason = validateKey(key);
  return reason === null ? null : new Refusal(reason, `A key must be valid Unicode of at most ${KEY_BYTES} bytes.`);
}

/** Returns the edit for a mutation, or the reason to reject it. */
export function admit(state: ReplicaState, key: string, target: Target, author: Author): Edit | Refusal {
  const conflict = findTypeConflict(state, key, target);
  if (conflict !== null) {
    const place = conflict.path.length === 0 ? 'The key' : `The field ${JSON.stringify(conflict.path)} of the key`;
    const types = conflict.types.map((tag) => TYPES[tag]).join(' and ');
    const advice =
      conflict.types.length > 1
        ? `has the types ${types}. Keep one with the operation object.repair, or delete it.`
        : `has the type ${types}. Use an operation of that type, or delete it first.`;
    return new Refusal('invalid', `${place} "${key}" ${advice}`);
  }
  if (target.path.length > MAX_DEPTH) return new Refusal('invalid', `Maps nest at most ${MAX_DEPTH} deep.`);
  const edit = editOf(state, key, target, author);
  if (edit !== null) return edit;
  return isCounterMutation(target.mutation)
    ? new Refusal('invalid', "A member's increments of a counter, and its decrements, must each stay below 2^53.")
    : new Refusal('invalid', `The index is beyond the end of the ${target.mutation.type}.`);
}

/**
 * Whether an edit makes the state larger. Replacing entries with a shorter entry does not count, because it is the only
 * way to shrink a register in a full state.
 */
export function addsData(state: ReplicaState, { entries, insertions, remove }: Edit): boolean {
  if (insertions.length > 0 || entries.length === 0) return insertions.length > 0;
  const sizeOf = (some: readonly NewEntry[]): number => some.reduce((sum, { payload }) => sum + payload.length, 0);
  return sizeOf(entries) >= sizeOf(state.entriesWithin(remove));
}
