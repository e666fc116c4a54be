import type { Signed } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import type { Conflict, State } from './state.ts';
import type { VoteMessage } from './wire/messages.ts';
import { encodeStatement, type Phase } from './wire/statements.ts';

/** The bytes charged to a voter's inbox quota while two conflicting votes are verified. */
const CONFLICT_BYTES = 256;

interface SignedDigest {
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

interface VotePosition {
  readonly t: Phase;
  readonly view: number;
  readonly number: number;
}

function signedAt(signer: NodeId, { t, view, number }: VotePosition, { digest, signature }: SignedDigest): Signed {
  return { signer, payload: encodeStatement({ t, view, number, digest }), signature };
}

/** Reports proven equivocation. Both signatures must already be verified. */
export function reportContradiction(
  s: State,
  culprit: NodeId,
  place: VotePosition,
  one: SignedDigest,
  other: SignedDigest,
): void {
  s.guard.contradiction(s.now, culprit, signedAt(culprit, place, one), signedAt(culprit, place, other));
}

/** Handles two conflicting votes from one replica by verifying both signatures. */
export function suspectContradiction(
  s: State,
  from: NodeId,
  place: VoteMessage,
  one: SignedDigest,
  other: SignedDigest,
): void {
  if (!s.signs) return s.guard.suspect(s.now, from, 'equivocation');
  const conflict: Conflict = {
    t: 'CONFLICT',
    first: signedAt(from, place, one),
    second: signedAt(from, place, other),
  };
  const tag = s.inbox.enter(from, conflict, CONFLICT_BYTES);
  if (tag === null) return s.drop('flood', from);
  const verdict = s.authenticator.verifyGroup(s.fx, from, tag, [conflict.first, conflict.second]);
  // A verdict that is not known at once arrives later as a `verified` input.
  if (verdict?.kind !== 'group') return;
  s.inbox.leave(tag);
  if (verdict.valid) onConflict(s, conflict);
  else s.drop('signature', from);
}

/** Reports two conflicting statements whose signatures have been verified. */
export function onConflict(s: State, { first, second }: Conflict): void {
  s.guard.contradiction(s.now, first.signer, first, second);
}
