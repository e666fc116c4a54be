import { SET, type TypeTag } from '../address.ts';
import { rangeOfDot } from '../delta.ts';
import type { DotRange } from '../dots.ts';
import type { MutationOf } from '../mutation.ts';
import type { ObjectNode } from '../object-tree.ts';
import { Sequence } from '../sequence/sequence.ts';
import type { Plan } from './plan.ts';

/**
 * Plans a mutation of an observed-remove set without tombstones (Bieniusa et al. 2012). An element is present while any
 * of its adds is live. A remove deletes only the adds that it has observed, so a concurrent add wins.
 */
export function planSet(node: ObjectNode | null, mutation: MutationOf<'or-set'>): Plan {
  if (mutation.action === 'clear') return { remove: dotsIn(node, [SET]) };
  const remove = (node?.addsOf(mutation.element) ?? []).map(rangeOfDot);
  return mutation.action === 'remove' ? { remove } : { add: { field: mutation.element, payload: '' }, remove };
}

/** Returns the live dots of a node's objects, at any depth. Concurrent additions survive their removal. */
export function dotsIn(node: ObjectNode | null, types?: readonly TypeTag[]): DotRange[] {
  const dots: DotRange[] = [];
  for (const thing of node?.everything(types) ?? []) {
    if (thing instanceof Sequence) for (const range of thing.dotsAt(0, thing.length)) dots.push(range);
    else dots.push(rangeOfDot(thing));
  }
  return dots;
}
