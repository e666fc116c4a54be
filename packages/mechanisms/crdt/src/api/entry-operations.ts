/** @file Edits of counters, registers, sets and maps, and the repair of an object with several types. */
import { MAP, tagOf, type TypeName } from '../address.ts';
import { admit, MAX_SIBLINGS } from '../admission.ts';
import { Refusal, removalOf, type Edit } from '../edit.ts';
import { isCounterMutation, type Mutation } from '../mutation.ts';
import type { Applied } from '../replica.ts';
import { dotsIn } from '../types/collections.ts';
import { counterTotal } from '../types/counter.ts';
import { bareContext, seenOf, startsWith, withOwnDots, type Context, type View } from './context.ts';
import type { Operation, Subject } from './operation.ts';

export type CounterType = 'pn-counter' | 'g-counter';
export type RegisterType = 'lww-register' | 'mv-register';

/**
 * Adds to a counter. Unless the client names a type, an existing `g-counter` keeps its type, and any other counter is a
 * `pn-counter`.
 */
export function counterAddition(subject: Subject, amount: number, wanted?: CounterType): Operation | Refusal {
  const { state, key, path } = subject;
  const type = wanted ?? (holds(subject, 'g-counter') ? 'g-counter' : 'pn-counter');
  if (type === 'g-counter' && amount < 0)
    return new Refusal('invalid', 'A g-counter only grows. Use a pn-counter to subtract.');
  return {
    ...mutationOf(subject, { type, action: 'add', amount }),
    output: () => ({ value: counterTotal(state.node(key, path)?.entries(tagOf(type)) ?? []) }),
  };
}

/**
 * Writes a register. Unless the client names a type, an existing `mv-register` keeps its type, and any other register
 * is an `lww-register`.
 */
export function registerWrite(subject: Subject, value: Uint8Array, wanted?: RegisterType): Operation {
  return mutationOf(subject, {
    type: wanted ?? (holds(subject, 'mv-register') ? 'mv-register' : 'lww-register'),
    action: 'set',
    value,
  });
}

/**
 * Writes the register in a map's field. Unlike a register that `registerWrite` creates, a new field is an
 * `mv-register`.
 */
export function fieldWrite(map: Subject, field: string, value: Uint8Array): Operation {
  const subject = { ...map, path: [...map.path, field] };
  return registerWrite(subject, value, holds(subject, 'lww-register') ? 'lww-register' : 'mv-register');
}

/** Removes a map's field, with everything that is nested in it. */
export function fieldRemoval(subject: Subject, field: string): Operation {
  return {
    ...mutationOf(subject, { type: 'or-map', action: 'remove', field }),
    contextAfter: (applied) =>
      contextAfterEdit(subject, applied, (view) => startsWith(view.path, [...subject.path, field])),
  };
}

/** Removes every type but `keep` from an object to which members have concurrently given several types. */
export function repair(subject: Subject, keep: TypeName): Operation {
  const { state, key, path } = subject;
  const kept = tagOf(keep);
  const isRemoved = (view: View): boolean =>
    startsWith(view.path, path) && (view.path.length > path.length ? MAP : view.type) !== kept;
  return {
    plan() {
      const node = state.node(key, path);
      if (node?.has(kept) !== true)
        return new Refusal('invalid', `There is no ${keep} to keep. Read "${key}" with object.get to see its types.`);
      const others = node.types().filter((type) => type !== kept);
      return limitToSeen(subject, removalOf(dotsIn(node, others)));
    },
    contextAfter: (applied) => contextAfterEdit(subject, applied, isRemoved),
  };
}

/** Applies a mutation. If the client passes a context, the mutation removes only what that context has seen. */
export function mutationOf(subject: Subject, mutation: Mutation): Operation {
  const { state, key, path, author } = subject;
  // Two edits ignore the context. A counter's new share includes the total of the share that it replaces, and a last-
  // writer-wins register overwrites even the values that its writer has not seen.
  const replacesAll = isCounterMutation(mutation) || mutation.type === 'lww-register';
  return {
    plan() {
      const edit = admit(state, key, { path, mutation }, author);
      return edit instanceof Refusal || replacesAll ? edit : limitToSeen(subject, edit);
    },
    contextAfter: (applied) => contextAfterEdit(subject, applied, () => false),
  };
}

function holds({ state, key, path }: Subject, type: TypeName): boolean {
  return state.node(key, path)?.has(tagOf(type)) === true;
}

/**
 * Restricts an edit's removals to the dots that the client's context has seen. An edit that adds an entry is refused if
 * it would leave `MAX_SIBLINGS` or more unseen entries beside the new one.
 */
function limitToSeen({ context, key }: Subject, edit: Edit): Edit | Refusal {
  if (context === null) return edit;
  const remove = seenOf(context, edit.remove);
  if (edit.entries.length === 0 || edit.remove.length - remove.length < MAX_SIBLINGS) return { ...edit, remove };
  return new Refusal(
    'invalid',
    `The context has missed ${MAX_SIBLINGS} or more concurrent writes. Read "${key}" again.`,
  );
}

/**
 * Returns the client's context with the dots of its edit, and without the views of the sequences that the edit removed.
 */
function contextAfterEdit(
  { state, context }: Subject,
  { author, last }: Applied,
  isRemoved: (view: View) => boolean,
): Context {
  if (context === null) return bareContext(state);
  const views = context.views.filter((view) => !isRemoved(view));
  return withOwnDots({ ...context, views }, state, { author, counter: last, length: 1 });
}
