/** @file Edits of counters, registers, sets and maps, and the repair of an object with several types. */
import { MAP, tagOf, type TypeName } from '../address.ts';
import { admit, MAX_SIBLINGS } from '../admission.ts';
import { Refusal, removalOf, type Edit } from '../edit.ts';
import type { Mutation } from '../mutation.ts';
import type { Applied } from '../replica.ts';
import { dotsIn } from '../types/collections.ts';
import { counterTotal } from '../types/counter.ts';
import { bareContext, seenOf, startsWith, withOwnDots, type Context, type View } from './context.ts';
import type { Operation, Subject } from './operation.ts';

export type CounterType = 'pn-counter' | 'g-counter';
export type RegisterType = 'lww-register' | 'mv-register';

export function counterAddition(subject: Subject, amount: number, wanted?: CounterType): Operation | Refusal {
  const { state, key, path } = subject;
  const type = wanted ?? presentType(subject, 'pn-counter', 'g-counter');
  if (type === 'g-counter' && amount < 0)
    return new Refusal('invalid', 'A g-counter only grows. Use a pn-counter to subtract.');
  return {
    ...mutationOf(subject, { type, action: 'add', amount }),
    output: () => ({ value: counterTotal(state.node(key, path)?.entries(tagOf(type)) ?? []) }),
  };
}

export function registerWrite(subject: Subject, value: Uint8Array, wanted?: RegisterType): Operation {
  return mutationOf(subject, {
    type: wanted ?? presentType(subject, 'lww-register', 'mv-register'),
    action: 'set',
    value,
  });
}

export function fieldWrite(map: Subject, field: string, value: Uint8Array): Operation {
  const subject = { ...map, path: [...map.path, field] };
  return registerWrite(subject, value, presentType(subject, 'mv-register', 'lww-register'));
}

export function fieldRemoval(subject: Subject, field: string): Operation {
  return {
    ...mutationOf(subject, { type: 'or-map', action: 'remove', field }),
    contextAfter: (applied) => advance(subject, applied, (view) => startsWith(view.path, [...subject.path, field])),
  };
}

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
    contextAfter: (applied) => advance(subject, applied, isRemoved),
  };
}

export function mutationOf(subject: Subject, mutation: Mutation): Operation {
  const { state, key, path, author } = subject;
  // A share includes the one that it replaces, and the last writer wins whatever it has seen.
  const replacesAll = 'amount' in mutation || mutation.type === 'lww-register';
  return {
    plan() {
      const edit = admit(state, key, { path, mutation }, author);
      return edit instanceof Refusal || replacesAll ? edit : limitToSeen(subject, edit);
    },
    contextAfter: (applied) => advance(subject, applied, () => false),
  };
}

function presentType<T extends TypeName>({ state, key, path }: Subject, usual: T, other: T): T {
  return state.node(key, path)?.has(tagOf(other)) === true ? other : usual;
}

function limitToSeen({ context, key }: Subject, edit: Edit): Edit | Refusal {
  if (context === null) return edit;
  const remove = seenOf(context, edit.remove);
  if (edit.entries.length === 0 || edit.remove.length - remove.length < MAX_SIBLINGS) return { ...edit, remove };
  return new Refusal(
    'invalid',
    `The context has missed ${MAX_SIBLINGS} or more concurrent writes. Read "${key}" again.`,
  );
}

function advance({ state, context }: Subject, { author, last }: Applied, isRemoved: (view: View) => boolean): Context {
  if (context === null) return bareContext(state);
  const views = context.views.filter((view) => !isRemoved(view));
  return withOwnDots({ ...context, views }, state, { author, counter: last, length: 1 });
}
