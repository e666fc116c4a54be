import type { Delta } from './delta.ts';
import { deltaOfEdit, type Edit } from './edit.ts';
import { isCounterMutation, type Mutation } from './mutation.ts';
import type { ObjectNode } from './object-tree.ts';
import { LWW_REGISTER, MV_REGISTER, MAP, MAX_DEPTH, tagOf, TYPES, type LeafTag, type TypeTag } from './address.ts';
import type { ReplicaState } from './replica-state.ts';
import { dotsIn, planSet } from './types/collections.ts';
import { counterTotal, planCounter } from './types/counter.ts';
import type { Author, Plan } from './types/plan.ts';
import { lastWritten, mvRegisterValue, planLwwRegister, planMvRegister } from './types/registers.ts';
import { planSequence, sequenceValue } from './types/sequences.ts';
import type { CrdtValue } from './value.ts';

/** A mutation of a nested object, with the path of map fields that leads to it. */
export interface Target {
  readonly path: readonly string[];
  readonly mutation: Mutation;
}

/** Unwraps the nested `update` and `put` mutations of maps into a path and the mutation at its end. */
export function targetOf(mutation: Mutation): Target {
  const path: string[] = [];
  let inner = mutation;
  while (inner.type === 'or-map' && inner.action === 'update') {
    path.push(inner.field);
    inner = inner.mutation;
  }
  if (inner.type !== 'or-map' || inner.action !== 'put') return { path, mutation: inner };
  return { path: [...path, inner.field], mutation: { type: 'mv-register', action: 'set', value: inner.value } };
}

/** Returns the delta of a mutation by member `self`, or null if a number is out of range or maps nest too deeply. */
export function deltaOf(
  state: ReplicaState,
  name: string,
  mutation: Mutation,
  self: number,
  wall: number,
): Delta | null {
  const target = targetOf(mutation);
  if (target.path.length > MAX_DEPTH) return null;
  const edit = editOf(state, name, target, { self, wall, resetsCounters: false });
  return edit === null ? null : deltaOfEdit(edit, state.vector, self);
}

/** Returns the edit of a mutation, or null if a number is out of range. */
export function editOf(state: ReplicaState, name: string, { path, mutation }: Target, author: Author): Edit | null {
  const plan = planOf(state.node(name, path), mutation, author);
  if (plan === null) return null;
  const { add, insert, remove } = plan;
  const type = tagOf(mutation.type) as LeafTag; // map mutations only remove
  const entries = add === undefined ? [] : [{ name, path, type, field: add.field, payload: add.payload }];
  const insertions =
    insert === undefined ? [] : [{ address: { name, path, type }, point: insert.point, content: insert.content }];
  return isCounterMutation(mutation)
    ? { entries, insertions, remove, amount: mutation.amount }
    : { entries, insertions, remove };
}

function planOf(node: ObjectNode | null, mutation: Mutation, author: Author): Plan | null {
  switch (mutation.type) {
    case 'g-counter':
    case 'pn-counter':
      return planCounter(node?.entries(tagOf(mutation.type)) ?? [], mutation.amount, author);
    case 'lww-register':
      return planLwwRegister(node?.entries(LWW_REGISTER) ?? [], mutation, author.wall);
    case 'mv-register':
      return planMvRegister(node?.entries(MV_REGISTER) ?? [], mutation);
    case 'or-set':
      return planSet(node, mutation);
    case 'text':
    case 'list':
      return planSequence(node?.sequence(tagOf(mutation.type)) ?? null, mutation);
    case 'or-map':
      return {
        remove: mutation.action === 'clear' ? dotsIn(node, [MAP]) : dotsIn(node?.child(mutation.field) ?? null),
      };
  }
}

export function hasTypeConflict(state: ReplicaState, name: string, mutation: Mutation): boolean {
  return findTypeConflict(state, name, targetOf(mutation)) !== null;
}

/**
 * Finds the first node, on the path or at the target, that holds an object of another type. A `clear` may pass or
 * target a node with several types if the type that it needs is among them, so that a client can resolve the conflict.
 */
export function findTypeConflict(
  state: ReplicaState,
  name: string,
  { path, mutation }: Target,
): { readonly path: readonly string[]; readonly types: readonly TypeTag[] } | null {
  let node = state.node(name);
  for (let depth = 0; node !== null; depth++) {
    const field = path[depth];
    const wanted = field === undefined ? tagOf(mutation.type) : MAP;
    const types = node.types();
    const isRepair = mutation.action === 'clear' && types.includes(wanted);
    if (!isRepair && types.some((type) => type !== wanted)) return { path: path.slice(0, depth), types };
    node = field === undefined ? null : node.child(field);
  }
  return null;
}

/** Returns the values of a replicated object. It has several if replicas concurrently gave it different data types. */
export function valuesOf(node: ObjectNode | null): CrdtValue[] {
  return node === null ? [] : node.types().map((type) => valueOf(node, type));
}

/** Returns the value of one of a node's types. */
export function valueOf(node: ObjectNode, tag: TypeTag): CrdtValue {
  const type = TYPES[tag];
  const entries = node.entries(tag);
  switch (type) {
    case 'lww-register':
      return { type, value: lastWritten(entries).slice() };
    case 'mv-register':
      return mvRegisterValue(entries);
    case 'or-set':
      return { type, elements: node.elements() };
    case 'or-map':
      return { type, fields: node.sortedFields().map(([field, child]) => [field, valuesOf(child)]) };
    case 'g-counter':
    case 'pn-counter':
      return { type, total: counterTotal(entries) };
    case 'text':
    case 'list':
      return sequenceValue(node.sequence(tag)!);
  }
}
