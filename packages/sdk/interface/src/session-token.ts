import type { Position, VersionVector } from './guarantee.ts';
import type { Epoch } from './primitives.ts';

/**
 * Records what one client has read and written (Terry et al., *Session guarantees for weakly consistent replicated
 * data*, PDIS 1994). Passing it as `after` with each request gives the client read-your-writes, monotonic reads,
 * monotonic writes and writes-follow-reads, on any node.
 */
export interface SessionToken {
  readonly epoch: Epoch;
  readonly seen: VersionVector;
}

/** The token of a client that has not read or written anything. */
export const NEW_SESSION: SessionToken = { epoch: 0, seen: {} };

/**
 * Returns the token extended by the position of a reply. It drops entries of earlier epochs, because a new epoch's
 * initial state includes them.
 */
export function extended(token: SessionToken, position: Position<'causal'>): SessionToken {
  if (position.epoch < token.epoch) return token;
  const seen = new Map(position.epoch === token.epoch ? Object.entries(token.seen) : []);
  const { node, counter } = position.dot;
  for (const [id, count] of [...Object.entries(position.context), [node, counter] as const])
    if (count > 0) seen.set(id, Math.max(count, seen.get(id) ?? 0));
  return { epoch: position.epoch, seen: Object.fromEntries(seen) };
}

/**
 * Returns the `after` vector for a node in `epoch`, or null if the token is from a later epoch and the node must catch
 * up first.
 */
export function afterIn(token: SessionToken, epoch: Epoch): VersionVector | null {
  if (token.epoch > epoch) return null;
  return token.epoch === epoch ? token.seen : {};
}
