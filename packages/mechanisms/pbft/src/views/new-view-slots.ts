import { hashKey } from '@hypersync/consensus-kit';
import { accept } from '../normal-case.ts';
import type { State } from '../state.ts';
import { NO_SIGNATURE } from '../wire/statements.ts';

/**
 * Accepts the NEW-VIEW's batches that some replica in this view has yet to execute, and so starts the votes on them.
 *
 * The papers repeat the votes on every batch since the stable checkpoint, which takes most of a view change's time.
 * A backup that has executed a batch gains nothing from them, so it votes only once a peer's STATUS shows the need.
 * That is safe, because peers cannot tell it from a delayed NEW-VIEW, and the P and Q entries of earlier views remain.
 * Without `Shape.proves` the primary defers nothing, because its NEW-VIEW counts as a vote, which needs a Q entry.
 */
export function acceptNewViewSlots(s: State): void {
  const { viewStart, view } = s;
  if (!s.active || viewStart?.view !== view) return;
  let deferredUpTo = s.isPrimary && !s.setup.shape.proves ? 0 : s.executed;
  for (const peer of s.peerProgress.values()) {
    if (peer.view === view) deferredUpTo = Math.min(deferredUpTo, peer.executed);
  }
  for (const [i, digest] of viewStart.digests.entries()) {
    const number = viewStart.stable + 1 + i;
    const slot = number > deferredUpTo ? s.slots.ensure(number) : null;
    if (slot === null || slot.accepted !== null) continue;
    accept(s, slot, { view, digest, key: hashKey(digest), ids: null, signature: NO_SIGNATURE });
  }
}
