import type { Decision, NodeId, Position } from '@hypersync/interface';
import { valuesOf } from './objects.ts';
import type { Change, ReplicaState } from './replica-state.ts';
import { encodeValue } from './value.ts';

/** The source of a change: a local client session, or a peer (session 0). */
export interface Origin {
  readonly proposer: NodeId;
  readonly session: number;
  readonly sequence: number;
}

/** Returns one decision per changed object, with its new value. */
export function decisionsOf(
  state: ReplicaState,
  { names }: Change,
  origin: Origin,
  position: Position<'convergent'>,
): Decision<'convergent'>[] {
  const certificate = new Uint8Array(0);
  return [...names].map((key) => ({ ...origin, position, key, value: decisionValue(state, key), certificate }));
}

/** Largest `ObjectNode.weight` for which a decision includes the value: about 64 entries, 64 KiB or 1,000 elements. */
const MAX_DECISION_WEIGHT = 65 * 1_024 - 1;

/** Encodes an object's value for a decision. Empty if the object was removed, has several types or is too large. */
function decisionValue(state: ReplicaState, name: string): Uint8Array {
  const node = state.node(name);
  const values = node === null || node.weight > MAX_DECISION_WEIGHT ? [] : valuesOf(node);
  return values.length === 1 ? encodeValue(values[0]!) : new Uint8Array(0);
}
