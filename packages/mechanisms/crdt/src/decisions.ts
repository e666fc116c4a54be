import type { Decision, NodeId, Position } from '@hypersync/interface';
import { LWW_REGISTER } from './address.ts';
import { encodeObject } from './keyed/binary.ts';
import { NO_BYTES } from './packed.ts';
import type { ReplicaState } from './replica-state.ts';

/** The source of a change: a local client session, or a peer (with `NO_SESSION_ID`). */
export interface Origin {
  readonly proposer: NodeId;
  readonly session: number;
  readonly sequence: number;
}

/** Largest `ObjectNode.weight` for which a decision includes the value: about 64 entries, 64 KiB or 1,000 elements. */
const MAX_DECISION_WEIGHT = 65 * 1_024 - 1;

/**
 * Returns the decision for a changed object. Its value has the read encoding. It is empty if the object was removed,
 * has several types, or is large and not a plain value.
 */
export function decisionOf(
  state: ReplicaState,
  key: string,
  { proposer, session, sequence }: Origin,
  position: Position<'convergent'>,
): Decision<'convergent'> {
  const node = state.node(key);
  const types = node?.types() ?? [];
  const isPlain = types.length === 1 && types[0] === LWW_REGISTER;
  const hasValue = isPlain || (types.length === 1 && node!.weight <= MAX_DECISION_WEIGHT);
  const value = hasValue ? encodeObject(node!, types[0]!) : NO_BYTES;
  if (isPlain) return { proposer, session, sequence, position, key, value, certificate: NO_BYTES };
  const change = types.length === 0 ? 'delete' : 'update';
  return { proposer, session, sequence, position, key, value, certificate: NO_BYTES, change };
}
